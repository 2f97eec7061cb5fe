#include "state/floors.h"

#include <algorithm>

namespace kindred {
namespace {

bool MayHaveDead(Stripes& stripes, const Topology& topology, uint32_t vnode) {
  const auto [first, last] = topology.SlotsOf(vnode);
  Stripe& stripe = stripes.OfVnode(vnode);
  std::lock_guard lock(stripe.mutex());
  for (uint32_t slot = first; slot <= last; ++slot) {
    if (stripe.digests().MayHaveDead(static_cast<uint16_t>(slot))) return true;
  }
  return false;
}

std::optional<Peer> HolderOf(const Floors::Floor& floor, const ReplicaSet& replicas,
                             const ClusterView& view) {
  const auto lacks = [&](Peer peer) { return !view.alive(peer) || !replicas.Counts(peer); };
  const Peer* found = std::find_if(replicas.begin(), replicas.end(), lacks);
  if (found != replicas.end()) return *found;
  const bool refused = floor.refused_by.has_value() && view.IsMember(*floor.refused_by);
  return refused ? floor.refused_by : std::nullopt;
}

}  // namespace

std::optional<HeldFloor> OldestFloor(Floors& floors, Stripes& stripes, const ClusterView& view) {
  std::optional<HeldFloor> oldest;
  for (const auto& [vnode, floor] : floors.held()) {
    const bool is_held = vnode < view.topology().vnode_count() &&
                         view.ReplicasOf(vnode).Has(kSelf) &&
                         MayHaveDead(stripes, view.topology(), vnode);
    if (!is_held) {
      floors.Release(vnode);
    } else if (!oldest.has_value() || floor.at_ms < oldest->at_ms) {
      oldest = HeldFloor{floor.at_ms, HolderOf(floor, view.ReplicasOf(vnode), view)};
    }
  }
  return oldest;
}

}  // namespace kindred
