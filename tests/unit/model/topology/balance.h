#ifndef KINDRED_TESTS_UNIT_TOPOLOGY_BALANCE_H_
#define KINDRED_TESTS_UNIT_TOPOLOGY_BALANCE_H_

// What there is to say of a plan: how evenly data is dealt, and how much of it moves. Slow and
// obvious, for tests and for tests/bench/plans_main.cc.

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "topology/topology.h"

namespace kindred {

// Of each node.
struct Counts {
  std::vector<uint32_t> replicas;
  std::vector<uint32_t> firsts;
};

inline Counts CountsOf(const Topology& topology) {
  size_t nodes = topology.nodes().size();
  Counts counts{std::vector<uint32_t>(nodes), std::vector<uint32_t>(nodes)};
  for (uint32_t vnode = 0; vnode < topology.vnode_count(); ++vnode) {
    ++counts.firsts[topology.ReplicasOf(vnode)[0]];
    for (uint16_t index : topology.ReplicasOf(vnode)) ++counts.replicas[index];
  }
  return counts;
}

// How many replicas are on a node that did not hold the vnode before.
inline uint32_t Moves(const Topology& from, const Topology& to) {
  std::vector<std::optional<size_t>> old;
  for (const NodeInfo& node : to.nodes()) old.push_back(from.IndexOf(node.id));
  uint32_t moves = 0;
  for (uint32_t vnode = 0; vnode < to.vnode_count(); ++vnode) {
    for (uint16_t index : to.ReplicasOf(vnode)) {
      moves += !old[index] || std::ranges::count(from.ReplicasOf(vnode), *old[index]) == 0;
    }
  }
  return moves;
}

inline bool ZonesDecide(const Topology& topology) {
  std::set<std::string> zones;
  for (const NodeInfo& node : topology.nodes()) zones.insert(node.zone);
  return zones.size() >= topology.replicas_per_vnode();
}

// The fair share of each node: water is poured over all by weight, and one that is full (a node, or
// a zone where zones count) hands the rest on.
inline std::vector<double> FairReplicas(const Topology& topology) {
  bool by_zone = ZonesDecide(topology);
  std::map<std::string, double> weights;
  auto domain = [&](const NodeInfo& node) { return by_zone ? node.zone : node.id; };
  for (const NodeInfo& node : topology.nodes()) weights[domain(node)] += node.weight;
  double vnodes = topology.vnode_count();
  std::map<std::string, double> due;
  double left = vnodes * topology.replicas_per_vnode();
  while (left > 1e-6) {
    double open_weight = 0;
    for (auto& [name, weight] : weights) open_weight += due[name] < vnodes - 1e-9 ? weight : 0;
    double poured = left;
    for (auto& [name, weight] : weights) {
      if (due[name] >= vnodes - 1e-9) continue;
      double portion = std::min(poured * weight / open_weight, vnodes - due[name]);
      due[name] += portion;
      left -= portion;
    }
  }
  std::vector<double> shares;
  for (const NodeInfo& node : topology.nodes()) {
    shares.push_back(due[domain(node)] * node.weight / weights[domain(node)]);
  }
  return shares;
}

}  // namespace kindred

#endif  // KINDRED_TESTS_UNIT_TOPOLOGY_BALANCE_H_
