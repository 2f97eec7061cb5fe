#ifndef KINDRED_TOPOLOGY_PLANNER_H_
#define KINDRED_TOPOLOGY_PLANNER_H_

// The planner: pure functions from a topology to the next one. The same input gives the same plan
// on every machine. A plan promises, in this order:
//
//   1. the replicas of a vnode are on distinct nodes, and on distinct zones if there are at least
//      as many zones as replicas;
//   2. every node's count of replicas, and its count of first replicas, is within 1 of its fair
//      share: of all of them by its weight. No node can hold a vnode twice and, by rule 1, no zone
//      can: a node or zone whose weight asks for more gets every vnode, and the others share the
//      rest by weight;
//   3. few replicas change their node; as a rule only those that the joining node gets, and hardly
//      ever a tenth more than have to.
//
// With fewer zones than replicas, or with a primary zone, each zone gets a fixed number of every
// vnode's replicas, and rules 2 and 3 hold within it (topology/node_pools.h).

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "base/rule.h"
#include "topology/topology.h"

namespace kindred {

// A cluster of one, epoch 1. REQUIRES: replicas >= 1, vnodes in 1..kSlots
Topology PlanFirst(NodeInfo self, uint32_t replicas, uint32_t vnodes, Colocation colocation = {});

// The next epoch, with the joiner. Refuses an id that is a member already, a weight out of range,
// and more nodes than kNodesMax.
absl::StatusOr<Topology> PlanJoin(const Topology& topology, NodeInfo joiner);

// The next epoch without the member, with other numbers of its own, or with other ones of all.
// Where there are keys none of these, nor a join, can be had at once: topology/moves.h.
absl::StatusOr<Topology> PlanLeave(const Topology& topology, std::string_view id);
absl::StatusOr<Topology> PlanWeight(const Topology& topology, std::string_view id, uint32_t weight);
absl::StatusOr<Topology> PlanZone(const Topology& topology, std::string_view id, std::string zone);
absl::StatusOr<Topology> PlanReplicas(const Topology& topology, uint32_t replicas);
Topology PlanRebalance(const Topology& topology);
// With just these nodes. REQUIRES: there are some, sorted by id; none is leaving
Topology PlanNodes(const Topology& topology, std::vector<NodeInfo> nodes);
// Refuses a zone without a node. Empty: no zone is preferred.
absl::StatusOr<Topology> PlanPrimaryZone(const Topology& topology, const std::string& zone);

// The next epoch, with `node` in the place of the member `gone`, whose disk was lost: it is a
// replica of the same vnodes, at the same places, and has the other's zone and weight. Nothing else
// changes, and it is filling. Refuses an id that is a member already.
// The vnodes count as dealt anew, or a member that has missed the change could still form a quorum
// with the old node.
absl::StatusOr<Topology> PlanReplace(const Topology& topology, std::string_view gone, NodeInfo node,
                                     Rule redeals = true);

// The next epochs on the way to other patterns of which keys share a slot
// (cluster/members_colocation.cc): these are known, but do not hold yet; they hold, and the old
// ones are known; or only those that hold are, whichever they are. Replicas stay, but whatever is
// on its way may have looked for a key at another place, and counts as if they did not. REQUIRES:
// nothing moves; the last two: topology.colocation_change()
Topology PlanColocation(const Topology& topology, Colocation colocation);
Topology PlanColocated(const Topology& topology);
Topology PlanColocationEnd(const Topology& topology);

// The same epoch: the node holds all that it has to.
Topology PlanFilled(const Topology& topology, std::string_view id);

// The same epoch, with the host and the ports that this node tells of itself: they call for no
// agreement. Its zone and weight stay, as other ones would call for moves. The same topology if the
// node is no member, or has since come to the address that is known.
Topology PlanAddress(const Topology& topology, const NodeInfo& node);

// The same for what others have told: for each member the later one of the addresses that it has in
// the two topologies, and whether one of them knows it to be filled.
Topology PlanLaterAddresses(const Topology& topology, const Topology& other);

// Each of two databases has the keys of the other.
Topology PlanSwap(const Topology& topology, uint8_t one, uint8_t other);

}  // namespace kindred

#endif  // KINDRED_TOPOLOGY_PLANNER_H_
