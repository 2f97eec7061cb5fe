#ifndef KINDRED_TOPOLOGY_ASSIGNMENT_H_
#define KINDRED_TOPOLOGY_ASSIGNMENT_H_

// Which nodes hold which vnode, so that everyone's counts are exactly the given shares and few
// replicas move. The planner's second step. Pure functions.
//
// Moves that help at once come first, and as a rule they are all. What they leave open is filled
// along augmenting paths, as in a maximum flow: a vnode without a choice takes over a replica from
// another one that has a choice, or that knows another one that has. A path exists whenever the
// shares can be met at all, so no order of the first moves can lead astray. Paths by which nothing
// moves that could stay are preferred.

#include <cstdint>

#include "topology/assignment_input.h"

namespace kindred {

// REQUIRES: shares as ComputeShares returns them
// `looks` counts how often the replicas of a vnode were looked at: what a plan costs, whatever the
// machine.
Assignment Assign(const AssignmentInput& input, uint64_t* looks = nullptr);

}  // namespace kindred

#endif  // KINDRED_TOPOLOGY_ASSIGNMENT_H_
