// Of a node while data moves (topology/moves.h): which epochs it may go by, and what it frees.
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <utility>

#include "store/keys.h"
#include "tests/fixtures/node_fixture.h"
#include "topology/moves.h"
#include "topology/planner.h"

namespace kindred {
namespace {

class Moving : public NodeFixture {
 protected:
  // This node is one of four, and so holds some of the vnodes.
  Topology OneOfFour(char first_peer_id = '1') {
    Start(1);
    NodeInfo self = InfoAt(7001);
    self.id = shared_->cluster().self_id();
    Topology topology = PlanFirst(self, 3, 64);
    for (const uint16_t port : {7002, 7003, 7004}) {
      NodeInfo peer = InfoAt(port);
      peer.id = std::string(40, static_cast<char>(first_peer_id + port - 7002));
      topology = *PlanJoin(topology, peer);
    }
    return topology;
  }
  // It has the lowest id, and so runs changes.
  void RunFour() {
    const Topology topology = OneOfFour('d');
    ASSERT_NE(shared_->cluster().Install(topology), 0u);
    shared_->cluster().set_clean_epoch(topology.epoch());
    for (const Peer peer : {1, 2, 3}) node_->OnLinkUp(peer, now_ms_);
    ServeDisk();
  }
  Outbox Tick() {
    node_->OnTick(now_ms_ += 60);
    return ServeDisk();
  }
};

TEST_F(Moving, NobodyGetsAVnodeBackAsLongAsHeHasSomethingOfIt) {
  const Topology before = OneOfFour();
  ASSERT_NE(shared_->cluster().Install(before), 0u);
  const Topology next = PlanMoves(before, *PlanLeave(before, std::string(40, '1')));
  EXPECT_EQ(shared_->cluster().Install(next), 0u) << "it has not looked yet whether it has";
  EXPECT_EQ(shared_->cluster().view()->epoch(), before.epoch());
  shared_->cluster().set_clean_epoch(before.epoch());
  EXPECT_NE(shared_->cluster().Install(next), 0u);
  EXPECT_TRUE(shared_->cluster().view()->has_to_fill());
}

TEST_F(Moving, WhoGetsNoVnodeNeedNotWaitForThat) {
  const Topology before = OneOfFour();
  ASSERT_NE(shared_->cluster().Install(before), 0u);
  NodeInfo joiner = InfoAt(7005);
  joiner.id = std::string(40, 'f');
  EXPECT_NE(shared_->cluster().Install(PlanMoves(before, *PlanJoin(before, joiner))), 0u);
}

TEST_F(Moving, AChangeWaitsUntilThoseWhoGetVnodesCouldInstallIt) {
  RunFour();
  const uint64_t epoch = node_->view().epoch();
  const auto agrees = [](const Outbox& out) { return !SentIn<SuccessorAsk>(out).empty(); };
  shared_->requested_change().Request({"leave", std::string(40, 'f')});
  Outbox out = Tick();
  for (const uint64_t clean_epoch : {epoch - 1, epoch}) {
    EXPECT_FALSE(agrees(out) || agrees(Tick()));
    const auto asked = SentIn<CleanAsk>(out);
    ASSERT_EQ(asked.size(), 2u) << "those who stay";
    for (const auto& [peer, ask] : asked) Answer(peer, CleanTell{ask.id, clean_epoch});
    out = Tick();
  }
  EXPECT_TRUE(agrees(out) || agrees(Tick()));
}

TEST_F(Moving, OnlyAMemberPausesWrites) {
  RunFour();
  Receive(shared_->cluster().PeerOf(std::string(40, '9')), Freeze{1, {}, true});
  EXPECT_FALSE(node_->view().paused());
  Receive(1, Freeze{1, {}, true});
  EXPECT_TRUE(node_->view().paused());
}

TEST_F(Moving, WhoHasFreedAVnodeKeepsNoUndecidedGroupOfIt) {
  const Topology before = OneOfFour();
  ASSERT_NE(shared_->cluster().Install(before), 0u);
  Stripe& stripe = shared_->stripes()[0];
  std::set<std::string> held;
  for (uint32_t vnode = 0; vnode < before.vnode_count(); ++vnode) {
    Guarded group;
    Guarded::Item item;
    item.key = RecordKeyOf({before.SlotsOf(vnode).first, 1, 0, "k"});
    item.dot = {9, vnode + 1};
    item.change = Change::Put({Kind::kString, 0, "v"});
    group.items.push_back(item);
    if (shared_->cluster().view()->ReplicasOf(vnode).Has(kSelf)) held.insert(item.key);
    std::lock_guard lock(stripe.mutex());
    stripe.RestoreGroup(std::make_shared<const Guarded>(std::move(group)));
  }
  ASSERT_LT(held.size(), before.vnode_count());
  for (int turn = 0; turn < 100 && shared_->cluster().clean_epoch() != before.epoch(); ++turn) {
    now_ms_ += 50;
    node_->OnTick(now_ms_);
    ServeDisk();
  }
  ASSERT_EQ(shared_->cluster().clean_epoch(), before.epoch());
  std::set<std::string> kept;
  std::lock_guard lock(stripe.mutex());
  for (const UndecidedGroup& group : stripe.undecided().All()) {
    kept.insert(group->items.front().key);
  }
  EXPECT_EQ(kept, held);
}

}  // namespace
}  // namespace kindred
