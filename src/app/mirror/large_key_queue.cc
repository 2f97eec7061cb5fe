#include "mirror/large_key_queue.h"

#include <algorithm>

namespace kindred {

void LargeKeyQueue::Add(const Key& key, size_t lane, uint64_t since_ms, bool needs_copy) {
  const std::lock_guard lock(mutex_);
  const auto [place, is_new] = entries_.try_emplace(key, Entry{lane, since_ms});
  if (is_new) lanes_.at(lane).emplace(since_ms, key);
  Entry& entry = place->second;
  entry.lane = lane;
  entry.needs_copy = entry.needs_copy || needs_copy;
  if (entry.begun_ms.has_value())
    entry.changed_again_ms = entry.changed_again_ms.value_or(since_ms);
}

bool LargeKeyQueue::Contains(const Key& key) const {
  const std::lock_guard lock(mutex_);
  return entries_.contains(key);
}

std::optional<LargeKeyQueue::Key> LargeKeyQueue::Begin(size_t lane, uint64_t now_ms) {
  const std::lock_guard lock(mutex_);
  for (auto& due = lanes_.at(lane); !due.empty() && due.begin()->first <= now_ms;) {
    auto next = due.extract(due.begin());
    Entry& entry = entries_.at(next.mapped());
    if (entry.lane == lane) {
      entry.begun_ms = now_ms;
      return std::move(next.mapped());
    }
    lanes_.at(entry.lane).insert(std::move(next));
  }
  return std::nullopt;
}

bool LargeKeyQueue::TakeNeedsCopy(const Key& key) {
  const std::lock_guard lock(mutex_);
  return std::exchange(entries_.at(key).needs_copy, false);
}

void LargeKeyQueue::End(const Key& key, bool has_succeeded, uint64_t now_ms) {
  const std::lock_guard lock(mutex_);
  const Entry entry = entries_.at(key);
  entries_.erase(key);
  const std::optional<uint64_t> since_ms = has_succeeded ? entry.changed_again_ms : entry.since_ms;
  if (!since_ms.has_value()) return;
  entries_[key] = {entry.lane, *since_ms, entry.needs_copy || !has_succeeded};
  const uint64_t took_ms = now_ms - entry.begun_ms.value_or(now_ms);
  lanes_.at(entry.lane).emplace(now_ms + took_ms, key);
}

std::optional<uint64_t> LargeKeyQueue::OldestMs() const {
  const std::lock_guard lock(mutex_);
  uint64_t oldest_ms = UINT64_MAX;
  for (const auto& [key, entry] : entries_) oldest_ms = std::min(oldest_ms, entry.since_ms);
  return entries_.empty() ? std::nullopt : std::optional(oldest_ms);
}

size_t LargeKeyQueue::size() const {
  const std::lock_guard lock(mutex_);
  return entries_.size();
}

}  // namespace kindred
