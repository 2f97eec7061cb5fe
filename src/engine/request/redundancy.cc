#include "request/redundancy.h"

#include <algorithm>

#include "absl/functional/function_ref.h"

namespace kindred {
namespace {

Redundancy RedundancyWith(const ClusterView& view, absl::FunctionRef<bool(Peer)> is_up) {
  Redundancy redundancy;
  if (view.members().empty()) return redundancy;
  const Topology& topology = view.topology();
  for (uint32_t vnode = 0; vnode < topology.vnode_count(); ++vnode) {
    const ReplicaSet& replicas = view.ReplicasOf(vnode);
    PeerList up;
    uint32_t copies = 0;
    for (Peer peer : replicas) {
      if (!is_up(peer)) continue;
      up.push_back(peer);
      if (replicas.Counts(peer)) ++copies;
    }
    if (!replicas.IsMajority(up)) {
      ++redundancy.without_majority;
      if (copies >= replicas.Majority()) ++redundancy.blocked_by_move;
    }
    if (copies < replicas.n()) ++redundancy.short_of_copy;
    if (!std::ranges::is_permutation(topology.ReplicasOf(vnode), topology.NextReplicasOf(vnode))) {
      ++redundancy.moving;
    }
  }
  return redundancy;
}

}  // namespace

Redundancy RedundancyOf(const ClusterView& view) {
  return RedundancyWith(view, [&](Peer peer) { return IsMemberUp(view, peer); });
}

Redundancy LastingRedundancyOf(const ClusterView& view) {
  return RedundancyWith(view, [&](Peer peer) { return !IsMemberGone(view, peer); });
}

std::vector<std::string> UnreachedMembers(const ClusterView& view) {
  std::vector<std::string> ids;
  for (size_t i = 0; i < view.members().size(); ++i) {
    const Peer peer = view.PeerOfNode(i);
    if (!view.link_up(peer) && !view.IsRelayed(peer)) ids.push_back(view.topology().nodes()[i].id);
  }
  return ids;
}

}  // namespace kindred
