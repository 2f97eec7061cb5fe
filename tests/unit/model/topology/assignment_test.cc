#include "topology/assignment.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <numeric>
#include <vector>

namespace kindred {
namespace {

constexpr uint32_t kVnodes = 16384, kReplicas = 3;

// A cluster of many nodes, dealt anew each time that something about them has changed.
struct LargeCluster {
  std::vector<uint32_t> weights = std::vector<uint32_t>(1000, 1);
  std::vector<uint16_t> domains;
  Assignment now = Assignment(kVnodes);

  explicit LargeCluster(uint16_t zones) {
    for (size_t node = 0; node < weights.size(); ++node) {
      domains.push_back(static_cast<uint16_t>(zones == 0 ? node : node % zones));
    }
  }

  // Returns how often a vnode was looked at, for each replica that there is.
  uint64_t Deal() {
    SharesInput shares{.vnodes = kVnodes,
                       .replicas_per_vnode = kReplicas,
                       .weights = weights,
                       .domains = domains,
                       .replicas_now = std::vector<uint32_t>(weights.size()),
                       .firsts_now = std::vector<uint32_t>(weights.size())};
    for (const std::vector<uint16_t>& replicas : now) {
      for (uint16_t node : replicas) ++shares.replicas_now[node];
      if (!replicas.empty()) ++shares.firsts_now[replicas.front()];
    }
    std::vector<uint32_t> order(kVnodes);
    std::iota(order.begin(), order.end(), 0u);
    const AssignmentInput input{.replicas_per_vnode = kReplicas,
                                .domains = domains,
                                .shares = ComputeShares(shares),
                                .now = now,
                                .order = order};
    uint64_t looks = 0;
    now = Assign(input, &looks);
    return looks / kVnodes / kReplicas;
  }

  void Remove(uint16_t node) {
    for (std::vector<uint16_t>& replicas : now) std::erase(replicas, node);
  }
};

// Were all nodes looked at for each vnode, or all vnodes for each of those that move, it would be
// hundreds.
TEST(Assignment, LooksAtEachVnodeAFewTimes) {
  for (uint16_t zones : {0, 3, 10}) {
    LargeCluster cluster(zones);
    EXPECT_LT(cluster.Deal(), 100u) << "all anew, zones: " << zones;
    cluster.weights[500] = 5;
    EXPECT_LT(cluster.Deal(), 100u) << "another weight, zones: " << zones;
    cluster.Remove(7);
    EXPECT_LT(cluster.Deal(), 100u) << "an empty node, zones: " << zones;
  }
}

}  // namespace
}  // namespace kindred
