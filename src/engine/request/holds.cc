#include "request/holds.h"

#include <algorithm>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "message/message_codec.h"

namespace kindred {
namespace {

constexpr std::string_view kHoldsKey = "holds";
constexpr size_t kHoldsMax = 65'536;

uint16_t DbsOfHold(const HoldAsk& ask) {
  return ask.scope == HoldScope::kFlush ? ask.dbs : kAllDbs;
}

void SetPresent(const std::vector<uint64_t>& numbers, const ClusterView& view, Holds::Hold* hold) {
  hold->ask.present = numbers;
  hold->present.clear();
  for (const uint64_t number : numbers) {
    if (const auto peer = view.PeerNumbered(number)) hold->present.push_back(*peer);
  }
  hold->has_absent = !numbers.empty() && hold->present.size() < view.members().size();
}

}  // namespace

Holds::Holds(Store& store, const Rules& rules, const ClusterView& view)
    : store_(store), rules_(rules) {
  std::string bytes;
  if (store.Load(Column::kMeta, kHoldsKey, &bytes) != Found::kFound) return;
  std::lock_guard lock(mutex_);
  Message message;
  for (ByteReader in(bytes); !in.AtEnd() && DecodeMessage(in, &message) && message.Is<HoldAsk>();) {
    const HoldAsk& ask = message.Get<HoldAsk>();
    SetPresent(ask.present, view, &(holds_[ask.name] = {ask}));
  }
  UpdateLocked();
}

uint64_t Holds::StoreLocked() {
  std::string bytes;
  for (const auto& [name, hold] : holds_) {
    if (hold.IsBarrier() && !Sabotaged(rules_.store_holds)) EncodeMessage(hold.ask, &bytes);
  }
  Batch batch;
  bytes.empty() ? batch.Delete(Column::kMeta, std::string(kHoldsKey))
                : batch.Put(Column::kMeta, std::string(kHoldsKey), std::move(bytes));
  return store_.Commit(std::move(batch));
}

// `changes_` comes last, so that a loop that sees it also sees the rest.
void Holds::UpdateLocked() {
  uint16_t flushed = 0;
  for (const auto& [name, hold] : holds_)
    flushed |= hold.ask.scope == HoldScope::kFlush ? hold.ask.dbs : 0;
  flushed_dbs_ = flushed;
  clocked_dbs_ &= flushed;
  if (holds_.empty()) doubted_dbs_ = 0;
  is_empty_ = holds_.empty();
  ++changes_;
}

std::optional<Holds::Hold> Holds::Set(const HoldAsk& ask, uint64_t now_ms, uint64_t until_ms,
                                      const ClusterView& view, const PauseOrigin& origin) {
  std::lock_guard lock(mutex_);
  const bool is_new = !holds_.contains(ask.name);
  if (is_new && (holds_.size() >= kHoldsMax || (IsPause(ask.scope) && ask.time <= unpaused_)))
    return {};
  Hold& hold = holds_.try_emplace(ask.name, Hold{ask, origin, now_ms, until_ms}).first->second;
  if (IsPause(hold.ask.scope) && is_new) {
    (origin.connection != 0 ? pause_ : relayed_pause_)
        .Begin(ask.scope == HoldScope::kPauseAll ? Pause::What::kAll : Pause::What::kWrites,
               until_ms, now_ms);
  }
  if (!IsPause(hold.ask.scope)) hold.until_ms = std::max(hold.until_ms, until_ms);
  if (is_new || ask.present.size() < hold.ask.present.size()) {
    // A member that is left out now may have written since.
    hold.clock = 0;
    hold.drained_loops.clear();
    SetPresent(ask.present, view, &hold);
    if (hold.IsBarrier()) hold.stored = StoreLocked();
    UpdateLocked();
  }
  return hold;
}

// The clock runs on during a hold. A later reading could be above an earlier flush's watermark.
void Holds::NoteClock(uint64_t name, uint64_t clock) {
  std::lock_guard lock(mutex_);
  const auto found = holds_.find(name);
  if (found == holds_.end()) return;
  found->second.clock = clock;
  for (uint8_t db = 0; db < kDatabases; ++db) {
    if ((BitOfDb(db) & found->second.ask.dbs & flushed_dbs_ & ~clocked_dbs_) == 0) continue;
    latest_.at(db) = std::max(latest_.at(db), clock);
    clocked_dbs_ |= BitOfDb(db);
  }
}

void Holds::End(uint64_t name) {
  std::lock_guard lock(mutex_);
  const auto ended = holds_.extract(name);
  if (ended.empty()) return;
  if (ended.mapped().IsBarrier()) StoreLocked();
  UpdateLocked();
}

void Holds::EndPauses(uint64_t time, bool everywhere) {
  std::lock_guard lock(mutex_);
  unpaused_ = std::max(unpaused_, time);
  if (everywhere) unpaused_everywhere_ = std::max(unpaused_everywhere_.load(), time);
  std::erase_if(holds_, [time](const auto& each) {
    return IsPause(each.second.ask.scope) && each.second.ask.time <= time;
  });
  const auto is_left = [this](bool is_relayed) REQUIRES(mutex_) {
    return std::ranges::any_of(holds_, [is_relayed](const auto& each) {
      return IsPause(each.second.ask.scope) && (each.second.origin.connection == 0) == is_relayed;
    });
  };
  const bool has_own = is_left(false), has_relayed = is_left(true);
  if (!has_own) pause_.End();
  if (!has_relayed) relayed_pause_.End();
  UpdateLocked();
}

std::vector<Holds::Hold> Holds::Lapse(uint64_t now_ms, uint64_t over_ms, uint64_t doubt_ms) {
  std::lock_guard lock(mutex_);
  const size_t ended = std::erase_if(holds_, [&](const auto& each) {
    const Hold& hold = each.second;
    return hold.until_ms <= (IsPause(hold.ask.scope) ? now_ms : over_ms) &&
           (!hold.IsBarrier() || Sabotaged(rules_.learn_outcomes));
  });
  std::vector<Hold> lapsed;
  uint16_t doubted = 0;
  for (auto& [name, hold] : holds_) {
    if (hold.until_ms <= over_ms && hold.lapsed_ms == 0) hold.lapsed_ms = over_ms;
    if (hold.lapsed_ms == 0) continue;
    lapsed.push_back(hold);
    if (over_ms >= hold.lapsed_ms + doubt_ms) doubted |= DbsOfHold(hold.ask);
  }
  if (doubted_dbs_.exchange(doubted) != doubted || ended > 0) UpdateLocked();
  return lapsed;
}

std::optional<Holds::Hold> Holds::Find(uint64_t name) const {
  std::lock_guard lock(mutex_);
  const auto found = holds_.find(name);
  return found != holds_.end() ? std::optional(found->second) : std::nullopt;
}

std::vector<Holds::Hold> Holds::All() const {
  std::lock_guard lock(mutex_);
  std::vector<Hold> all;
  all.reserve(holds_.size());
  for (const auto& [name, hold] : holds_) all.push_back(hold);
  return all;
}

bool Holds::HasPaused(uint64_t connection) const {
  std::lock_guard lock(mutex_);
  return connection != 0 && std::ranges::any_of(holds_, [connection](const auto& each) {
           return each.second.origin.connection == connection;
         });
}

uint16_t Holds::FencedDbs(Peer peer) const {
  if (empty()) return 0;
  std::lock_guard lock(mutex_);
  uint16_t dbs = 0;
  for (const auto& [name, hold] : holds_) {
    if (!hold.ask.present.empty() && std::ranges::count(hold.present, peer) == 0)
      dbs |= DbsOfHold(hold.ask);
  }
  return dbs;
}

bool Holds::Admit(Peer from, uint8_t db, uint64_t time) {
  if ((FencedDbs(from) & BitOfDb(db)) != 0 && !Sabotaged(rules_.refuse_absent)) return false;
  if ((flushed_dbs() & BitOfDb(db)) == 0) return true;
  std::lock_guard lock(mutex_);
  latest_.at(db) = std::max(latest_.at(db), time);
  return true;
}

std::optional<uint64_t> Holds::LatestOf(uint8_t db) const {
  std::lock_guard lock(mutex_);
  return (clocked_dbs_ & BitOfDb(db)) != 0 ? std::optional(latest_.at(db)) : std::nullopt;
}

// A pause stops reads, too, until the loop has drained, as a loop counts its commands as one
// number. An absent member has not drained, so what it has forwarded to this node has to end
// instead.
bool Holds::Follow(uint32_t loop, const Running& running, uint64_t now_ms) {
  std::lock_guard lock(mutex_);
  bool stops_commands = false;
  for (auto& [name, hold] : holds_) {
    const HoldScope scope = hold.ask.scope;
    if (scope == HoldScope::kFlush || scope == HoldScope::kTopology) continue;
    const bool has_turn = !running.first_script.has_value() ||
                          (scope == HoldScope::kScript &&
                           (name <= *running.first_script || Sabotaged(rules_.lock_in_order)));
    const bool is_idle = !running.has_commands && !(hold.has_absent && running.has_jobs) &&
                         !(IsPause(scope) && running.has_other_writes);
    if (has_turn && (is_idle || Sabotaged(rules_.drain_commands))) hold.drained_loops.insert(loop);
    if (IsPause(scope) &&
        (hold.drained_loops.contains(loop) || now_ms >= hold.since_ms + kDrainMsMax)) {
      hold.holding_loops.erase(loop);
      continue;
    }
    hold.holding_loops.insert(loop);
    stops_commands = true;
  }
  return stops_commands;
}

bool Holds::Binds(uint32_t loop) const {
  std::lock_guard lock(mutex_);
  return std::ranges::any_of(
      holds_, [loop](const auto& each) { return each.second.holding_loops.contains(loop); });
}

bool Holds::IsFirstScript(uint64_t name) const {
  std::lock_guard lock(mutex_);
  return std::none_of(holds_.begin(), holds_.lower_bound(name),
                      [](const auto& each) { return each.second.ask.scope == HoldScope::kScript; });
}

}  // namespace kindred
