#include "loop/global_lock_table.h"

#include <algorithm>

namespace kindred {
namespace {

constexpr size_t kLockClaimsMax = 65'536;

}  // namespace

std::optional<GlobalLockTable::Status> GlobalLockTable::Renew(uint64_t name, uint64_t now_ms,
                                                              uint64_t until_ms) {
  std::lock_guard lock(mutex_);
  if (claims_.size() >= kLockClaimsMax && !claims_.contains(name)) return {};
  const auto [place, is_new] = claims_.try_emplace(name, Claim{now_ms});
  if (is_new) ++changes_;
  Claim& claim = place->second;
  claim.until_ms = std::max(claim.until_ms, until_ms);
  return Status{is_new, claim.since_ms, claim.drained_loops.size()};
}

void GlobalLockTable::End(uint64_t name) {
  std::lock_guard lock(mutex_);
  changes_ += claims_.erase(name);
}

void GlobalLockTable::Lapse(uint64_t now_ms) {
  std::lock_guard lock(mutex_);
  changes_ +=
      std::erase_if(claims_, [now_ms](const auto& each) { return each.second.until_ms <= now_ms; });
}

bool GlobalLockTable::Follow(uint32_t loop, std::optional<uint64_t> drained_up_to) {
  std::lock_guard lock(mutex_);
  for (auto& [name, claim] : claims_) {
    claim.holding_loops.insert(loop);
    if (drained_up_to.has_value() && name <= *drained_up_to) claim.drained_loops.insert(loop);
  }
  return !claims_.empty();
}

bool GlobalLockTable::Binds(uint32_t loop) const {
  std::lock_guard lock(mutex_);
  return std::ranges::any_of(
      claims_, [loop](const auto& each) { return each.second.holding_loops.contains(loop); });
}

bool GlobalLockTable::IsFirst(uint64_t name) const {
  std::lock_guard lock(mutex_);
  return claims_.empty() || name <= claims_.begin()->first;
}

}  // namespace kindred
