#include "clients/tracking.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "base/bytes.h"
#include "channels/writer_tag.h"
#include "request/cluster_view.h"

namespace kindred {
namespace {

// If more keys change while a script runs, all that it has read is invalidated.
constexpr size_t kRecentChangesMax = 65536;
constexpr uint64_t kTrackingTickMs = 50;

}  // namespace

Tracking::Tracking(Clients& clients, Subscribers& subscribers, ChannelDirectory& directory)
    : clients_(clients), subscribers_(subscribers), directory_(directory) {}

bool Tracking::Tracker::Ignores(uint64_t writer_of_change) const {
  if (writer_of_change == kMinorityTag) return !reads_minority;
  return options.no_loop && ClientOfTag(writer_of_change) == ClientOfTag(writer);
}

bool Tracking::Begin(Client* client, const TrackingOptions& options, uint64_t writer) {
  std::lock_guard lock(mutex_);
  any_.store(true, std::memory_order_relaxed);
  if (options.redirect_node != kSelf) {
    sender_.AddTarget(options.redirect, options.redirect_node);
  } else if (options.redirect != 0 && !AddTargetLocked(options.redirect)) {
    return false;
  }
  if (trackers_.empty()) ForgetRecentLocked();  // No node has told of changes.
  Tracker& tracker = trackers_[client->id];
  DropPrefixesLocked(tracker);
  tracker = {client, options, writer, tracker.reads_minority};
  for (const std::string& prefix : options.prefixes)
    prefixes_[prefix.size()][prefix].insert(client->id);
  client->tracking.store(options.broadcast ? 'B' : 't', std::memory_order_relaxed);
  client->redirect.store(static_cast<int64_t>(options.redirect), std::memory_order_relaxed);
  directory_.SetInterests(kWantsChanges, kWantsChanges);
  return true;
}

void Tracking::NoteMinorityReads(const Client& client) {
  std::lock_guard lock(mutex_);
  if (!std::exchange(trackers_.at(client.id).reads_minority, true) && minority_readers_++ == 0)
    directory_.SetInterests(kWantsReplicaChanges, kWantsReplicaChanges);
}

bool Tracking::AddTargetLocked(uint64_t id) {
  any_.store(true, std::memory_order_relaxed);  // before a target is found, which may be leaving
  bool exists = false;
  clients_.With(id, [&](Client& found) REQUIRES(mutex_) {
    targets_[id] = &found;
    exists = true;
  });
  return exists;
}

void Tracking::End(Client* client) {
  std::lock_guard lock(mutex_);
  EndLocked(client);
}

void Tracking::Leave(Client* client) {
  if (!any_.load(std::memory_order_relaxed)) return;
  std::lock_guard lock(mutex_);
  targets_.erase(client->id);
  watchdog_.RemoveTarget(client->id);
  EndLocked(client);
}

void Tracking::EndLocked(Client* client) {
  client->tracking.store(0, std::memory_order_relaxed);
  client->redirect.store(-1, std::memory_order_relaxed);
  const auto ended = trackers_.extract(client->id);
  if (ended.empty()) return;
  DropPrefixesLocked(ended.mapped());
  if (ended.mapped().reads_minority && --minority_readers_ == 0)
    directory_.SetInterests(kWantsReplicaChanges, 0);
  if (!trackers_.empty()) return;
  ForgetReadsLocked();
  directory_.SetInterests(kWantsChanges, 0);
}

void Tracking::DropPrefixesLocked(const Tracker& tracker) {
  for (const std::string& prefix : tracker.options.prefixes) {
    auto& of_length = prefixes_.at(prefix.size());
    std::set<uint64_t>& ids = of_length.at(prefix);
    ids.erase(tracker.client->id);
    if (ids.empty()) of_length.erase(prefix);
    if (of_length.empty()) prefixes_.erase(prefix.size());
  }
}

void Tracking::Remember(const Client& client, const std::vector<std::string_view>& keys) {
  std::lock_guard lock(mutex_);
  for (std::string_view key : keys) RememberLocked(client.id, key);
  ForgetSomeLocked();
}

void Tracking::RememberSince(const Client& client, const std::vector<std::string>& keys,
                             uint64_t since) {
  std::lock_guard lock(mutex_);
  const auto found = trackers_.find(client.id);
  if (keys.empty() || found == trackers_.end() || found->second.options.broadcast) return;
  Tracker& tracker = found->second;
  const bool knows_all = changes_ - since <= recent_.size();
  absl::flat_hash_set<uint64_t> changed;
  for (uint64_t back = changes_ - since; knows_all && back > 0; --back) {
    const RecentChange& change = recent_[recent_.size() - back];
    if (!tracker.Ignores(change.writer)) changed.insert(change.key_hash);
  }
  for (const std::string& key : keys) {
    if (knows_all && !changed.contains(NameHash()(key))) {
      RememberLocked(client.id, key);
    } else {
      TellLocked(tracker, {.keys = {key}});
    }
  }
  ForgetSomeLocked();
}

uint64_t Tracking::changes() const {
  std::lock_guard lock(mutex_);
  return changes_;
}

void Tracking::InvalidateAll(const Client& client) {
  std::lock_guard lock(mutex_);
  const auto found = trackers_.find(client.id);
  if (found != trackers_.end()) TellLocked(found->second, {.all = true});
}

void Tracking::RememberLocked(uint64_t client, std::string_view key) {
  auto known = keys_by_name_.find(key);
  if (known == keys_by_name_.end()) {
    const auto added = keys_.insert(keys_.end(), {std::string(key)});
    known = keys_by_name_.emplace(added->name, added).first;
  }
  auto& readers = known->second->readers;
  auto* const place = std::ranges::lower_bound(readers, client);
  if (place != readers.end() && *place == client) return;
  readers.insert(place, client);
  ++items_;
}

void Tracking::ForgetReadsLocked() {
  keys_by_name_.clear();
  keys_.clear();
  items_ = 0;
}

// Counts as a change of an unknown key.
void Tracking::ForgetRecentLocked() {
  recent_.clear();
  ++changes_;
}

void Tracking::SetKeysMax(uint64_t keys) {
  std::lock_guard lock(mutex_);
  keys_max_ = keys;
  ForgetSomeLocked();
}

void Tracking::ForgetSomeLocked() {
  while (keys_max_ != 0 && keys_.size() > keys_max_) TellReadersLocked(keys_.begin(), 0);
}

void Tracking::OnChanged(const KeysChanged& changed) {
  if (!any_.load(std::memory_order_relaxed)) return;
  std::lock_guard lock(mutex_);
  if (changed.all) {
    for (auto& [id, tracker] : trackers_) TellLocked(tracker, changed);
    ForgetReadsLocked();
    joined_ = {};  // A node that has restarted uses its tags again.
    return ForgetRecentLocked();
  }
  for (const std::string& key : changed.keys) {
    if (recent_.size() == kRecentChangesMax) recent_.pop_front();
    recent_.push_back({NameHash()(key), changed.writer});
    ++changes_;
    const auto known = keys_by_name_.find(key);
    if (known != keys_by_name_.end()) TellReadersLocked(known->second, changed.writer);
  }
  if (!prefixes_.empty()) BroadcastLocked(joined_.Add(changed));
}

void Tracking::OnSecond() {
  std::lock_guard lock(mutex_);
  for (const KeysChanged& late : joined_.OnSecond()) BroadcastLocked(late);
}

// A client that is not told of its own write stays a reader: it may have read the key again before
// the news of that write has come.
void Tracking::TellReadersLocked(ReadKeys::iterator key, uint64_t writer) {
  const KeysChanged changed{.keys = {key->name}};
  auto& readers = key->readers;
  items_ -= readers.size();
  for (uint64_t id : std::exchange(readers, {})) {
    const auto tracker = trackers_.find(id);
    if (tracker == trackers_.end() || tracker->second.options.broadcast) continue;
    tracker->second.Ignores(writer) ? readers.push_back(id) : TellLocked(tracker->second, changed);
  }
  items_ += readers.size();
  if (!readers.empty()) return;
  keys_by_name_.erase(key->name);
  keys_.erase(key);
}

// As in Redis, each prefix has a message of its own.
void Tracking::BroadcastLocked(const KeysChanged& sorted) {
  std::map<std::string_view, KeysChanged> by_prefix;
  for (const std::string& key : sorted.keys) {
    for (const auto& [length, of_length] : prefixes_) {
      if (length > key.size()) break;
      const std::string_view prefix(key.data(), length);
      if (of_length.contains(prefix)) by_prefix[prefix].keys.push_back(key);
    }
  }
  for (const auto& [prefix, changed] : by_prefix) {
    for (const uint64_t id : prefixes_.at(prefix.size()).at(prefix)) {
      Tracker& tracker = trackers_.at(id);
      if (!tracker.Ignores(sorted.writer)) TellLocked(tracker, changed);
    }
  }
}

void Tracking::TellLocked(Tracker& tracker, const KeysChanged& changed) {
  const uint64_t redirect = tracker.options.redirect;
  if (redirect == 0) {
    return subscribers_.Post(tracker.client, std::make_shared<const CopiesNotice>(changed));
  }
  if (TellTargetLocked(redirect, changed)) return;
  if (!sender_.Post(redirect, changed)) return TellBrokenLocked(tracker);
  may_have_batches_.store(true, std::memory_order_relaxed);
}

bool Tracking::TellTargetLocked(uint64_t id, const KeysChanged& changed) {
  const auto target = targets_.find(id);
  if (target == targets_.end()) return false;
  subscribers_.Post(target->second,
                    std::make_shared<const CopiesNotice>(changed, /*redirected=*/true));
  return true;
}

void Tracking::TellBrokenLocked(Tracker& tracker) {
  tracker.client->tracking.store('R', std::memory_order_relaxed);
  subscribers_.Post(tracker.client, std::make_shared<const CopiesNotice>(KeysChanged{}, false,
                                                                         tracker.options.redirect));
}

std::vector<std::pair<Peer, std::string>> Tracking::TakeBatches(uint64_t now_ms) {
  std::lock_guard lock(mutex_);
  may_have_batches_.store(false, std::memory_order_relaxed);
  return sender_.TakeBatches(now_ms);
}

// A target that is cut off may still be connected, and RESP2 has no message for a broken redirect.
// So its tracking clients are disconnected, as they would be if a single server had failed.
void Tracking::OnBatchAnswered(Peer peer, std::optional<std::string_view> answer,
                               const ClusterView& view) {
  std::lock_guard lock(mutex_);
  const std::vector<uint64_t> lost = sender_.OnAnswer(peer, answer, view.IsMember(peer));
  may_have_batches_.store(true, std::memory_order_relaxed);
  if (lost.empty()) return;
  for (auto& [id, tracker] : trackers_) {
    if (!std::ranges::binary_search(lost, tracker.options.redirect)) continue;
    TellBrokenLocked(tracker);
    if (answer.has_value()) continue;
    tracker.client->closes_after_messages = true;
    if (tracker.client->wake) tracker.client->wake();
  }
}

bool Tracking::AcceptRedirect(Peer from, uint64_t target, uint64_t now_ms) {
  std::lock_guard lock(mutex_);
  if (!AddTargetLocked(target)) return false;
  watchdog_.OnHeard(from, target, now_ms);
  return true;
}

std::optional<std::string> Tracking::OnBatch(Peer from, std::string_view batch, uint64_t now_ms) {
  const std::optional<NoticesByTarget> notices = DecodeRedirectBatch(batch);
  if (!notices.has_value()) return std::nullopt;
  std::string gone;
  std::lock_guard lock(mutex_);
  for (const auto& [target, its_notices] : *notices) {
    if (!targets_.contains(target)) {
      ByteWriter(&gone).Varint(target);
      continue;
    }
    watchdog_.OnHeard(from, target, now_ms);
    for (const KeysChanged& notice : its_notices) TellTargetLocked(target, notice);
  }
  return gone;
}

void Tracking::OnTick(const ClusterView& view, uint64_t request_timeout_ms, uint64_t now_ms) {
  if (!any_.load(std::memory_order_relaxed) || now_ms < next_tick_ms_) return;
  next_tick_ms_ = now_ms + kTrackingTickMs;
  std::lock_guard lock(mutex_);
  for (const KeysChanged& joined : joined_.OnTick()) BroadcastLocked(joined);
  const auto link_up = [&view](Peer peer) { return view.link_up(peer); };
  sender_.CheckLinks(link_up);
  if (!sender_.empty()) may_have_batches_.store(true, std::memory_order_relaxed);
  for (const uint64_t target : watchdog_.TakeStale(link_up, request_timeout_ms, now_ms))
    TellTargetLocked(target, {.all = true});
}

Tracking::Figures Tracking::figures() const {
  std::lock_guard lock(mutex_);
  size_t prefixes = 0;
  for (const auto& [length, of_length] : prefixes_) prefixes += of_length.size();
  return {trackers_.size(), keys_.size(), items_, prefixes};
}

}  // namespace kindred
