// Adapts a plan of topology/planner.h to members that are down, so that its move can end without
// them:
//
//   - A vnode without a live majority cannot be copied, and stays where it is.
//   - A node that is down gets no new vnode. Another one takes its place: from the zone with the
//     fewest copies, then one that has the data, then the one with the least load.
//
// The result may be unbalanced until a later change, or a rebalance.
//
// Pure function.
#ifndef KINDRED_TOPOLOGY_OUTAGE_PLAN_H_
#define KINDRED_TOPOLOGY_OUTAGE_PLAN_H_

#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "topology/topology.h"

namespace kindred {

// `down`: ids of members. An error is one sentence for the user, and names them.
// REQUIRES: !topology.is_recovering(), !target.is_moving()
absl::StatusOr<Topology> PlanAround(const Topology& topology, const Topology& target,
                                    const std::set<std::string>& down);

}  // namespace kindred

#endif  // KINDRED_TOPOLOGY_OUTAGE_PLAN_H_
