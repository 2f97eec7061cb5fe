// Which members a change of the cluster needs, and which of them it has to wait for, as one node
// sees it (docs/internals/outages.md). Pure functions.
#ifndef KINDRED_REQUEST_AWAITED_MEMBERS_H_
#define KINDRED_REQUEST_AWAITED_MEMBERS_H_

#include <cstdint>
#include <set>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "request/cluster_view.h"

namespace kindred {

// Those that choose the next topology: all members, or those from before the present move.
std::set<Peer> TopologyVoters(const ClusterView& view);
// Empty if a majority of them is left; else those that are gone.
std::set<Peer> AwaitedVoters(const ClusterView& view);

// The members that have to be up, or filled, before the cluster can do without the data of `lost`.
std::set<Peer> AwaitedToReplace(const ClusterView& view, Peer lost,
                                absl::FunctionRef<bool(Peer)> is_up);

// Why the member cannot be replaced, or given up, now: one sentence. Empty: it can.
std::string WhyNotToReplace(const ClusterView& view, Peer lost);
std::string WhyNotToGiveUp(const ClusterView& view, Peer lost);  // beyond the former

// Whether the present move ends only when `peer` has got the vnode.
bool MoveAwaits(const ClusterView& view, uint32_t vnode, Peer peer);
// The members that are gone, and without which a move or the filling of a node cannot end.
std::set<Peer> AwaitedByChange(const ClusterView& view);

// `target`, adapted to the members that are gone (topology/outage_plan.h).
absl::StatusOr<Topology> PlanAroundGone(const ClusterView& view, const Topology& target);

// "3b673b37, cd852a1c"
std::string ShortIdsOf(const ClusterView& view, const std::set<Peer>& members);

}  // namespace kindred

#endif  // KINDRED_REQUEST_AWAITED_MEMBERS_H_
