#include "topology/outage_plan.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "topology/moves.h"
#include "topology/planner.h"

namespace kindred {
namespace {

// Node "a1" is in zone "a".
Topology ClusterInZones(const std::vector<std::string>& ids) {
  Topology topology;
  for (const std::string& id : ids) {
    NodeInfo node;
    node.id = id;
    node.zone = id.substr(0, 1);
    topology = topology.nodes().empty() ? PlanFirst(node, 3, 120) : *PlanJoin(topology, node);
  }
  return topology;
}

std::vector<uint32_t> GainsOfLeave(const Topology& before, const std::set<std::string>& down) {
  std::vector<uint32_t> gains;
  for (const NodeMoves& node :
       MovesBetween(before, *PlanAround(before, *PlanLeave(before, "c1"), down)))
    gains.push_back(node.gets);
  return gains;
}

TEST(PlanAround, KeepsTheCopiesInTheirZoneWhileANodeIsUpThere) {
  EXPECT_EQ(GainsOfLeave(ClusterInZones({"a1", "a2", "b1", "c1", "c2", "c3"}), {"c1", "c2"}),
            (std::vector<uint32_t>{0, 0, 0, 0, 0, 40}));
}

TEST(PlanAround, ElseSpreadsThemOverTheOtherZones) {
  const auto gains =
      GainsOfLeave(ClusterInZones({"a1", "a2", "b1", "b2", "c1", "c2"}), {"c1", "c2"});
  EXPECT_EQ(gains[0] + gains[1] + gains[2] + gains[3], 60u);
  EXPECT_LE(std::ranges::max(gains), 20u);
}

TEST(PlanAround, LeavesOutVnodesWithoutAMajority) {
  const Topology before = ClusterInZones({"a", "b", "c", "d", "e", "f"});
  const Topology after = *PlanAround(before, *PlanWeight(before, "f", 9), {"a", "b"});
  int stuck = 0;
  for (uint32_t vnode = 0; vnode < before.vnode_count(); ++vnode) {
    if (std::ranges::count_if(before.ReplicasOf(vnode), [](uint16_t n) { return n < 2; }) < 2)
      continue;
    ++stuck;
    EXPECT_TRUE(std::ranges::equal(before.ReplicasOf(vnode), after.ReplicasOf(vnode)));
  }
  EXPECT_GT(stuck, 0);
  EXPECT_GT(MovesBetween(before, after).back().gets, 0u);
}

TEST(PlanAround, RefusesWhatCouldNotEndAndNamesTheNodes) {
  const Topology before = ClusterInZones({"a", "b", "c", "d"});
  const auto error = [&](const std::set<std::string>& down) {
    return PlanAround(before, *PlanLeave(before, "a"), down).status().ToString();
  };
  EXPECT_EQ(error({"a"}), "OK");
  EXPECT_NE(error({"b"}).find("down (b), replace them"), std::string::npos);
  EXPECT_NE(error({"a", "b"}).find("down (a, b), or see kindred recover"), std::string::npos);
}

}  // namespace
}  // namespace kindred
