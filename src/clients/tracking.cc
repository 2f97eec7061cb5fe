#include "clients/tracking.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace kindred {

bool Tracking::Begin(Client* client, const TrackingOptions& options, uint64_t writer) {
  std::lock_guard lock(mutex_);
  any_.store(true, std::memory_order_relaxed);  // before a target is found, which may be leaving
  Client* target = nullptr;
  if (options.redirect != 0) {
    clients_.With(options.redirect, [&](Client& found) { target = &found; });
    if (target == nullptr) return false;
    targets_[options.redirect] = target;
  }
  trackers_[client->id] = {client, options, writer};
  client->tracking.store(options.broadcast ? 'B' : 't', std::memory_order_relaxed);
  client->redirect.store(static_cast<int64_t>(options.redirect), std::memory_order_relaxed);
  directory_.Wish(kWantsChanges, kWantsChanges);
  return true;
}

void Tracking::End(Client* client) {
  std::lock_guard lock(mutex_);
  EndLocked(client);
}

void Tracking::Leave(Client* client) {
  if (!any_.load(std::memory_order_relaxed)) return;
  std::lock_guard lock(mutex_);
  targets_.erase(client->id);
  EndLocked(client);
}

void Tracking::EndLocked(Client* client) {
  client->tracking.store(0, std::memory_order_relaxed);
  client->redirect.store(-1, std::memory_order_relaxed);
  if (trackers_.erase(client->id) == 0 || !trackers_.empty()) return;
  readers_.clear();
  items_ = 0;
  directory_.Wish(kWantsChanges, 0);
}

void Tracking::Remember(const Client& client, const std::vector<std::string_view>& keys) {
  std::lock_guard lock(mutex_);
  for (std::string_view key : keys) {
    Readers& readers = readers_[key];
    if (std::ranges::find(readers, client.id) != readers.end()) continue;
    readers.push_back(client.id);
    ++items_;
  }
  ForgetSomeLocked();
}

// Any will do: the table is in no order.
void Tracking::ForgetSomeLocked() {
  const uint64_t max = keys_max_.load(std::memory_order_relaxed);
  while (max != 0 && readers_.size() > max) {
    const auto some = readers_.begin();
    TellReadersLocked(some->second, {.keys = {some->first}});
    items_ -= some->second.size();
    readers_.erase(some);
  }
}

void Tracking::OnChanged(const KeysChanged& changed) {
  if (!any_.load(std::memory_order_relaxed)) return;
  std::lock_guard lock(mutex_);
  if (changed.all) {
    for (auto& [id, tracker] : trackers_) TellLocked(tracker, changed);
    readers_.clear();
    items_ = 0;
    return;
  }
  for (const std::string& key : changed.keys) {
    const auto known = readers_.find(key);
    if (known == readers_.end()) continue;
    TellReadersLocked(known->second, {.writer = changed.writer, .keys = {key}});
    items_ -= known->second.size();
    readers_.erase(known);
  }
  for (auto& [id, tracker] : trackers_) {
    if (tracker.options.broadcast) TellBroadcastLocked(tracker, changed);
  }
}

void Tracking::TellReadersLocked(const Readers& readers, const KeysChanged& changed) {
  for (uint64_t id : readers) {
    const auto tracker = trackers_.find(id);
    if (tracker != trackers_.end() && !tracker->second.options.broadcast) {
      TellLocked(tracker->second, changed);
    }
  }
}

void Tracking::TellBroadcastLocked(Tracker& tracker, const KeysChanged& changed) {
  const auto& prefixes = tracker.options.prefixes;
  KeysChanged told{.writer = changed.writer};
  for (const std::string& key : changed.keys) {
    const bool fits = std::ranges::any_of(
        prefixes, [&key](const std::string& prefix) { return key.starts_with(prefix); });
    if (fits) told.keys.push_back(key);
  }
  if (!told.keys.empty()) TellLocked(tracker, told);
}

void Tracking::TellLocked(Tracker& tracker, const KeysChanged& changed) {
  if (tracker.options.no_loop && changed.writer != 0 && changed.writer == tracker.writer) return;
  const uint64_t redirect = tracker.options.redirect;
  if (redirect == 0) {
    return subscribers_.Post(tracker.client, std::make_shared<const CopiesNotice>(changed));
  }
  if (const auto target = targets_.find(redirect); target != targets_.end()) {
    return subscribers_.Post(target->second,
                             std::make_shared<const CopiesNotice>(changed, /*redirected=*/true));
  }
  tracker.client->tracking.store('R', std::memory_order_relaxed);
  subscribers_.Post(tracker.client,
                    std::make_shared<const CopiesNotice>(KeysChanged{}, false, redirect));
}

Tracking::Figures Tracking::figures() const {
  std::lock_guard lock(mutex_);
  std::set<std::string_view> prefixes;
  for (const auto& [id, tracker] : trackers_) {
    prefixes.insert(tracker.options.prefixes.begin(), tracker.options.prefixes.end());
  }
  return {trackers_.size(), readers_.size(), items_, prefixes.size()};
}

}  // namespace kindred
