#include "maintenance/evictor.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/check.h"
#include "command/run_command.h"
#include "request/internal_commands.h"
#include "request/locate.h"
#include "store/keys.h"

namespace kindred {
namespace {

constexpr size_t kPerMs = 100;  // keys that are evicted,
constexpr size_t kPerTickMin = 500;
constexpr size_t kPerTickMax = 2000;
constexpr size_t kGoingMax = 1000;      // on their way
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

Evictor::Evictor(const Deps& deps, uint64_t seed)
    : deps_(deps),
      counter_({deps.store, deps.stripes, deps.flushes, deps.pacer, deps.waits}),
      victims_({deps.store, deps.stripes, deps.flushes, deps.waits, deps.uses}, seed,
               [this](const Turn& turn) { OnVictimsFound(turn); }) {}

void Evictor::OnTick(const Turn& turn) {
  if (turn.loop != 0) return;
  may_evict_ = std::clamp<size_t>(kPerMs * (turn.now_ms - now_ms_), kPerTickMin, kPerTickMax);
  now_ms_ = turn.now_ms;
  Eviction& eviction = deps_.eviction;
  Heed(eviction.settings(), turn);
  NoteSyncState(turn);
  TendUses(turn);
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
  } else if (!eviction.active_expiry() || eviction.swept_ms() >= stale_since_ms_) {
    stale_since_ms_ = 0;
  } else {
    eviction.WantSweep();
  }
}

// The limit is left to the other replicas, if they can be reached. A cache also exceeds it while an
// import replays commands: after an eviction, they would create a part of the key anew.
bool Evictor::TakesAll(const Turn& turn) const {
  return turn.view->IsFilling(kSelf) ||
         (turn.is_expiry_suspended && settings_.by != By::kNothing) ||
         (stale_since_ms_ != 0 && !turn.view->sync_state(kSelf).is_isolated);
}

// Sets the clock and the size of the table of uses. With four entries for each key, it forgets
// hardly any. LRU and LFU need about one, and only for that it may take much of the caches' memory.
void Evictor::TendUses(const Turn& turn) {
  constexpr uint64_t kSizeMs = 200;
  KeyUses& uses = deps_.eviction.uses();
  if (started_ms_ == 0) started_ms_ = turn.now_ms;
  uses.set_uptime_ms(turn.now_ms - started_ms_);
  if (turn.now_ms < size_uses_ms_ || !uses.TakeWasFull()) return;
  size_uses_ms_ = turn.now_ms + kSizeMs;
  const size_t keys = victims_.CountKeys().all * turn.view->members().size() /
                      std::max<size_t>(turn.view->replicas(), 1);
  const size_t bytes = keys * KeyUses::kEntryBytes, bytes_max = deps_.settings.key_uses_bytes_max;
  const size_t to_evict = settings_.bytes_max != 0 && settings_.GoesByUse() ? bytes : 0;
  uses.set_bytes_max(std::max(std::min(4 * bytes, bytes_max / 5), std::min(to_evict, bytes_max)));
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
  const bool may = settings_.by != By::kNothing && may_evict_ > 0 && going_.size() < kGoingMax &&
                   !deps_.disk.failed() && !turn.view->IsFilling(kSelf) && stale_since_ms_ == 0 &&
                   !turn.is_expiry_suspended && !turn.are_clients_paused;
  const uint64_t wanted = may ? Wanted(turn) : 0;
  if (wanted == 0) return false;
  const size_t count = std::min(wanted / victims_.mean_bytes() + 1, may_evict_);
  if (!victims_.Find(count, turn)) return false;
  const std::vector<Victims::Key> keys = victims_.Take(count);
  may_evict_ -= keys.size();
  for (const Victims::Key& key : keys) {
    if (!going_.emplace(key.record_key, key.bytes).second) continue;
    going_bytes_ += key.bytes;
    EvictKey(key.record_key, turn);
  }
  if (UpdateKeptBytes(deps_)) room_ms_ = turn.now_ms;
  return true;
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
  } else {
    victims_.NoteCollision();
  }
  going_.erase(found);
}

}  // namespace kindred
