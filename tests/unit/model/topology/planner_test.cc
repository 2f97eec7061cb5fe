#include "topology/planner.h"

#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/hash.h"
#include "tests/unit/model/topology/balance.h"
#include "tests/unit/model/topology/least_moves.h"
#include "topology/moves.h"

namespace kindred {
namespace {

// Ids are scattered, so that joining nodes come before, between and after the members.
NodeInfo PlannedNode(uint32_t number, std::string zone = "", uint32_t weight = 1) {
  NodeInfo node;
  node.id = std::to_string(Hash64(std::to_string(number)));
  node.host = "10.0.0." + std::to_string(number);
  node.zone = std::move(zone);
  node.weight = weight;
  return node;
}

Topology Cluster(const std::vector<NodeInfo>& nodes, uint32_t replicas, uint32_t vnodes) {
  Topology topology = PlanFirst(nodes[0], replicas, vnodes);
  for (size_t i = 1; i < nodes.size(); ++i) topology = *PlanJoin(topology, nodes[i]);
  return topology;
}

Topology EqualNodes(uint32_t nodes, uint32_t replicas, uint32_t vnodes) {
  std::vector<NodeInfo> list;
  for (uint32_t i = 0; i < nodes; ++i) list.push_back(PlannedNode(i));
  return Cluster(list, replicas, vnodes);
}

std::vector<double> FairFirsts(const Topology& topology) {
  double all = 0;
  for (const NodeInfo& node : topology.nodes()) all += node.weight;
  std::vector<double> shares;
  for (const NodeInfo& node : topology.nodes()) {
    shares.push_back(topology.vnode_count() * node.weight / all);
  }
  return shares;
}

// Each zone as a cluster of its own, where zones have fixed numbers of replicas; else nothing.
// Those numbers are a condition of Topology.
std::vector<Topology> SitesOf(const Topology& topology) {
  std::map<std::string, std::vector<NodeInfo>> zones;
  for (const NodeInfo& node : topology.nodes()) zones[node.zone].push_back(node);
  if (zones.size() == 1 || zones.contains("") || ZonesDecide(topology)) return {};
  std::vector<Topology> sites;
  for (const auto& [zone, nodes] : zones) {
    std::vector<uint16_t> replicas;
    for (uint32_t vnode = 0; vnode < topology.vnode_count(); ++vnode) {
      for (uint16_t index : topology.ReplicasOf(vnode)) {
        const auto node = std::ranges::find(nodes, topology.nodes()[index]);
        if (node != nodes.end()) replicas.push_back(static_cast<uint16_t>(node - nodes.begin()));
      }
    }
    sites.emplace_back(1, replicas.size() / topology.vnode_count(), topology.vnode_count(), nodes,
                       replicas);
  }
  return sites;
}

Topology InSites(uint32_t sites, uint32_t nodes, uint32_t replicas) {
  std::vector<NodeInfo> list;
  for (uint32_t i = 0; i < nodes; ++i) list.push_back(PlannedNode(i, std::to_string(i % sites)));
  return Cluster(list, replicas, 240);
}

// What the header promises. Distinct nodes are a condition of Topology itself.
std::string BrokenPromise(const Topology& topology) {
  const std::vector<Topology> sites = SitesOf(topology);
  for (const Topology& site : sites) {
    if (std::string broken = BrokenPromise(site); !broken.empty()) return broken;
    const bool has_room = site.replicas_per_vnode() < site.nodes().size();
    for (const Topology& other : sites) {
      if (has_room && other.replicas_per_vnode() > site.replicas_per_vnode() + 1)
        return "zones are uneven";
    }
  }
  if (!sites.empty()) return "";
  if (ZonesDecide(topology)) {
    for (uint32_t vnode = 0; vnode < topology.vnode_count(); ++vnode) {
      std::set<std::string> zones;
      for (uint16_t index : topology.ReplicasOf(vnode)) zones.insert(topology.nodes()[index].zone);
      if (zones.size() != topology.replicas_per_vnode()) return "a zone holds a vnode twice";
    }
  }
  Counts counts = CountsOf(topology);
  auto far = [](double count, double share) { return std::abs(count - share) > 1 + 1e-6; };
  std::vector<double> replicas = FairReplicas(topology);
  std::vector<double> firsts = FairFirsts(topology);
  for (size_t i = 0; i < topology.nodes().size(); ++i) {
    std::string node = "node " + std::to_string(i) + ": ";
    if (far(counts.replicas[i], replicas[i])) {
      return node + std::to_string(counts.replicas[i]) + " replicas, fair is " +
             std::to_string(replicas[i]);
    }
    if (far(counts.firsts[i], firsts[i])) {
      return node + std::to_string(counts.firsts[i]) + " firsts, fair is " +
             std::to_string(firsts[i]);
    }
  }
  return "";
}

TEST(Planner, FirstNodeHoldsEverything) {
  Topology topology = PlanFirst(PlannedNode(1), 3, 1024);
  EXPECT_EQ(topology.epoch(), 1u);
  EXPECT_EQ(topology.replicas_wanted(), 3u);
  EXPECT_EQ(topology.replicas_per_vnode(), 1u);
  EXPECT_EQ(CountsOf(topology).firsts[0], 1024u);
}

TEST(Planner, UpToNNodesEveryNodeHoldsEverything) {
  Topology topology = EqualNodes(3, 3, 1024);
  EXPECT_EQ(topology.epoch(), 3u);
  EXPECT_EQ(CountsOf(topology).replicas, (std::vector<uint32_t>{1024, 1024, 1024}));
  EXPECT_LE(std::ranges::max(CountsOf(topology).firsts), 342u);
}

TEST(Planner, EqualNodesDifferByOneAtMost) {
  for (uint32_t nodes = 1; nodes <= 12; ++nodes) {
    Counts counts = CountsOf(EqualNodes(nodes, 3, 1024));
    EXPECT_LE(std::ranges::max(counts.replicas) - std::ranges::min(counts.replicas), 1u) << nodes;
    EXPECT_LE(std::ranges::max(counts.firsts) - std::ranges::min(counts.firsts), 1u) << nodes;
  }
}

TEST(Planner, AJoinMovesOnlyWhatTheJoinerGets) {
  Topology topology = EqualNodes(1, 3, 1024);
  for (uint32_t i = 1; i < 12; ++i) {
    Topology next = *PlanJoin(topology, PlannedNode(i));
    EXPECT_EQ(Moves(topology, next), CountsOf(next).replicas[*next.IndexOf(PlannedNode(i).id)])
        << i;
    topology = next;
  }
}

TEST(Planner, AFailedNodesFirstsFallToAllTheOthers) {
  Topology topology = EqualNodes(5, 3, 1024);
  std::map<uint16_t, int> heirs;
  for (uint32_t vnode = 0; vnode < 1024; ++vnode) {
    auto replicas = topology.ReplicasOf(vnode);
    if (replicas[0] == 0) ++heirs[replicas[1]];
  }
  ASSERT_EQ(heirs.size(), 4u);
  for (auto [heir, count] : heirs) EXPECT_GT(count, 20) << heir;
}

TEST(Planner, ZonesWinOverBalance) {
  Topology topology = Cluster(
      {PlannedNode(0, "a"), PlannedNode(1, "b"), PlannedNode(2, "b"), PlannedNode(3, "b")}, 2, 120);
  EXPECT_EQ(BrokenPromise(topology), "");
  EXPECT_EQ(CountsOf(topology).replicas[*topology.IndexOf(PlannedNode(0).id)], 120u);
}

TEST(Planner, ZonesSpreadAsSoonAsThereAreEnough) {
  Topology before = Cluster(
      {PlannedNode(0, "a"), PlannedNode(1, "a"), PlannedNode(2, "b"), PlannedNode(3, "b")}, 3, 256);
  Topology after = *PlanJoin(before, PlannedNode(4, "c"));
  EXPECT_EQ(BrokenPromise(after), "");
}

TEST(Planner, TwoSitesGetThreeOfSixReplicasEachAndShareThePrimaries) {
  const Topology topology = InSites(2, 10, 6);
  ASSERT_EQ(SitesOf(topology).size(), 2u);
  for (const Topology& site : SitesOf(topology)) EXPECT_EQ(site.replicas_per_vnode(), 3u);
  for (uint32_t firsts : CountsOf(topology).firsts) EXPECT_NEAR(firsts, 24, 1);
  EXPECT_EQ(Moves(topology, PlanRebalance(topology)), 0u);
}

TEST(Planner, TheOddReplicaStaysWhileSitesGrowInTurn) {
  const Topology before = InSites(2, 6, 3), after = *PlanJoin(before, PlannedNode(6, "1"));
  EXPECT_EQ(SitesOf(before)[1].replicas_per_vnode(), 1u);
  EXPECT_EQ(SitesOf(after)[1].replicas_per_vnode(), 1u);
  EXPECT_EQ(SitesOf(*PlanPrimaryZone(after, "1"))[1].replicas_per_vnode(), 2u);
}

TEST(Planner, NamingTheOnlySiteNodeByNodeMovesNothing) {
  Topology topology = EqualNodes(6, 3, 240);
  for (uint32_t i = 0; i < 6; ++i) {
    const Topology named = *PlanZone(topology, PlannedNode(i).id, "home");
    EXPECT_EQ(Moves(topology, named), 0u);
    topology = named;
  }
}

TEST(Planner, ThePrimaryZoneComesFirstInEveryVnode) {
  for (uint32_t sites = 2; sites <= 4; ++sites) {
    for (uint32_t replicas = 1; replicas <= kReplicasMax; ++replicas) {
      const Topology topology =
          *PlanJoin(*PlanPrimaryZone(InSites(sites, 8, replicas), "1"), PlannedNode(8, "0"));
      const auto is_home = [&](uint16_t node) { return topology.nodes()[node].zone == "1"; };
      for (uint32_t vnode = 0; vnode < topology.vnode_count(); ++vnode) {
        ASSERT_TRUE(is_home(topology.ReplicasOf(vnode).front()));
        ASSERT_TRUE(std::ranges::is_partitioned(topology.ReplicasOf(vnode), is_home));
      }
      EXPECT_EQ(*Topology::Decode(topology.Encode()), topology);
      EXPECT_EQ(Topology::Decode(PlanSwap(topology, 0, 1).Encode())->primary_zone(), "1");
    }
  }
  EXPECT_FALSE(PlanPrimaryZone(InSites(2, 4, 3), "nowhere").ok());
}

TEST(Planner, RefusesWhoCannotJoin) {
  Topology topology = PlanFirst(PlannedNode(1), 3, 16);
  EXPECT_EQ(PlanJoin(topology, PlannedNode(1)).status().code(), absl::StatusCode::kAlreadyExists);
  EXPECT_EQ(PlanJoin(topology, PlannedNode(2, "", 0)).status().code(),
            absl::StatusCode::kInvalidArgument);
}

TEST(Planner, AnAddressChangesNothingElse) {
  const Topology topology = Cluster({PlannedNode(1, "a", 2), PlannedNode(2, "b", 3)}, 2, 16);
  NodeInfo moved = PlannedNode(2, "elsewhere", 9);
  moved.host = "10.1.1.1";
  moved.peer_port = 77;
  moved.tls_port = 70;
  moved.address_ms = 5;
  const Topology next = PlanAddress(topology, moved);
  moved.zone = "b";
  moved.weight = 3;
  EXPECT_EQ(next.epoch(), topology.epoch());
  EXPECT_EQ(next.nodes()[*next.IndexOf(moved.id)], moved);
  EXPECT_EQ(Moves(topology, next), 0u);
  EXPECT_EQ(PlanAddress(topology, PlannedNode(3)), topology);
}

TEST(Planner, OfTwoAddressesTheLaterOneHolds) {
  const Topology topology = Cluster({PlannedNode(1), PlannedNode(2), PlannedNode(3)}, 2, 16);
  const auto moved = [](uint32_t number, const char* host, uint64_t address_ms) {
    NodeInfo node = PlannedNode(number);
    node.host = host;
    node.address_ms = address_ms;
    return node;
  };
  const Topology one = PlanAddress(PlanAddress(topology, moved(1, "new", 9)), moved(2, "old", 3));
  const Topology other = PlanAddress(PlanAddress(topology, moved(1, "old", 8)), moved(2, "new", 4));
  const Topology both = PlanLaterAddresses(one, other);
  EXPECT_EQ(both, PlanLaterAddresses(other, one));
  const auto host_of = [&both](uint32_t number) {
    return both.nodes()[*both.IndexOf(PlannedNode(number).id)].host;
  };
  EXPECT_EQ(host_of(1), "new");
  EXPECT_EQ(host_of(2), "new");
  EXPECT_EQ(host_of(3), PlannedNode(3).host);
  EXPECT_NE(one.AddressDigest(), other.AddressDigest());
  EXPECT_EQ(PlanAddress(one, moved(1, "old", 8)), one);
}

TEST(Planner, ManyVnodesAndNodesArePlannedQuickly) {
  EXPECT_EQ(BrokenPromise(EqualNodes(8, 3, 16384)), "");
}

// Any cluster grows node by node, and every step on the way keeps the promises.
RC_GTEST_PROP(Planner, EveryPlanKeepsItsPromises, ()) {
  auto node_count = *rc::gen::inRange<uint32_t>(1, 13);
  auto replicas = *rc::gen::inRange<uint32_t>(1, 6);
  auto vnodes =
      *rc::gen::oneOf(rc::gen::inRange<uint32_t>(1, 20), rc::gen::inRange<uint32_t>(20, 400));
  auto zone_count = *rc::gen::inRange<uint32_t>(1, 7);
  auto weight_max = *rc::gen::element<uint32_t>(1, 3, 100, kWeightMax);
  Topology topology;
  for (uint32_t i = 0; i < node_count; ++i) {
    auto zone = *rc::gen::inRange<uint32_t>(0, zone_count);
    auto weight = *rc::gen::inRange<uint32_t>(1, weight_max + 1);
    NodeInfo node = PlannedNode(i, std::to_string(zone), weight);
    topology = i == 0 ? PlanFirst(node, replicas, vnodes) : *PlanJoin(topology, node);
    std::string broken = BrokenPromise(topology);
    if (!broken.empty()) RC_FAIL(broken);
    RC_ASSERT(topology.epoch() == i + 1);
  }
  RC_ASSERT(*Topology::Decode(topology.Encode()) == topology);
}

// The search is quick, not exhaustive: what it moves is as good as the least, and where that is
// little a few replicas more.
RC_GTEST_PROP(Planner, AnyChangeMovesLittleMoreThanItHasTo, ()) {
  const auto replicas = *rc::gen::inRange<uint32_t>(1, 6);
  const auto vnodes = *rc::gen::inRange<uint32_t>(1, 60);
  const auto zone_count = *rc::gen::inRange<uint32_t>(1, 7);
  const auto weight_max = *rc::gen::element<uint32_t>(1, 3, 100);
  const auto joiner = [&](uint32_t number) {
    return PlannedNode(number, std::to_string(*rc::gen::inRange<uint32_t>(0, zone_count)),
                       *rc::gen::inRange<uint32_t>(1, weight_max + 1));
  };
  Topology before, topology = PlanFirst(joiner(0), replicas, vnodes);
  const auto steps = *rc::gen::inRange<uint32_t>(2, 16);
  for (uint32_t step = 1; step < steps; ++step) {
    const size_t some = *rc::gen::inRange<size_t>(0, topology.nodes().size());
    const std::string id = topology.nodes()[some].id;
    const int change = topology.nodes().size() < 2 ? 0 : *rc::gen::inRange(0, 5);
    before = topology;
    topology = *(change < 3    ? PlanJoin(topology, joiner(step))
                 : change == 3 ? PlanLeave(topology, id)
                               : PlanWeight(topology, id, joiner(step).weight));
    const std::string broken = BrokenPromise(topology);
    if (!broken.empty()) RC_FAIL(broken);
  }
  std::vector<Topology> parts = SitesOf(topology);
  if (parts.empty()) parts = {topology};
  for (const Topology& part : parts)
    RC_ASSERT(Moves(before, part) <= 1.1 * LeastMoves(before, part) + 3);
}

// Where two of a vnode's replicas come into one zone either may go: the one that has too many.
TEST(Planner, ANodeThatChangesItsZoneMovesLittle) {
  for (uint32_t zones : {3, 4, 5}) {
    std::vector<NodeInfo> nodes;
    while (nodes.size() < 12) {
      const auto number = static_cast<uint32_t>(nodes.size());
      nodes.push_back(PlannedNode(number, std::to_string(number % zones)));
    }
    const Topology before = Cluster(nodes, 3, 90),
                   after = *PlanZone(before, PlannedNode(0).id, "1");
    EXPECT_EQ(BrokenPromise(after), "");
    EXPECT_LE(Moves(before, after), 1.1 * LeastMoves(before, after)) << zones;
  }
}

TEST(Planner, ReplicasThatGoAreThoseOfFullNodes) {
  const Topology before = EqualNodes(12, 5, 1024), after = *PlanReplicas(before, 3);
  EXPECT_EQ(BrokenPromise(after), "");
  EXPECT_LE(Moves(before, after), 10u) << "all that is needed is there";
}

// Where shares are far from whole numbers somebody has to hold more. It is the heavy ones, to whom
// one vnode more is little.
TEST(Planner, AHeavyNodeTakesWhatIsLeftOver) {
  std::vector<NodeInfo> nodes;
  for (uint32_t i = 0; i < 100; ++i) nodes.push_back(PlannedNode(i, "", i % 2 == 0 ? 1 : 9));
  const Topology topology = Cluster(nodes, 3, 260);
  const std::vector<uint32_t> replicas = CountsOf(topology).replicas;
  const std::vector<double> fair = FairReplicas(topology);
  for (size_t i = 0; i < replicas.size(); ++i) EXPECT_LT(replicas[i], 1.1 * fair[i]) << fair[i];
}

std::vector<std::vector<std::string>> IdsOf(const Topology& topology) {
  std::vector<std::vector<std::string>> ids;
  for (uint32_t vnode = 0; vnode < topology.vnode_count(); ++vnode) {
    ids.emplace_back();
    for (uint16_t index : topology.ReplicasOf(vnode)) {
      ids.back().push_back(topology.nodes()[index].id);
    }
  }
  return ids;
}

RC_GTEST_PROP(PlanReplace, ExchangesOneIdAndNothingElse, ()) {
  const auto count = *rc::gen::inRange<uint32_t>(1, 8);
  const Topology before = EqualNodes(count, 3, 64);
  const std::string gone = PlannedNode(*rc::gen::inRange<uint32_t>(0, count)).id;
  const auto after = PlanReplace(before, gone, PlannedNode(100, "elsewhere", 9));
  RC_ASSERT(after.ok());
  std::vector<std::vector<std::string>> wanted = IdsOf(before);
  for (auto& replicas : wanted) std::ranges::replace(replicas, gone, PlannedNode(100).id);
  RC_ASSERT(IdsOf(*after) == wanted);
  RC_ASSERT(after->epoch() == before.epoch() + 1);
  RC_ASSERT(after->dealt_epoch() == after->epoch());
  const NodeInfo& node = after->nodes()[*after->IndexOf(PlannedNode(100).id)];
  RC_ASSERT(node.is_filling);
  RC_ASSERT(node.weight == 1u);
  RC_ASSERT(node.zone.empty());
  RC_ASSERT(*Topology::Decode(after->Encode()) == *after);
}

TEST(PlanReplace, SeveralNodesMayBeFilling) {
  const Topology before = EqualNodes(3, 3, 8);
  EXPECT_FALSE(PlanReplace(before, "nobody", PlannedNode(100)).ok());
  EXPECT_FALSE(PlanReplace(before, PlannedNode(0).id, PlannedNode(1)).ok()) << "a member";
  const Topology filling = *PlanReplace(before, PlannedNode(0).id, PlannedNode(100));
  EXPECT_TRUE(PlanReplace(filling, PlannedNode(1).id, PlannedNode(101)).ok());
  EXPECT_TRUE(PlanReplace(filling, PlannedNode(100).id, PlannedNode(101)).ok())
      << "its disk may be lost, too";
  const Topology filled = PlanFilled(filling, PlannedNode(100).id);
  EXPECT_TRUE(PlanReplace(filled, PlannedNode(1).id, PlannedNode(101)).ok());
}

TEST(PlanReplace, WhoTakesThePlaceOfOneThatIsLeavingLeaves) {
  const Topology three = EqualNodes(3, 3, 8);
  const Topology moving = PlanMoves(three, *PlanLeave(three, PlannedNode(0).id));
  const Topology replaced = *PlanReplace(moving, PlannedNode(0).id, PlannedNode(100));
  EXPECT_EQ(IdsOf(PlanMoved(replaced)), IdsOf(PlanMoved(moving)));
  EXPECT_FALSE(PlanMoved(replaced).IndexOf(PlannedNode(100).id).has_value());
}

TEST(PlanReplace, ThatItIsFilledIsLearnedLikeAnAddress) {
  const Topology filling = *PlanReplace(EqualNodes(3, 3, 8), PlannedNode(0).id, PlannedNode(100));
  const Topology filled = PlanFilled(filling, PlannedNode(100).id);
  EXPECT_NE(filling.AddressDigest(), filled.AddressDigest());
  EXPECT_EQ(PlanLaterAddresses(filling, filled), filled);
  EXPECT_EQ(PlanLaterAddresses(filled, filling), filled) << "it does not begin again";
  EXPECT_EQ(PlanLaterAddresses(filling, PlanFirst(PlannedNode(100), 3, 8)), filling)
      << "it was alone";
  NodeInfo moved = PlannedNode(100);
  moved.address_ms = 5;
  EXPECT_TRUE(PlanAddress(filling, moved).nodes()[*filling.IndexOf(moved.id)].is_filling);
}

}  // namespace
}  // namespace kindred
