// `kindred_plans` prints how evenly clusters of up to 100 nodes are dealt, how much each join
// moves, and how long it takes to plan a change of 1,000 nodes: the tables of
// docs/benchmarks/scaling.md.
#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstdio>
#include <functional>
#include <numeric>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/hash.h"
#include "tests/unit/model/topology/balance.h"
#include "topology/moves.h"
#include "topology/planner.h"

namespace kindred {
namespace {

constexpr uint32_t kReplicas = 3;

struct Kind {
  const char* name;
  uint32_t zones;
  uint32_t weight_max;  // nodes have the weights from 1 to this one in turn
};
constexpr Kind kKinds[] = {{"equal nodes", 1, 1}, {"three zones", 3, 1}, {"weights 1 and 2", 1, 2}};

// Ids are scattered, so that joining nodes come before, between and after the members.
NodeInfo Node(uint32_t number, const Kind& kind) {
  NodeInfo node;
  node.id = std::to_string(Hash64(std::to_string(number)));
  node.host = "127.0.0.1";
  node.zone = std::to_string(number % kind.zones);
  node.weight = 1 + number % kind.weight_max;
  return node;
}

// The fullest node, by weight, against the mean.
double Fullest(const Topology& topology) {
  const std::vector<uint32_t> replicas = CountsOf(topology).replicas;
  double weight = 0, most = 0;
  for (size_t i = 0; i < replicas.size(); ++i) {
    weight += topology.nodes()[i].weight;
    most = std::max(most, 1.0 * replicas[i] / topology.nodes()[i].weight);
  }
  return most * weight / std::accumulate(replicas.begin(), replicas.end(), 0.0);
}

// What the joiner's fair share is, rounded down: no plan that gives it that moves less.
double Least(const Topology& topology, const std::string& joiner) {
  return std::floor(FairReplicas(topology)[*topology.IndexOf(joiner)] + 1e-6);
}

// Each cell has how full the fullest node is, and how many replicas the last join has moved, of how
// many that had to move.
void PrintGrowth() {
  std::printf("| nodes |");
  for (const Kind& kind : kKinds) std::printf(" %s |", kind.name);
  std::printf("\n| ---: | ---: | ---: | ---: |\n");
  std::vector<Topology> clusters;
  for (const Kind& kind : kKinds) clusters.push_back(PlanFirst(Node(0, kind), kReplicas, 1024));
  for (uint32_t nodes = 2; nodes <= 100; ++nodes) {
    std::string row = "| " + std::to_string(nodes) + " |";
    for (size_t i = 0; i < clusters.size(); ++i) {
      const NodeInfo joiner = Node(nodes - 1, kKinds[i]);
      const Topology next = *PlanJoin(clusters[i], joiner);
      char cells[64];
      std::snprintf(cells, sizeof cells, " %.2f; %u of %.0f |", Fullest(next),
                    Moves(clusters[i], next), Least(next, joiner.id));
      row += cells;
      clusters[i] = next;
    }
    const auto shown = {3, 4, 5, 10, 20, 50, 100};
    if (std::ranges::count(shown, static_cast<int>(nodes)) > 0) std::puts(row.c_str());
  }
}

// Dealt at once, as it would take long to have them join.
Topology LargeCluster(uint32_t count, uint32_t vnodes, const Kind& kind) {
  std::vector<NodeInfo> nodes;
  for (uint32_t i = 0; i < count; ++i) nodes.push_back(Node(i, kind));
  std::ranges::sort(nodes, {}, &NodeInfo::id);
  std::vector<uint16_t> replicas;
  for (uint32_t i = 0; i < vnodes * kReplicas; ++i) {
    replicas.push_back(static_cast<uint16_t>(i % count));
  }
  return PlanRebalance(Topology(1, kReplicas, vnodes, std::move(nodes), std::move(replicas)));
}

// How full the fullest of many equal nodes is.
void PrintFullest() {
  std::printf(
      "\n| vnodes | 100 nodes | 300 nodes | 1,000 nodes |\n| ---: | ---: | ---: | ---: |\n");
  for (uint32_t vnodes : {1024, 4096, 16384}) {
    std::printf("| %u |", vnodes);
    for (uint32_t nodes : {100, 300, 1000}) {
      std::printf(" %.2f |", Fullest(LargeCluster(nodes, vnodes, kKinds[0])));
    }
    std::printf("\n");
  }
}

double Milliseconds(const std::function<void()>& plan) {
  const auto begun = std::chrono::steady_clock::now();
  plan();
  return std::chrono::duration<double, std::milli>(std::chrono::steady_clock::now() - begun)
      .count();
}

void PrintTimes(uint32_t vnodes) {
  const Kind kind = {"", 3, 2};
  const Topology cluster = LargeCluster(999, vnodes, kind);
  const std::string id = cluster.nodes()[500].id;
  const Topology target = *PlanJoin(cluster, Node(999, kind));
  const Topology moving = PlanMoves(cluster, target);
  const auto wanted = [&](const std::vector<std::string>& words) {
    return [&cluster, words] { (void)PlanWanted(cluster, words); };
  };
  const std::pair<const char*, std::function<void()>> plans[] = {
      {"join", [&] { (void)PlanJoin(cluster, Node(999, kind)); }},
      {"leave", wanted({"leave", id})},
      {"weight", wanted({"weight", id, "5"})},
      {"zone", wanted({"zone", id, "another"})},
      {"replicas", wanted({"replicas", "5"})},
      {"rebalance", wanted({"rebalance"})},
      {"PlanMoves", [&] { (void)PlanMoves(cluster, target); }},
      {"PlanMoved", [&] { (void)PlanMoved(moving); }},
  };
  std::printf("\nms to plan a change of 1,000 nodes in three zones, with %u vnodes:\n", vnodes);
  for (const auto& [name, plan] : plans) std::printf("  %-9s %6.1f\n", name, Milliseconds(plan));
}

}  // namespace
}  // namespace kindred

int main() {
  kindred::PrintGrowth();
  kindred::PrintFullest();
  for (uint32_t vnodes : {1024, 16384}) kindred::PrintTimes(vnodes);
}
