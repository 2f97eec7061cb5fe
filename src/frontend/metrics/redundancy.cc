#include "metrics/redundancy.h"

#include <algorithm>

namespace kindred {

Redundancy RedundancyOf(const ClusterView& view) {
  Redundancy redundancy;
  if (view.members().empty()) return redundancy;
  const Topology& topology = view.topology();
  for (uint32_t vnode = 0; vnode < topology.vnode_count(); ++vnode) {
    const ReplicaSet& replicas = view.ReplicasOf(vnode);
    PeerList up;
    uint32_t copies = 0;
    for (Peer peer : replicas) {
      if (!IsMemberUp(view, peer)) continue;
      up.push_back(peer);
      if (replicas.Counts(peer)) ++copies;
    }
    if (!replicas.IsMajority(up)) ++redundancy.without_majority;
    if (copies < replicas.n()) ++redundancy.short_of_copy;
    if (!std::ranges::is_permutation(topology.ReplicasOf(vnode), topology.NextReplicasOf(vnode))) {
      ++redundancy.moving;
    }
  }
  return redundancy;
}

}  // namespace kindred
