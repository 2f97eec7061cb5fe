// Addresses of nodes: each tells its own on every link, those that know tell the others, and of two
// the later one holds, over epochs and restarts.
#include "base/random.h"
#include "state/boot.h"
#include "tests/fixtures/node_fixture.h"
#include "topology/planner.h"

namespace kindred {
namespace {

class AddressTest : public NodeFixture {
 protected:
  AddressTest() { Start(3); }

  // What the first peer says of itself after it has moved.
  NodeInfo Moved(uint16_t port, uint64_t address_ms) {
    NodeInfo node = InfoAt(port);
    node.id = peer_ids_[0];
    node.tls_port = static_cast<uint16_t>(port + 400);
    node.address_ms = address_ms;
    return node;
  }
  const Topology& Known() { return shared_->cluster().view()->topology(); }
  NodeInfo Of(const std::string& id) { return Known().nodes()[*Known().IndexOf(id)]; }
  size_t AskedAfterHearingOf(uint64_t addresses) {
    HeartbeatSeen seen;
    seen.epoch = shared_->cluster().view()->epoch();
    seen.clock = TimeOfMs(now_ms_);
    seen.addresses = addresses;
    Answer(1, std::move(seen));
    return Sent<TopologyAsk>().size();
  }
};

TEST_F(AddressTest, WhatANodeTellsHoldsAtOnceAndIsStored) {
  const uint64_t epoch = shared_->cluster().view()->epoch();
  const uint64_t version = shared_->cluster().view_version();
  shared_->cluster().OnAddress(Moved(7012, 5));
  EXPECT_EQ(Of(peer_ids_[0]), Moved(7012, 5));
  EXPECT_EQ(shared_->cluster().view()->epoch(), epoch);
  EXPECT_GT(shared_->cluster().view_version(), version);
  store_.Sync();
  Random random(9);
  BootOptions options;
  options.self = InfoAt(7001);
  EXPECT_EQ(Boot(store_, options, now_ms_, random)->identity.topology, Known());
}

TEST_F(AddressTest, TheSameAgainChangesNothing) {
  shared_->cluster().OnAddress(Moved(7012, 5));
  const uint64_t sequence = shared_->store().last_sequence();
  const uint64_t version = shared_->cluster().view_version();
  shared_->cluster().OnAddress(Moved(7012, 5));
  EXPECT_EQ(shared_->cluster().Install(Topology(Known())), 0u);
  EXPECT_EQ(shared_->store().last_sequence(), sequence);
  EXPECT_EQ(shared_->cluster().view_version(), version);
}

TEST_F(AddressTest, AnEarlierOneNeverComesBack) {
  const Topology before = Known();
  NodeInfo joiner = InfoAt(7004);
  joiner.id = std::string(40, '9');
  const Topology next = *PlanJoin(before, joiner);
  shared_->cluster().OnAddress(Moved(7012, 5));
  shared_->cluster().OnAddress(Moved(7002, 4));
  EXPECT_EQ(Of(peer_ids_[0]).port, 7012) << "what was said earlier came later";
  shared_->cluster().Install(before);
  EXPECT_EQ(Of(peer_ids_[0]).port, 7012) << "somebody was away";
  shared_->cluster().Install(next);
  EXPECT_EQ(Of(peer_ids_[0]).port, 7012) << "another epoch was made meanwhile";
  EXPECT_EQ(Known().epoch(), next.epoch());
}

TEST_F(AddressTest, WhoKnowsOtherAddressesIsAskedAndTheLaterOnesAreTaken) {
  EXPECT_EQ(AskedAfterHearingOf(shared_->cluster().view()->addresses()), 0u);
  EXPECT_EQ(AskedAfterHearingOf(77), 1u);
  const Topology theirs = PlanAddress(Known(), Moved(7012, 5));
  Answer(1, TopologyTell{1, theirs.Encode()});
  EXPECT_EQ(Known(), theirs);
  EXPECT_EQ(AskedAfterHearingOf(theirs.AddressDigest()), 0u);
}

TEST_F(AddressTest, NobodyKnowsBetterWhereThisNodeIs) {
  NodeInfo elsewhere = InfoAt(7099);
  elsewhere.id = shared_->cluster().self_id();
  elsewhere.address_ms = 1000;
  Answer(1, TopologyTell{1, PlanAddress(Known(), elsewhere).Encode()});
  EXPECT_EQ(Of(shared_->cluster().self_id()).port, 7001);
  EXPECT_GT(Of(shared_->cluster().self_id()).address_ms, 1000u) << "the others are to believe it";
}

TEST_F(AddressTest, WhoIsNoMemberIsNotHeard) {
  const auto before = shared_->cluster().view();
  NodeInfo stranger = Moved(7012, 5);
  stranger.id = std::string(40, '9');
  shared_->cluster().OnAddress(stranger);
  EXPECT_EQ(shared_->cluster().view(), before);
}

}  // namespace
}  // namespace kindred
