#include "tests/fixtures/node_fixture.h"

namespace kindred {
namespace {

using LateLoadTest = NodeFixture;

TEST_F(LateLoadTest, ItDoesNotUndoWhatAnotherLoopHasWrittenMeanwhile) {
  Start(1);
  store_.set_not_in_memory_chance(1);
  std::string reply;
  ASSERT_FALSE(Submit({"GET", "k"}, &reply).done);
  const std::string key = std::exchange(node_->outbox().loads, {}).at(0).key;

  Stripe& stripe = shared_->stripes().OfVnode(node_->view().VnodeOfRecordKey(key));
  stripe.OnLoaded(key, Found::kMissing, {});
  const Version written = VersionOf({1, 1}, Change::Put({Kind::kString, kNever, "new"}), false);
  stripe.Write(*stripe.Find(key), Put({}, {}, written));
  store_.Sync();
  shared_->stripes().cache_budget().set_bytes_max(0);
  stripe.TrimCache();
  ASSERT_EQ(stripe.cache().size(), 0u);

  node_->OnLoaded(key, Found::kMissing, {}, now_ms_);
  ASSERT_EQ(ServeDisk().loads.size(), 1u) << "it is loaded anew";
  EXPECT_EQ(ServeDisk().replies.at(0).bytes, "$3\r\nnew\r\n");
}

}  // namespace
}  // namespace kindred
