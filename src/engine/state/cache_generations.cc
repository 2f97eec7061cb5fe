#include "state/cache_generations.h"

#include <algorithm>

namespace kindred {

CacheGenerations::CacheGenerations() {
  std::lock_guard lock(mutex_);
  for (uint32_t vnode = 0; vnode < kNumbers; ++vnode) LeaveLocked(vnode);
}

void CacheGenerations::LeaveLocked(uint32_t vnode) {
  At(vnode).store(++last_, std::memory_order_release);
}

// All for which the peer vouches.
void CacheGenerations::LeaveAllOfLocked(Peer peer) {
  for (uint32_t vnode = 0; view_ != nullptr && vnode < view_->topology().vnode_count(); ++vnode) {
    if (view_->VouchersOf(vnode).Has(peer)) LeaveLocked(vnode);
  }
}

void CacheGenerations::Leave(uint32_t vnode) {
  std::lock_guard lock(mutex_);
  LeaveLocked(vnode);
}

void CacheGenerations::OnView(std::shared_ptr<const ClusterView> view) {
  std::lock_guard lock(mutex_);
  const bool same_nodes = view_ != nullptr && view_->topology().epoch() == view->topology().epoch();
  for (uint32_t vnode = 0; vnode < view->topology().vnode_count(); ++vnode) {
    if (!same_nodes || view_->PrimaryOf(vnode) != view->PrimaryOf(vnode) ||
        view_->VouchersOf(vnode) != view->VouchersOf(vnode)) {
      LeaveLocked(vnode);
    }
  }
  view_ = std::move(view);
  view_version_.store(view_->version(), std::memory_order_release);
}

void CacheGenerations::Forget(Peer peer) {
  std::lock_guard lock(mutex_);
  if (known_.erase(peer) > 0) LeaveAllOfLocked(peer);
}

void CacheGenerations::WantToHear(Peer peer) {
  std::lock_guard lock(mutex_);
  WantToHearLocked(peer);
}

void CacheGenerations::WantToHearLocked(Peer peer) {
  to_hear_.insert(peer);
  wants_to_hear_.store(true, std::memory_order_release);
}

Standing CacheGenerations::Known(Peer peer) const {
  std::lock_guard lock(mutex_);
  const auto found = known_.find(peer);
  return found == known_.end() ? Standing() : found->second;
}

uint64_t CacheGenerations::FinishedBelow(Peer peer) const {
  std::lock_guard lock(mutex_);
  const auto found = finished_below_.find(peer);
  return found == finished_below_.end() ? 0 : found->second;
}

// Older counters are ignored, since their invalidations have been applied already.
bool CacheGenerations::Hear(Peer peer, const Lease& lease) {
  std::lock_guard lock(mutex_);
  Standing& known = known_[peer];
  const Standing& told = lease.standing;
  if (told.life < known.life) return false;
  finished_below_[peer] = lease.decided.below;
  const bool new_life = told.life > known.life;
  if (!new_life && told.changes <= known.changes && told.missed <= known.missed) return true;
  if (lease.all || new_life) {
    LeaveAllOfLocked(peer);
  } else {
    for (uint32_t vnode : lease.changed) LeaveLocked(vnode);
  }
  known = new_life ? told
                   : Standing{told.life, std::max(told.changes, known.changes),
                              std::max(told.missed, known.missed)};
  return true;
}

std::optional<uint64_t> CacheGenerations::Join(uint32_t vnode, uint64_t view_version,
                                               std::span<const std::pair<Peer, Standing>> told) {
  std::lock_guard lock(mutex_);
  if (view_version != view_version_.load(std::memory_order_relaxed)) return std::nullopt;
  bool known = true;
  for (const auto& [peer, standing] : told) {
    const auto found = known_.find(peer);
    const bool heard = found != known_.end() && found->second.life == standing.life;
    // Newer counters are safe: the lease that brings them invalidates the record, at worst
    // needlessly.
    if (heard && standing.changes >= found->second.changes &&
        standing.missed >= found->second.missed) {
      continue;
    }
    known = false;
    if (!heard) WantToHearLocked(peer);
  }
  if (!known) return std::nullopt;
  return At(vnode).load(std::memory_order_relaxed);
}

std::vector<Peer> CacheGenerations::TakeToHear() {
  std::lock_guard lock(mutex_);
  wants_to_hear_.store(false, std::memory_order_release);
  const std::set<Peer> peers = std::exchange(to_hear_, {});
  return {peers.begin(), peers.end()};
}

}  // namespace kindred
