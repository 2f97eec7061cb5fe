// Splits a plan into groups of nodes that each hold a fixed number of every vnode's replicas, and
// joins what was dealt to the groups. Pure functions.
//
//   - Every node names its zone, and there are fewer zones than replicas: each zone is a group.
//     Their numbers differ by one at most, as far as the zones have enough nodes.
//   - Otherwise a primary zone is a group with one replica, and all other nodes are the second.
//   - Otherwise all nodes are one group.
#ifndef KINDRED_TOPOLOGY_ZONE_GROUPS_H_
#define KINDRED_TOPOLOGY_ZONE_GROUPS_H_

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "topology/assignment_input.h"
#include "topology/topology.h"

namespace kindred {

struct ZoneGroup {
  std::vector<uint16_t> nodes;  // ascending indexes into all nodes
  uint32_t replicas = 0;        // of each vnode; 1..nodes.size()
  Assignment dealt;             // by indexes into `nodes`; the planner fills it in
};

// `holders`: the nodes that hold some one vnode now. REQUIRES: replicas in 1..nodes.size()
std::vector<ZoneGroup> GroupByZone(const std::vector<NodeInfo>& nodes, uint32_t replicas,
                                   std::string_view primary_zone,
                                   std::span<const uint16_t> holders);

// The replicas of each vnode in turn, group after group. The primary zone comes first. Without one
// the groups take turns, so that nodes are first about as often as their weights say.
std::vector<uint16_t> JoinGroups(std::span<const ZoneGroup> groups,
                                 const std::vector<NodeInfo>& nodes, std::string_view primary_zone,
                                 const Assignment& now);

}  // namespace kindred

#endif  // KINDRED_TOPOLOGY_ZONE_GROUPS_H_
