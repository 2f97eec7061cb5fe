#include "clients/waiters.h"

#include <algorithm>
#include <utility>

#include "value/key_event.h"

namespace kindred {
namespace {

// So long after the last waiter the other nodes go on telling of pushes: a worker comes back.
constexpr uint32_t kInterestSeconds = 10;
constexpr uint32_t kLossesMax = 3;
constexpr uint32_t kTurnSeconds = 2;
constexpr uint32_t kMissingSeconds = 3;
constexpr uint64_t kIdlePollsPerSecond = 100;  // of all waiters together

void WakeWaiter(Client& client) {
  if (!client.is_woken.exchange(true) && client.wake != nullptr) client.wake();
}

void EndHold(Client& client) {
  client.is_held = false;
  if (client.wake != nullptr) client.wake();
}

}  // namespace

Waiters::Waiters(ChannelDirectory& directory) : directory_(directory) {}

void Waiters::Add(Client* client, std::vector<std::string> keys, uint8_t db, std::string line) {
  std::ranges::sort(keys);
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  std::lock_guard lock(mutex_);
  if (std::exchange(interest_seconds_left_, kInterestSeconds) == 0) {
    directory_.SetInterests(kWantsPushes, kWantsPushes);
    missing_seconds_left_ = kMissingSeconds;
  }
  const uint64_t number = ++last_number_;
  for (const std::string& key : keys) {
    Line& joined = lines_[key][line];
    joined.db = db;
    joined.clients[number] = client;
  }
  waiters_[client] = {number, std::move(keys), std::move(line)};
  any_ = true;
}

void Waiters::Remove(Client* client, const std::optional<Key>& filled) {
  std::lock_guard lock(mutex_);
  const auto removed = waiters_.extract(client);
  if (removed.empty()) return;
  const Waiter& waiter = removed.mapped();
  for (const std::string& key : waiter.keys) {
    auto& lines = lines_.at(key);
    Line& line = lines.at(waiter.line);
    const bool was_first = &line.first() == client;
    line.clients.erase(waiter.number);
    if (!line.clients.empty() && was_first) WakeWaiter(line.first());
    if (line.clients.empty()) lines.erase(waiter.line);
    if (lines.empty()) lines_.erase(key);
  }
  any_ = !waiters_.empty();
  if (filled.has_value()) PassHoldsLocked(waiter, *filled);
  for (const std::string& key : waiter.keys) ReleaseServedLocked(key);
  if (waiter.losses < kLossesMax || --starving_ > 0) return;
  if (std::exchange(turn_seconds_left_, 0) != 0) directory_.SetInterests(kWantsTurn, 0);
}

Waiters::Try Waiters::NextTry(Client* client) const {
  std::lock_guard lock(mutex_);
  const Waiter& waiter = waiters_.at(client);
  Try next{{}, writes_};
  for (const std::string& key : waiter.keys) {
    if (&lines_.at(key).at(waiter.line).first() == client) next.keys.push_back(key);
  }
  return next;
}

void Waiters::OnFoundNothing(Client* client, const Try& tried) {
  std::lock_guard lock(mutex_);
  const Waiter& waiter = waiters_.at(client);
  for (const std::string& key : tried.keys) {
    lines_.at(key).at(waiter.line).empty_at = tried.writes;
    ReleaseServedLocked(key);
  }
}

void Waiters::Hold(Client* client, const std::vector<Key>& keys, uint64_t last_waiter) {
  std::lock_guard lock(mutex_);
  for (const Key& key : keys) HoldLocked(client, key, last_waiter);
}

void Waiters::Release(Client* client) {
  std::lock_guard lock(mutex_);
  ReleaseLocked(client);
}

std::vector<Waiters::Key> Waiters::Awaited(std::vector<Key> keys, uint64_t last_waiter) const {
  std::lock_guard lock(mutex_);
  std::erase_if(keys, [&](const Key& key) REQUIRES(mutex_) {
    return !IsAwaitedLocked(key.name, {key.db, writes_ + 1, last_waiter});
  });
  return keys;
}

std::vector<Waiters::Key> Waiters::AllKeys() const {
  std::lock_guard lock(mutex_);
  std::vector<Key> keys;
  keys.reserve(lines_.size());
  for (const auto& [key, lines] : lines_) keys.push_back({key});
  return keys;
}

// A client whose first try is in flight is not blocked yet. So a backlog holds no producer.
bool Waiters::IsAwaitedLocked(const std::string& key, const Write& write) const {
  const auto found = lines_.find(key);
  if (found == lines_.end()) return false;
  const auto is_blocked = [](const auto& each) { return each.second->awaits_element.load(); };
  return std::ranges::any_of(found->second, [&](const auto& named) {
    const Line& line = named.second;
    return (write.db == kAnyDb || write.db == line.db) && line.empty_at < write.number &&
           std::any_of(line.clients.begin(), line.clients.upper_bound(write.last_waiter),
                       is_blocked);
  });
}

void Waiters::HoldLocked(Client* client, const Key& key, uint64_t last_waiter) {
  Write write{key.db, writes_ + 1, last_waiter};
  if (!IsAwaitedLocked(key.name, write)) return;
  ++writes_;
  // A transaction may write one key many times, also in several databases.
  Write& kept = holds_[key.name].try_emplace(client, write).first->second;
  if (kept.db != write.db) write.db = kAnyDb;
  kept = write;
  held_[client].keys.insert(key.name);
  client->is_held = true;
  WakeLocked(key.name);
}

void Waiters::PassHoldsLocked(const Waiter& from, const Key& to) {
  const auto found = holds_.find(from.keys.front());
  if (found == holds_.end()) return;
  const auto& writes = found->second;  // unlike `found`, it survives new keys
  for (const auto& [client, write] : writes) {
    if (from.number <= write.last_waiter) HoldLocked(client, to, write.last_waiter);
  }
}

void Waiters::ReleaseServedLocked(const std::string& key) {
  const auto found = holds_.find(key);
  if (found == holds_.end()) return;
  std::erase_if(found->second, [&](const auto& hold) REQUIRES(mutex_) {
    const auto& [client, write] = hold;
    if (IsAwaitedLocked(key, write)) return false;
    std::set<std::string>& keys = held_.at(client).keys;
    keys.erase(key);
    if (keys.empty()) {
      held_.erase(client);
      EndHold(*client);
    }
    return true;
  });
  if (found->second.empty()) holds_.erase(found);
}

void Waiters::ReleaseLocked(Client* client) {
  const auto held = held_.extract(client);
  if (held.empty()) return;
  for (const std::string& key : held.mapped().keys) {
    auto& writes = holds_.at(key);
    writes.erase(client);
    if (writes.empty()) holds_.erase(key);
  }
}

void Waiters::WakeLocked(const std::string& key) {
  const auto found = lines_.find(key);
  if (found == lines_.end()) return;
  for (const auto& [name, line] : found->second) WakeWaiter(line.first());
}

void Waiters::OnLost(Client* client) {
  std::lock_guard lock(mutex_);
  uint32_t& losses = waiters_.at(client).losses;
  if (losses < kLossesMax && ++losses == kLossesMax) ++starving_;
  if (losses < kLossesMax) return;
  if (std::exchange(turn_seconds_left_, kTurnSeconds) == 0)
    directory_.SetInterests(kWantsTurn, kWantsTurn);
}

bool Waiters::OthersWantTurn() const {
  if ((directory_.wanted_events() & kWantsTurn) == 0) return false;
  std::lock_guard lock(mutex_);
  return turn_seconds_left_ == 0;  // a node that wants one itself does not hold back
}

bool Waiters::may_miss_changes() const {
  std::lock_guard lock(mutex_);
  return missing_seconds_left_ > 0;
}

uint64_t Waiters::IdlePollMs() const {
  std::lock_guard lock(mutex_);
  return std::max<uint64_t>(kPollMs, waiters_.size() * 1000 / kIdlePollsPerSecond);
}

// A link that stays broken is reported many times a second. Waiters that poll need no more wakes.
void Waiters::OnChanged(const KeysChanged& changed) {
  std::lock_guard lock(mutex_);
  for (const std::string& key : changed.keys) WakeLocked(key);
  if (!changed.all || std::exchange(missing_seconds_left_, kMissingSeconds) > 0) return;
  for (const auto& [key, lines] : lines_) WakeLocked(key);
}

void Waiters::OnSecond() {
  std::lock_guard lock(mutex_);
  std::vector<Client*> overdue;
  for (auto& [client, held] : held_) {
    if (++held.seconds >= kHeldSecondsMax) overdue.push_back(client);
  }
  for (Client* client : overdue) {
    ReleaseLocked(client);
    EndHold(*client);
  }
  if (missing_seconds_left_ > 0) --missing_seconds_left_;
  if (turn_seconds_left_ > 0 && --turn_seconds_left_ == 0) directory_.SetInterests(kWantsTurn, 0);
  if (!waiters_.empty() || interest_seconds_left_ == 0) return;
  if (--interest_seconds_left_ == 0) directory_.SetInterests(kWantsPushes, 0);
}

}  // namespace kindred
