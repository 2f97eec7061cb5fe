// How a cluster that holds keys changes: a node joins or leaves, or gets another weight or zone, or
// keys get another number of replicas. It takes two epochs. In the first one each vnode has, beside
// its replicas, those that it is to have. These are filled meanwhile (maintenance/filler.h), and
// what is written goes to all; a quorum is one among those that the vnode has and one among those
// that it will have, so that whoever still goes by the one or the other meets it. When all of it is
// there the second epoch does without those that go.
//
// What is wanted may change in between: those that a vnode has stay until the second epoch.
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

// What an administrator wants, in words:
//   leave NODE | weight NODE NUMBER | zone NODE ZONE | replicas NUMBER | rebalance | cancel
// where a node is named by its id, or by the beginning of it. Errors are one sentence for him.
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
