#include "routing/contended_keys.h"

namespace kindred {

void ContendedKeys::Note(std::string_view record_key, uint64_t now_ms) {
  std::lock_guard lock(mutex_);
  any_until_ms_.store(now_ms + kRememberedMs, std::memory_order_relaxed);
  if (until_ms_.size() >= kKeysMax) until_ms_.clear();
  until_ms_[Hash64(record_key)] = now_ms + kRememberedMs;
}

bool ContendedKeys::Has(std::string_view record_key, uint64_t now_ms) const {
  if (now_ms >= any_until_ms_.load(std::memory_order_relaxed)) return false;
  std::lock_guard lock(mutex_);
  const auto found = until_ms_.find(Hash64(record_key));
  return found != until_ms_.end() && now_ms < found->second;
}

}  // namespace kindred
