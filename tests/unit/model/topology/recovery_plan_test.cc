#include "topology/recovery_plan.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "base/random.h"
#include "topology/moves.h"
#include "topology/planner.h"

namespace kindred {
namespace {

constexpr uint32_t kRecoveredVnodes = 16;

NodeInfo NumberedNode(uint64_t number, uint64_t zones) {
  NodeInfo node;
  node.id = std::string(40, static_cast<char>('a' + number));
  node.zone = std::to_string(number % zones);
  return node;
}

// At rest, moving, with a node that is filling, or both.
Topology AnyTopology(Random& random) {
  const uint64_t nodes = 2 + random.Below(8), zones = 1 + random.Below(3);
  Topology topology = PlanFirst(NumberedNode(0, zones), static_cast<uint32_t>(1 + random.Below(7)),
                                kRecoveredVnodes);
  for (uint64_t i = 1; i < nodes; ++i) topology = *PlanJoin(topology, NumberedNode(i, zones));
  if (random.Chance(0.3)) topology = *PlanPrimaryZone(topology, "0");
  if (random.Chance(0.5)) {
    const auto target = random.Chance(0.5) ? PlanJoin(topology, NumberedNode(nodes, zones))
                                           : PlanLeave(topology, NumberedNode(1, zones).id);
    topology = PlanMoves(topology, *target);
  }
  if (random.Chance(0.3))
    topology = *PlanReplace(topology, NumberedNode(0, zones).id, NumberedNode(20, zones));
  return topology;
}

std::vector<std::string> SomeButNotAll(const Topology& topology, Random& random) {
  std::vector<std::string> lost;
  for (const NodeInfo& node : topology.nodes()) {
    if (random.Chance(0.4) && lost.size() + 1 < topology.nodes().size()) lost.push_back(node.id);
  }
  return lost;
}

// A write may be on just so many of the whole survivors, and a quorum has to meet one of them.
void ExpectQuorumsMeetWrites(const Topology& before, const Topology& after, uint32_t vnode) {
  size_t whole = 0;
  for (uint16_t node : before.ReplicasOf(vnode)) {
    const auto index = after.IndexOf(before.nodes()[node].id);
    if (!index.has_value() || before.nodes()[node].is_filling) continue;
    ++whole;
    EXPECT_EQ(std::ranges::count(after.ReplicasOf(vnode), *index), 1);
  }
  if (whole == 0) return;
  const size_t seats = before.SeatsOf(vnode), others = seats - whole;
  const size_t have_it = seats / 2 + 1 > others ? seats / 2 + 1 - others : 1;
  EXPECT_GT(after.SeatsOf(vnode) / 2 + 1 + have_it, after.ReplicasOf(vnode).size());
}

TEST(RecoveryPlan, KeepsWhatAnySurvivorHasAlsoWhenItIsRepeated) {
  Random random(1);
  for (int round = 0; round < 300; ++round) {
    Topology before = AnyTopology(random);
    for (int again = 0; again < 2; ++again) {
      const std::vector<std::string> lost = SomeButNotAll(before, random);
      const Topology after = PlanRecovery(before, lost);
      ASSERT_EQ(after.nodes().size(), before.nodes().size() - lost.size());
      ASSERT_EQ(*Topology::Decode(after.Encode()), after);
      EXPECT_EQ(after.replicas_wanted(), before.replicas_wanted());
      if (!after.is_moving()) break;
      for (uint32_t vnode = 0; vnode < kRecoveredVnodes; ++vnode)
        ExpectQuorumsMeetWrites(before, after, vnode);
      EXPECT_FALSE(PlanMoved(after).origin().has_value());
      EXPECT_FALSE(PlanCancel(after).ok());
      before = after;
    }
  }
}

TEST(RecoveryPlan, HalfOfTheReplicasLoseTheMajorityButNoWrite) {
  Topology topology = PlanFirst(NumberedNode(0, 1), 2, kRecoveredVnodes);
  topology = *PlanJoin(topology, NumberedNode(1, 1));
  const RecoveryLoss loss = LossOfRecovery(topology, std::vector{NumberedNode(1, 1).id});
  EXPECT_EQ(loss.without_majority.size(), kRecoveredVnodes);
  EXPECT_TRUE(loss.at_risk.empty());
}

TEST(RecoveryPlan, NoChangedByteOfItsTopologyEndsTheProcess) {
  Random random(2);
  for (int round = 0; round < 100; ++round) {
    Topology topology = AnyTopology(random);
    if (round % 2 == 0) topology = PlanRecovery(topology, SomeButNotAll(topology, random));
    for (int change = 0; change < 30; ++change) {
      std::string bytes = topology.Encode();
      bytes[random.Below(bytes.size())] =
          static_cast<char>(random.Below(random.Chance(0.7) ? 8 : 256));
      const auto read = Topology::Decode(bytes);
      if (!read.ok() || !read->is_moving()) continue;
      const auto undone = PlanCancel(*read);
      EXPECT_TRUE(!undone.ok() || !undone->is_moving());
      EXPECT_GT(PlanRecovery(*read, {}).epoch(), read->epoch());
    }
  }
}

}  // namespace
}  // namespace kindred
