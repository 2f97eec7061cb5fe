// The nodes of a sloppy quorum, for a key without a reachable majority: its reachable replicas, and
// for each other one the next node of the preference list, as a *fallback*. Fallbacks store hints
// (replica/hints.h), and count for plain writes and for reads.
//
// While a majority is reachable there are no fallbacks, since quorums would no longer intersect. A
// replica must also have been unreachable for a while, because a broken link usually reconnects at
// once.
// Only a fixed few nodes take a vnode's hints, so that no other holds back its tombstones
// (maintenance/hint_holders.h). And one zone of three is no quorum: the other two may replace it.
//
// A plain value.
#ifndef KINDRED_REQUEST_FALLBACK_NODES_H_
#define KINDRED_REQUEST_FALLBACK_NODES_H_

#include <cstdint>

#include "request/cluster_view.h"
#include "request/rules.h"

namespace kindred {

struct FallbackNodes {
  PeerList replicas;        // that can be reached, and count
  PeerList away;            // that cannot
  PeerList others;          // the fallbacks; this node first, if it is one
  bool is_lasting = false;  // the absent replicas have been so for a while

  // For a write: at most one fallback for each unreachable replica, and only nodes that can write.
  // For a read: all nodes that may have hints.
  static FallbackNodes Of(const ClusterView& view, uint32_t vnode, bool writes, const Rules& rules);
  // The nodes that may take the vnode's hints in this epoch, up or not: a majority's worth.
  static PeerList Eligible(const ClusterView& view, uint32_t vnode);
  // The cluster is so small that each node is a replica or a fallback of every vnode.
  static bool AreAllEligible(const ClusterView& view) {
    return view.members().size() <= view.replicas() + view.replicas() / 2 + 1;
  }

  uint32_t size() const { return static_cast<uint32_t>(replicas.size() + others.size()); }
};

}  // namespace kindred

#endif  // KINDRED_REQUEST_FALLBACK_NODES_H_
