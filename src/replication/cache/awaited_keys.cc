#include "cache/awaited_keys.h"

#include "base/hash.h"

namespace kindred {

AwaitedKeys::Hold::~Hold() {
  for (const auto& [keys, hash] : held_) {
    std::lock_guard lock(keys->mutex_);
    if (--keys->holds_[hash] == 0) keys->holds_.erase(hash);
    keys->is_empty_.store(keys->holds_.empty(), std::memory_order_relaxed);
  }
}

void AwaitedKeys::Hold::Add(AwaitedKeys& keys, std::string_view key) {
  held_.emplace_back(&keys, Hash64(key));
  std::lock_guard lock(keys.mutex_);
  ++keys.holds_[held_.back().second];
  keys.is_empty_.store(false, std::memory_order_relaxed);
}

bool AwaitedKeys::Has(std::string_view key) const {
  if (is_empty_.load(std::memory_order_relaxed)) return false;
  const uint64_t hash = Hash64(key);
  std::lock_guard lock(mutex_);
  return holds_.contains(hash);
}

}  // namespace kindred
