#include "clients/waiters.h"

#include <algorithm>
#include <utility>

#include "value/key_event.h"

namespace kindred {
namespace {

// So long after the last waiter the other nodes go on telling of pushes: a worker comes back.
constexpr uint32_t kWishSeconds = 10;
constexpr uint32_t kLossesMax = 3;
constexpr uint32_t kTurnSeconds = 2;

void WakeWaiter(Client& client) {
  if (!client.is_woken.exchange(true) && client.wake != nullptr) client.wake();
}

}  // namespace

void Waiters::Add(Client* client, std::vector<std::string> keys, std::string line) {
  std::ranges::sort(keys);
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  std::lock_guard lock(mutex_);
  if (std::exchange(wish_seconds_left_, kWishSeconds) == 0)
    directory_.Wish(kWantsPushes, kWantsPushes);
  ++last_number_;
  for (const std::string& key : keys) lines_[key][line][last_number_] = client;
  waiters_[client] = {last_number_, std::move(keys), std::move(line)};
}

void Waiters::Remove(Client* client) {
  std::lock_guard lock(mutex_);
  const auto removed = waiters_.extract(client);
  if (removed.empty()) return;
  const Waiter& waiter = removed.mapped();
  for (const std::string& key : waiter.keys) {
    auto& lines = lines_.at(key);
    Line& line = lines.at(waiter.line);
    const bool was_first = line.begin()->second == client;
    line.erase(waiter.number);
    if (!line.empty() && was_first) WakeWaiter(*line.begin()->second);
    if (line.empty()) lines.erase(waiter.line);
    if (lines.empty()) lines_.erase(key);
  }
  const auto starves = [](const auto& each) { return each.second.losses >= kLossesMax; };
  if (waiter.losses < kLossesMax || std::ranges::any_of(waiters_, starves)) return;
  if (std::exchange(turn_seconds_left_, 0) != 0) directory_.Wish(kWantsTurn, 0);
}

std::vector<std::string> Waiters::KeysWhereFirst(Client* client) const {
  std::lock_guard lock(mutex_);
  const Waiter& waiter = waiters_.at(client);
  std::vector<std::string> keys;
  for (const std::string& key : waiter.keys) {
    if (lines_.at(key).at(waiter.line).begin()->second == client) keys.push_back(key);
  }
  return keys;
}

void Waiters::OnLost(Client* client) {
  std::lock_guard lock(mutex_);
  if (++waiters_.at(client).losses < kLossesMax) return;
  if (std::exchange(turn_seconds_left_, kTurnSeconds) == 0) directory_.Wish(kWantsTurn, kWantsTurn);
}

bool Waiters::OthersWantTurn() const {
  if ((directory_.wished() & kWantsTurn) == 0) return false;
  std::lock_guard lock(mutex_);
  return turn_seconds_left_ == 0;  // who wants one itself does not hold back
}

void Waiters::OnChanged(const KeysChanged& changed) {
  std::lock_guard lock(mutex_);
  for (const std::string& key : changed.keys) {
    const auto found = lines_.find(key);
    if (found == lines_.end()) continue;
    for (const auto& [name, line] : found->second) WakeWaiter(*line.begin()->second);
  }
}

void Waiters::OnSecond() {
  std::lock_guard lock(mutex_);
  if (turn_seconds_left_ > 0 && --turn_seconds_left_ == 0) directory_.Wish(kWantsTurn, 0);
  if (!waiters_.empty() || wish_seconds_left_ == 0) return;
  if (--wish_seconds_left_ == 0) directory_.Wish(kWantsPushes, 0);
}

}  // namespace kindred
