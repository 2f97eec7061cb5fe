#include "replica/leases.h"

#include <algorithm>

namespace kindred {

Leases::Leases(uint64_t lease_ms, bool lived_before, uint64_t longest_ms)
    : lease_us_(lease_ms * 1000), longest_us_(longest_ms * 1000), lived_before_(lived_before) {}

uint64_t Leases::Give(Peer peer, uint64_t now_us, std::vector<uint32_t>* closed,
                      uint64_t round_trip_ms) {
  if (lease_us_ == 0 || IsSuspended(now_us)) return 0;
  std::lock_guard lock(mutex_);
  absl::erase_if(closed_,
                 [&](const auto& each) { return now_us >= each.second.wanted_us + kForgottenUs; });
  for (const auto& [vnode, until_us] : closed_) closed->push_back(vnode);
  std::ranges::sort(*closed);  // the map's order differs between runs of one seed
  uint64_t& until_us = until_us_[peer];
  // The reader's part has to outlast two round trips: this one, and that of the renewal.
  const uint64_t length_us = std::min(lease_us_ + 3 * round_trip_ms * 1000, kFarMsMax * 1000);
  until_us = std::max(until_us, now_us + length_us);
  return length_us;
}

// When the leases of an earlier life have ended.
uint64_t Leases::EarlierEndLocked(uint64_t now_us) {
  if (!lived_before_) return 0;
  if (!began_us_.has_value()) began_us_ = now_us;
  return *began_us_ + longest_us_;
}

bool Leases::IsYoung(uint64_t now_us) {
  if (lease_us_ == 0) return false;
  std::lock_guard lock(mutex_);
  return now_us < EarlierEndLocked(now_us);
}

LeaseHolders Leases::ReadersOf(std::span<const Peer> others, uint64_t now_us) {
  LeaseHolders readers;
  if (lease_us_ == 0) return readers;
  std::lock_guard lock(mutex_);
  const uint64_t earlier_us = EarlierEndLocked(now_us);
  for (Peer peer : others) {
    if (peer == kSelf) continue;
    const auto given = until_us_.find(peer);
    const uint64_t until_us = std::max(given == until_us_.end() ? 0 : given->second, earlier_us);
    if (until_us > now_us) readers.push_back({peer, until_us});
  }
  return readers;
}

bool Leases::Close(uint32_t vnode, std::span<const Peer> readers, uint64_t now_us) {
  if (lease_us_ == 0) return false;
  std::lock_guard lock(mutex_);
  const auto found = closed_.find(vnode);
  const auto& given = found == closed_.end() ? until_us_ : found->second.until_us;
  uint64_t last_us = EarlierEndLocked(now_us);
  for (Peer peer : readers) {
    const auto lease = given.find(peer);
    if (peer != kSelf && lease != given.end()) last_us = std::max(last_us, lease->second);
  }
  if (found != closed_.end()) found->second.wanted_us = now_us;
  if (last_us <= now_us) return false;
  closed_.try_emplace(vnode, Closed{now_us, until_us_});
  return true;
}

void Leases::Open(uint32_t vnode) {
  if (lease_us_ == 0) return;
  std::lock_guard lock(mutex_);
  closed_.erase(vnode);
}

void Leases::Suspend(uint64_t until_us) {
  uint64_t before = suspended_until_us_.load(std::memory_order_relaxed);
  while (before < until_us &&
         !suspended_until_us_.compare_exchange_weak(before, until_us, std::memory_order_acq_rel)) {
  }
}

}  // namespace kindred
