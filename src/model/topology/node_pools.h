// Zone-aware placement: splits the nodes into *pools* that each hold a fixed number of every
// vnode's replicas, and joins the pools' assignments. Pure functions.
//
//   - Every node names its zone, and there are fewer zones than replicas: each zone is a pool.
//     Their numbers differ by one at most, as far as the zones have enough nodes.
//   - Otherwise a primary zone is a pool with one replica, and all other nodes are the second.
//   - Otherwise all nodes are one pool.
#ifndef KINDRED_TOPOLOGY_NODE_POOLS_H_
#define KINDRED_TOPOLOGY_NODE_POOLS_H_

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "topology/assignment_input.h"
#include "topology/topology.h"

namespace kindred {

struct NodePool {
  std::vector<uint16_t> nodes;  // ascending indexes into all nodes
  uint32_t replicas = 0;        // of each vnode; 1..nodes.size()
  Assignment dealt;             // by indexes into `nodes`; the planner fills it in
};

// `holders`: the nodes that hold some one vnode now. REQUIRES: replicas in 1..nodes.size()
std::vector<NodePool> PoolsByZone(const std::vector<NodeInfo>& nodes, uint32_t replicas,
                                  std::string_view primary_zone, std::span<const uint16_t> holders);

// The replicas of each vnode in turn, pool after pool. The primary zone comes first. Without one
// the pools take turns, so that nodes are first about as often as their weights say.
std::vector<uint16_t> JoinPools(std::span<const NodePool> pools, const std::vector<NodeInfo>& nodes,
                                std::string_view primary_zone, const Assignment& now);

}  // namespace kindred

#endif  // KINDRED_TOPOLOGY_NODE_POOLS_H_
