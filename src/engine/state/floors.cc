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
  const auto lacks = [&](Peer peer) {
    return (!view.alive(peer) || !replicas.Counts(peer)) && !view.IsVacant(peer);
  };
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

void Floors::Hold(uint32_t vnode, uint64_t at_ms, std::optional<Peer> refused_by) {
  std::lock_guard lock(mutex_);
  Floor& floor = held_.try_emplace(vnode, Floor{at_ms, {}}).first->second;
  if (refused_by.has_value()) floor.refused_by = refused_by;
}

void Floors::NoteKeys(std::span<const std::string> keys) {
  std::lock_guard lock(mutex_);
  keys_ += keys.size();
  for (const std::string& key : keys) key_bytes_ += key.size();
}

uint64_t Floors::TombstoneBytes() const {
  constexpr uint64_t kBesideKeyBytes = 48;  // about: a context, a dot, and the store's own
  std::lock_guard lock(mutex_);
  return kBesideKeyBytes + key_bytes_ / std::max<uint64_t>(keys_, 1);
}

void Floors::Release(uint32_t vnode) {
  std::lock_guard lock(mutex_);
  held_.erase(vnode);
}

std::map<uint32_t, Floors::Floor> Floors::held() const {
  std::lock_guard lock(mutex_);
  return held_;
}

}  // namespace kindred
