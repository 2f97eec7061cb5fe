#include <gtest/gtest.h>

#include "tests/fixtures/store_fixture.h"

namespace kindred {
namespace {

TEST(Freezes, NothingBecomesDurableUntilTheThawAndTheSnapshotStays) {
  TemporaryDirectory dir;
  const auto store = OpenAndStart(dir.path());
  CommitNow(*store, PutBatch("key", "old"));
  ASSERT_TRUE(store->Freeze(7, 600'000));
  const uint64_t sequence = store->Commit(PutBatch("key", "new"));
  while (ValueOf(*store, "key") != "new") std::this_thread::yield();
  EXPECT_FALSE(store->WaitDurable(sequence, std::chrono::milliseconds(10)));
  EXPECT_TRUE(store->Thaw(7));
  EXPECT_TRUE(store->WaitDurable(sequence, std::chrono::seconds(30)));
  EXPECT_EQ(store->ScanSnapshot(7, {}).value().at(0).value, "old");
  store->ReleaseSnapshot(7);
  EXPECT_FALSE(store->ScanSnapshot(7, {}).has_value());
}

TEST(Freezes, AStoreThatThawsByItselfSaysSo) {
  TemporaryDirectory dir;
  const auto store = OpenAndStart(dir.path());
  ASSERT_TRUE(store->Freeze(7, 0));
  CommitNow(*store, PutBatch("key", "new"));
  EXPECT_FALSE(store->Thaw(7));
}

}  // namespace

}  // namespace kindred
