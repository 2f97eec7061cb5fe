#include "maintenance/evictor.h"

#include <algorithm>
#include <mutex>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "command/run_command.h"
#include "loop/key_prefetcher.h"
#include "request/internal_commands.h"
#include "request/locate.h"
#include "store/keys.h"

namespace kindred {
namespace {

constexpr size_t kPerMs = 100;  // keys that are evicted,
constexpr size_t kPerTickMin = 500;
constexpr size_t kPerTickMax = 2000;
constexpr size_t kGoingMax = 1000;  // on their way
constexpr size_t kAskedMore = 20;   // keys than are to go
constexpr uint64_t kUseAnswerMs = 100;
constexpr uint64_t kInVainMaxMs = 250;  // well below kStuckMs
constexpr uint64_t kUsesMs = 100;       // the clock of uses is as fine as that
constexpr uint64_t kAskedMs = 600'000;  // so long others' interest lasts
constexpr uint64_t kFirstLookMs = 100;  // a limit is new, and the data not counted yet
constexpr uint64_t kStuckMs = 1000;     // without any key that goes,
constexpr uint64_t kSlowMs = 10'000;    // or so long if no fault explains that
constexpr uint64_t kQuietMs = 1000;     // then the disk may tidy up
constexpr uint64_t kWorthFreeing = 1 << 20;
constexpr uint64_t kScarceBytes = 64 << 10;  // and a twentieth of the limit, above it

// Returns whether the data has shrunk. That is progress even if this node has evicted nothing:
// replicas with empty caches choose the same keys, and another may be the first each time.
bool UpdateKeptBytes(const Evictor::Deps& deps) {
  const uint64_t before = deps.eviction.kept_bytes();
  deps.eviction.set_kept_bytes(deps.stripes.KeptBytes());
  return deps.eviction.kept_bytes() < before;
}

bool AreMostWritable(const ClusterView& view) {
  const auto writable = std::ranges::count_if(
      view.members(), [&](Peer peer) { return view.alive(peer) && !view.refuses_writes(peer); });
  return 2 * static_cast<size_t>(writable) > view.members().size();
}

}  // namespace

Evictor::Evictor(const Deps& deps)
    : deps_(deps),
      counter_({deps.store, deps.stripes, deps.flushes, deps.pacer, deps.waits}),
      victims_({deps.store, deps.stripes, deps.flushes, deps.waits},
               [this](const Turn& turn) { OnVictimsFound(turn); }) {}

void Evictor::OnTick(const Turn& turn) {
  if (turn.loop != 0) return;
  may_evict_ = std::clamp<size_t>(kPerMs * (turn.now_ms - now_ms_), kPerTickMin, kPerTickMax);
  now_ms_ = turn.now_ms;
  Eviction& eviction = deps_.eviction;
  Heed(eviction.settings(), turn);
  NoteSyncState(turn);
  CountUses(turn);
  counter_.OnTick(settings_.bytes_max != 0, turn);
  if (UpdateKeptBytes(deps_)) room_ms_ = turn.now_ms;
  if (settings_.bytes_max == 0) return;
  if (Excess() == 0 || TakesAll(turn)) {
    room_ms_ = turn.now_ms;
    victims_.LookAgain();
  }
  if (gone_bytes_ >= kWorthFreeing && turn.now_ms >= gone_ms_ + kQuietMs) {
    deps_.store.FreeDeleted();
    gone_bytes_ = 0;
  }
  const uint64_t ask_until_ms = asked_ms_ + kUseAnswerMs + turn.view->longest_round_trip_ms();
  if (!asked_.empty() && turn.now_ms >= ask_until_ms) {
    Spare(turn);
    Evict(turn);
  }
  while (Go(turn)) {
  }
  const bool refuses = settings_.by == By::kNothing && !TakesAll(turn);
  eviction.set_recount(!counter_.is_counted() ? Eviction::Recount::kNot
                       : refuses              ? Eviction::Recount::kAlways
                                              : Eviction::Recount::kWhenFull);
  eviction.set_room(FindRoom(turn));
}

void Evictor::Heed(const EvictionSettings& settings, const Turn& turn) {
  if (settings == settings_) return;
  settings_ = settings;
  heeded_ms_ = room_ms_ = turn.now_ms;
  count_uses_ms_ = 0;
  asked_.clear();
  victims_.Set(settings);
  if (settings.bytes_max != 0) return;
  // The last tick under the old limit may have set these after the limit was removed.
  deps_.eviction.set_recount(Eviction::Recount::kNot);
  deps_.eviction.set_room(Eviction::Room::kSome);
}

void Evictor::NoteSyncState(const Turn& turn) {
  Eviction& eviction = deps_.eviction;
  if (turn.view->sync_state(kSelf).is_repairing &&
      !Sabotaged(deps_.settings.rules.distrust_totals)) {
    if (stale_since_ms_ == 0) stale_since_ms_ = turn.now_ms;
    asked_.clear();
  } else if (!eviction.active_expiry() || eviction.swept_ms() >= stale_since_ms_) {
    stale_since_ms_ = 0;
  } else {
    eviction.WantSweep();
  }
}

// The limit is left to the other replicas, if they can be reached.
bool Evictor::TakesAll(const Turn& turn) const {
  return turn.view->IsFilling(kSelf) ||
         (stale_since_ms_ != 0 && !turn.view->sync_state(kSelf).is_isolated);
}

// --- how keys are used

void Evictor::CountUses(const Turn& turn) {
  if (turn.now_ms < count_uses_ms_) return;
  count_uses_ms_ = turn.now_ms + kUsesMs;
  if (const By by = deps_.eviction.TakeAsked(); by != By::kNothing) {
    asked_by_ = by;
    asked_until_ms_ = turn.now_ms + kAskedMs;
  }
  KeyUses::By by = CountedBy(settings_.by);
  if (by == KeyUses::By::kNothing && settings_.bytes_max != 0) by = KeyUses::By::kTime;
  if (by == KeyUses::By::kNothing && turn.now_ms < asked_until_ms_) by = CountedBy(asked_by_);
  if (by == KeyUses::By::kNothing && counted_by_ == by) return;
  counted_by_ = by;
  const KeyUses::Rules rules{by, settings_.lfu_log_factor, settings_.lfu_decay_minutes};
  for (uint32_t index = 0; index < deps_.stripes.size(); ++index) {
    Stripe& stripe = deps_.stripes[index];
    std::lock_guard lock(stripe.mutex());
    stripe.uses().Set(rules, turn.now_ms);
  }
}

void Evictor::OnUseAsk(LinkId link, const UseAsk& ask, const Turn& turn) {
  const By by = ask.by_frequency ? By::kFrequency : By::kTime;
  deps_.eviction.NoteAsked(by);
  UseTell tell{ask.id, {}};
  for (size_t i = 0; i < ask.keys.size(); ++i) {
    PrefetchFrom(i, ask.keys, std::identity(), deps_.stripes, *turn.view);
    tell.worth.push_back(victims_.WorthOf(ask.keys[i], by, turn));
  }
  turn.out->answers.push_back({link, 0, std::move(tell)});
}

// --- how much there is

uint64_t Evictor::Excess() const {
  const uint64_t kept = deps_.eviction.kept_bytes() + Eviction::kLeastRecordBytes;
  return kept - std::min(kept, settings_.bytes_max);
}

// Others with the same limit see the same.
uint64_t Evictor::Wanted(const Turn& turn) const {
  const uint64_t excess = Excess();
  const uint64_t share = excess / turn.view->replicas() + (excess == 0 ? 0 : 1);
  return share - std::min(share, going_bytes_);
}

Eviction::Room Evictor::FindRoom(const Turn& turn) const {
  using Room = Eviction::Room;
  const uint64_t excess = Excess();
  const bool is_new = !counter_.is_counted() && turn.now_ms < heeded_ms_ + kFirstLookMs;
  if (is_new) return Room::kScarce;
  if (excess == 0 || TakesAll(turn)) return Room::kSome;
  if (settings_.by == By::kNothing || victims_.finds_nothing()) return Room::kNone;
  if (excess <= settings_.bytes_max / 20 + kScarceBytes) return Room::kSome;
  const uint64_t wait_ms = deps_.disk.failed() || !AreMostWritable(*turn.view) ? kStuckMs : kSlowMs;
  const bool is_stuck = turn.now_ms >= std::max(room_ms_, gone_ms_) + wait_ms;
  return is_stuck ? Room::kNone : Room::kScarce;
}

// --- what goes

void Evictor::OnVictimsFound(const Turn& turn) {
  // There is no key, and yet there are bytes: then these were counted wrongly.
  if (victims_.finds_nothing() && !settings_.only_volatile) counter_.CountAnew();
  while (Go(turn)) {
  }
}

// True: some went at once, and more may.
bool Evictor::Go(const Turn& turn) {
  const bool may = settings_.by != By::kNothing && may_evict_ > 0 && asked_.empty() &&
                   going_.size() < kGoingMax && !deps_.disk.failed() &&
                   !turn.view->IsFilling(kSelf) && stale_since_ms_ == 0;
  const uint64_t wanted = may ? Wanted(turn) : 0;
  if (wanted == 0) return false;
  to_go_ = std::min(wanted / victims_.mean_bytes() + 1, may_evict_);
  if (!victims_.Find(to_go_, turn)) return false;
  const bool asks = victims_.GoesByUse() && turn.view->replicas() > 1;
  chosen_ = victims_.Take(asks ? 2 * to_go_ + kAskedMore : to_go_, turn);
  std::erase_if(chosen_, [this](const auto& key) { return going_.contains(key.record_key); });
  if (asks && Ask(turn)) return false;
  return Evict(turn);
}

// As they may know better. False: there is nobody.
bool Evictor::Ask(const Turn& turn) {
  for (uint32_t i = 0; i < chosen_.size(); ++i) {
    for (Peer peer : turn.view->ReplicasOf(turn.view->VnodeOfRecordKey(chosen_[i].record_key))) {
      if (peer != kSelf && turn.view->alive(peer)) asked_[peer].push_back(i);
    }
  }
  spared_above_ = 0;
  for (const Victims::Key& key : chosen_) spared_above_ = std::max(spared_above_, key.worth);
  asked_ms_ = turn.now_ms;
  ++last_ask_;
  for (const auto& [peer, indexes] : asked_) {
    UseAsk ask{last_ask_, settings_.by == By::kFrequency, {}};
    for (uint32_t i : indexes) ask.keys.push_back(chosen_[i].record_key);
    turn.out->sends.push_back({peer, turn.loop, std::move(ask)});
  }
  return !asked_.empty();
}

void Evictor::OnUseTell(Peer from, const UseTell& tell, const Turn& turn) {
  const auto found = asked_.find(from);
  if (tell.id != last_ask_ || found == asked_.end()) return;
  if (tell.worth.size() != found->second.size()) return;
  for (size_t i = 0; i < tell.worth.size(); ++i) {
    uint32_t& worth = chosen_[found->second[i]].worth;
    worth = std::max(worth, tell.worth[i]);
  }
  asked_.erase(found);
  if (!asked_.empty()) return;
  Spare(turn);
  Evict(turn);
  Go(turn);
}

// What others use more than this node any of those that it has chosen. Keys that are read only
// elsewhere look oldest here, so that may be all of them. If it stays so a few go anyway, so that
// there is an end to it.
void Evictor::Spare(const Turn& turn) {
  std::ranges::stable_sort(chosen_, {}, &Victims::Key::worth);
  const size_t few = chosen_.size() / 16 + 1;
  const bool is_in_vain = chosen_[few - 1].worth > spared_above_;
  in_vain_ms_ = is_in_vain ? in_vain_ms_ + (turn.now_ms - asked_ms_) + 1 : 0;
  const size_t go_anyway = in_vain_ms_ > kInVainMaxMs ? few : 0;
  while (chosen_.size() > go_anyway && chosen_.back().worth > spared_above_) {
    victims_.Heed(chosen_.back().record_key, chosen_.back().worth, turn);
    chosen_.pop_back();
  }
}

// False: there was none.
bool Evictor::Evict(const Turn& turn) {
  asked_.clear();
  std::ranges::stable_sort(chosen_, {}, &Victims::Key::worth);
  const size_t count = std::min(to_go_, chosen_.size());
  may_evict_ -= std::min(may_evict_, count);
  for (size_t i = 0; i < count; ++i) {
    const Victims::Key& key = chosen_[i];
    going_.emplace(key.record_key, key.bytes);
    going_bytes_ += key.bytes;
    EvictKey(key.record_key, turn);
  }
  if (UpdateKeptBytes(deps_)) room_ms_ = turn.now_ms;
  return count > 0;
}

void Evictor::EvictKey(const std::string& record_key, const Turn& turn) {
  const auto fields = SplitRecordKey(record_key);
  CHECK(fields.has_value());
  const std::string_view args[] = {EvictRow().name, fields->key,
                                   settings_.only_volatile ? "volatile" : "any"};
  const Consistency consistency;
  const Request request{.row = &EvictRow(),
                        .args = args,
                        .db = fields->db,
                        .consistency = &consistency,
                        .deadline_ms = turn.DeadlineMs(deps_.settings.request_timeout_ms)};
  std::string reply;
  Submitted at_once;
  if (deps_.own_copy.Answer(request, KeysOf(*request.row, args), &reply, &at_once, turn)) {
    return OnEvicted(record_key, reply.starts_with(":1"));
  }
  const auto hear = [this, record_key](JobResult&& result, const Turn&) {
    OnEvicted(record_key, result.outcome == Outcome::kDone && result.reply.starts_with(":1"));
  };
  deps_.frames.Send(request, hear, turn);
}

void Evictor::OnEvicted(const std::string& record_key, bool is_gone) {
  const auto found = going_.find(record_key);
  if (found == going_.end()) return;
  going_bytes_ -= found->second;
  if (is_gone) {
    gone_bytes_ += found->second;
    gone_ms_ = now_ms_;
    deps_.eviction.NoteEvicted();
  }
  going_.erase(found);
}

}  // namespace kindred
