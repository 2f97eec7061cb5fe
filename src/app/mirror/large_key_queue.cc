#include "mirror/large_key_queue.h"

#include <algorithm>

namespace kindred {

void LargeKeyQueue::Add(const Key& key, size_t lane, uint64_t since_ms, bool needs_copy) {
  const std::lock_guard lock(mutex_);
  const auto [place, is_new] = entries_.try_emplace(key, Entry{lane, since_ms});
  if (is_new) lanes_.at(lane).emplace(since_ms, key);
  place->second.lane = lane;
  NoteChange(place->second, since_ms, needs_copy);
}

bool LargeKeyQueue::AddAgain(const Key& key, uint64_t since_ms, bool needs_copy) {
  const std::lock_guard lock(mutex_);
  const auto found = entries_.find(key);
  if (found != entries_.end()) NoteChange(found->second, since_ms, needs_copy);
  return found != entries_.end();
}

void LargeKeyQueue::NoteChange(Entry& entry, uint64_t since_ms, bool needs_copy) {
  entry.needs_copy = entry.needs_copy || needs_copy;
  if (entry.begun_ms.has_value())
    entry.changed_again_ms = entry.changed_again_ms.value_or(since_ms);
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
  entries_[key].took_ms = now_ms - entry.begun_ms.value_or(now_ms);
  lanes_.at(entry.lane).emplace(DueMs(entries_[key], now_ms), key);
}

uint64_t LargeKeyQueue::DueMs(const Entry& entry, uint64_t now_ms) const {
  if (!entry.took_ms.has_value() || pace_ == Pace::kAtOnce) return entry.since_ms;
  return pace_ == Pace::kNotNow ? UINT64_MAX : now_ms + *entry.took_ms;
}

void LargeKeyQueue::SetPace(Pace pace) {
  const std::lock_guard lock(mutex_);
  if (std::exchange(pace_, pace) == pace) return;
  lanes_ = {};
  for (const auto& [key, entry] : entries_) {
    if (!entry.begun_ms.has_value())
      lanes_.at(entry.lane).emplace(DueMs(entry, entry.since_ms), key);
  }
}

std::optional<uint64_t> LargeKeyQueue::OldestMs() const {
  const std::lock_guard lock(mutex_);
  uint64_t oldest_ms = UINT64_MAX;
  for (const auto& [key, entry] : entries_) oldest_ms = std::min(oldest_ms, entry.since_ms);
  return entries_.empty() ? std::nullopt : std::optional(oldest_ms);
}

size_t LargeKeyQueue::new_keys() const {
  const std::lock_guard lock(mutex_);
  return std::ranges::count_if(entries_, [](const auto& each) { return !each.second.took_ms; });
}

bool LargeKeyQueue::HasOnlyBusyKeys() const {
  const std::lock_guard lock(mutex_);
  return std::ranges::all_of(
      entries_, [](const auto& each) { return each.second.took_ms && !each.second.begun_ms; });
}

uint64_t LargeKeyQueue::WorkMs(uint64_t now_ms) const {
  constexpr std::array<uint64_t, kLanes> kGuessesMs = {20, 1000};
  const std::lock_guard lock(mutex_);
  std::array<uint64_t, kLanes> work_ms = {};
  for (const auto& [key, entry] : entries_) {
    const uint64_t copy_ms = std::max(entry.took_ms.value_or(kGuessesMs.at(entry.lane)),
                                      now_ms - std::min(now_ms, entry.begun_ms.value_or(now_ms)));
    work_ms.at(entry.lane) += entry.changed_again_ms.has_value() ? 2 * copy_ms : copy_ms;
  }
  return std::ranges::max(work_ms);
}

}  // namespace kindred
