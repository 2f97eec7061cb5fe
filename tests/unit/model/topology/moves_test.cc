#include "topology/moves.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "topology/planner.h"

namespace kindred {
namespace {

NodeInfo MovingNode(int number) {
  NodeInfo node;
  node.id = std::string(39, 'a') + std::to_string(number);
  std::ranges::reverse(node.id);
  node.host = "127.0.0.1";
  node.peer_port = static_cast<uint16_t>(7200 + number);
  return node;
}

Topology MovingCluster(int nodes, uint32_t replicas = 3) {
  Topology topology = PlanFirst(MovingNode(0), replicas, 256);
  for (int i = 1; i < nodes; ++i) topology = *PlanJoin(topology, MovingNode(i));
  return topology;
}

std::vector<std::string> ReplicaIds(const Topology& topology, uint32_t vnode, bool next) {
  std::vector<std::string> ids;
  for (uint16_t node : next ? topology.NextReplicasOf(vnode) : topology.ReplicasOf(vnode)) {
    ids.push_back(topology.nodes()[node].id);
  }
  return ids;
}

TEST(Moves, AFourthNodeGetsAQuarterOfTheData) {
  const Topology before = MovingCluster(3), target = *PlanJoin(before, MovingNode(3));
  uint32_t moved = 0, all = 0;
  for (const NodeMoves& node : MovesBetween(before, target)) {
    moved += node.gets;
    all += node.after;
    EXPECT_EQ(node.gets, node.id == MovingNode(3).id ? node.after : 0);
  }
  EXPECT_EQ(moved, all / 4);
}

TEST(Moves, BothSetsStandSideBySideUntilAllHasMoved) {
  const Topology before = MovingCluster(3), target = *PlanJoin(before, MovingNode(3));
  const Topology moving = PlanMoves(before, target), after = PlanMoved(moving);
  EXPECT_TRUE(moving.is_moving());
  EXPECT_EQ(moving.epoch(), before.epoch() + 1);
  EXPECT_EQ(after.epoch(), before.epoch() + 2);
  EXPECT_FALSE(after.is_moving());
  for (uint32_t vnode = 0; vnode < before.vnode_count(); ++vnode) {
    EXPECT_EQ(ReplicaIds(moving, vnode, false), ReplicaIds(before, vnode, false));
    EXPECT_EQ(ReplicaIds(moving, vnode, true), ReplicaIds(target, vnode, false));
    EXPECT_EQ(ReplicaIds(after, vnode, false), ReplicaIds(target, vnode, false));
  }
}

TEST(Moves, WhoLeavesIsAMemberUntilThen) {
  const Topology before = MovingCluster(4),
                 moving = PlanMoves(before, *PlanLeave(before, MovingNode(1).id));
  ASSERT_TRUE(moving.IndexOf(MovingNode(1).id).has_value());
  EXPECT_TRUE(moving.nodes()[*moving.IndexOf(MovingNode(1).id)].is_leaving);
  const Topology after = PlanMoved(moving);
  EXPECT_FALSE(after.IndexOf(MovingNode(1).id).has_value());
  EXPECT_EQ(after.nodes().size(), 3u);
  // To say it twice changes nothing.
  EXPECT_TRUE(IsSameButEpoch(moving, PlanMoves(moving, *PlanLeave(moving, MovingNode(1).id))));
}

TEST(Moves, WhatIsWantedMayChangeMeanwhile) {
  const Topology before = MovingCluster(3);
  const Topology moving = PlanMoves(before, *PlanJoin(before, MovingNode(3)));
  const Topology other = PlanMoves(moving, *PlanJoin(moving, MovingNode(4)));
  for (uint32_t vnode = 0; vnode < before.vnode_count(); ++vnode) {
    EXPECT_EQ(ReplicaIds(other, vnode, false), ReplicaIds(before, vnode, false));
  }
  EXPECT_EQ(PlanMoved(other).nodes().size(), 5u);
}

TEST(Moves, KeysGetAnotherNumberOfReplicas) {
  const Topology before = MovingCluster(5);
  const Topology more = PlanMoved(PlanMoves(before, *PlanReplicas(before, 5)));
  EXPECT_EQ(more.replicas_per_vnode(), 5u);
  const Topology fewer = PlanMoved(PlanMoves(more, *PlanReplicas(more, 1)));
  EXPECT_EQ(fewer.replicas_per_vnode(), 1u);
  EXPECT_FALSE(PlanReplicas(before, 0).ok());
  EXPECT_FALSE(PlanReplicas(before, 8).ok());
}

TEST(Moves, AreStored) {
  const Topology before = MovingCluster(3, 2);
  const Topology moving = PlanMoves(before, *PlanLeave(before, MovingNode(2).id));
  const auto read = Topology::Decode(moving.Encode());
  ASSERT_TRUE(read.ok());
  EXPECT_EQ(*read, moving);
  const std::string bytes = moving.Encode();
  for (size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_FALSE(Topology::Decode(bytes.substr(0, size)).ok()) << size;
  }
}

TEST(Moves, AreAskedForInWords) {
  const Topology topology = MovingCluster(3);
  const auto wanted = [&](std::vector<std::string> words) { return PlanWanted(topology, words); };
  EXPECT_EQ(wanted({"leave", MovingNode(1).id})->nodes().size(), 2u);
  EXPECT_EQ(wanted({"leave", MovingNode(1).id.substr(0, 1)})->nodes().size(), 2u);
  EXPECT_EQ(wanted({"weight", MovingNode(1).id, "3"})->nodes()[1].weight, 3u);
  EXPECT_EQ(wanted({"replicas", "2"})->replicas_per_vnode(), 2u);
  EXPECT_TRUE(wanted({"rebalance"}).ok());
  for (const std::vector<std::string>& words :
       std::vector<std::vector<std::string>>{{},
                                             {"leave"},
                                             {"leave", "x"},
                                             {"leave", ""},
                                             {"weight", MovingNode(1).id, "many"},
                                             {"weight", MovingNode(1).id, "0"},
                                             {"replicas", "-1"},
                                             {"rebalance", "now"},
                                             {"explode"}}) {
    EXPECT_FALSE(wanted(words).ok()) << (words.empty() ? "" : words[0]);
  }
}

TEST(Moves, SwappedDatabasesStaySoWhateverElseChanges) {
  const Topology swapped = PlanSwap(PlanSwap(MovingCluster(3), 0, 1), 1, 2);
  const Topology moving = PlanMoves(swapped, *PlanJoin(swapped, MovingNode(3)));
  NodeInfo elsewhere = MovingNode(0);
  elsewhere.port = elsewhere.address_ms = 9;
  for (const Topology& next :
       {swapped, moving, PlanMoved(moving), *PlanReplicas(swapped, 2),
        PlanAddress(swapped, elsewhere), PlanColocation(swapped, *Colocation::Parse("a"))}) {
    EXPECT_EQ(next.databases().Stored(1), 2);
    EXPECT_EQ(next.databases().Named(1), 0);
    EXPECT_EQ(*Topology::Decode(next.Encode()), next);
  }
  std::string twice = swapped.Encode();
  twice[1] = twice[2];
  EXPECT_FALSE(Topology::Decode(twice).ok());
}

}  // namespace
}  // namespace kindred
