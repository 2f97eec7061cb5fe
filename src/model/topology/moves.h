// Plans rebalancing: a node joins, leaves or changes its weight or zone, or the replication factor
// changes. A *move* takes two epochs, like Raft's joint consensus. In the first, each vnode has its
// old and its new replicas. The new ones are filled (maintenance/bootstrapper.h), and writes go to
// both sets. A request needs a quorum of each set, so it intersects the quorums of the epochs
// before and after. When all data has arrived, the second epoch keeps only the new replicas.
//
// The target may change during a move. The old replicas stay until the second epoch.
//
// Pure functions.
#ifndef KINDRED_TOPOLOGY_MOVES_H_
#define KINDRED_TOPOLOGY_MOVES_H_

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "topology/topology.h"

namespace kindred {

// The first epoch on the way from a topology to another one of topology/planner.h. A move
// that begins with it gets an origin, by which it can be cancelled. REQUIRES:
// !topology.is_recovering()
Topology PlanMoves(const Topology& topology, const Topology& target);
// Whether a next epoch would be as this one is.
bool IsSameButEpoch(const Topology& topology, const Topology& next);
// The second one. REQUIRES: topology.is_moving()
Topology PlanMoved(const Topology& topology);
// Or instead the cluster as it was before the move. Errors are one sentence for the user.
absl::StatusOr<Topology> PlanCancel(const Topology& topology);

// The id of the one member that begins so. Errors are one sentence for the client.
absl::StatusOr<std::string> IdOfMember(const Topology& topology, std::string_view beginning);

// What an administrator wants, in words:
//   leave NODE... | weight NODE NUMBER | zone NODE ZONE | replicas NUMBER | rebalance | cancel |
//   give-up NODE
// where a node is named by its id, or by the beginning of it. Errors are one sentence for the
// client.
absl::StatusOr<Topology> PlanWanted(const Topology& topology, std::span<const std::string> words);

// What a change moves, for each node: replicas of vnodes.
struct NodeMoves {
  std::string id;
  uint32_t before = 0;
  uint32_t after = 0;
  uint32_t gets = 0;  // that it does not hold now
};
std::vector<NodeMoves> MovesBetween(const Topology& topology, const Topology& target);

}  // namespace kindred

#endif  // KINDRED_TOPOLOGY_MOVES_H_
