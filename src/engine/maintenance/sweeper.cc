#include "maintenance/sweeper.h"

#include <algorithm>
#include <mutex>
#include <utility>

#include "base/number.h"
#include "causal/collection_head.h"
#include "hashes/hash_families.h"
#include "history/write_history.h"
#include "loop/key_prefetcher.h"
#include "replica/stored_entries.h"
#include "request/internal_commands.h"
#include "request/locate.h"
#include "store/header.h"
#include "store/keys.h"

namespace kindred {
namespace {
constexpr uint64_t kIdleMs = 100;      // between two passes
constexpr uint32_t kEntriesMax = 500;  // buried in one turn, so that no client waits long for it
constexpr uint64_t kLateMs = 10'000;   // so far a pass goes back for late entries
constexpr uint64_t kSweepFromStartMs = 60'000;
constexpr uint64_t kMergesMs = 500;  // so soon a pass from the start follows if merges are due
constexpr uint64_t kDecisionsMs = 1000;
constexpr uint64_t kLeftToPrimaryMs = 1000;  // then another replica asks for the expiry
constexpr size_t kOpenCommandsMax = 1000;    // then the next page waits
constexpr size_t kTrimmingMax = 16;          // further hashes get one trim in each pass
constexpr uint64_t kExpiryBehindMs = 500;

bool IsExpiryLate(uint64_t delay_ms, const Turn& turn) {
  return delay_ms > kExpiryBehindMs + turn.view->extra_timeout_ms();
}

// 0 for an error.
uint64_t TrimmedFieldsOf(std::string_view reply) {
  if (!reply.starts_with(':')) return 0;
  return static_cast<uint64_t>(ParseInt64(reply.substr(1, reply.size() - 3)).value_or(0));
}

std::string_view RecordKeyOfExpiry(const Entry& entry) {
  const auto fields = SplitExpiryKey(entry.key);
  return fields.has_value() ? fields->record_key : std::string_view();
}

bool WantsExpiredEvents(const Sweeper::Deps& deps) {
  return (deps.channels.wanted_events() & EventBit('x')) != 0;
}

// To store a merged value takes a majority across the sites. Local writes of the key would wait for
// that, and spoil it. So it is put off until the key has been left alone for a while.
bool MayBeEditedElsewhere(const Record& record, const Turn& turn) {
  constexpr uint64_t kLeftAloneMs = 2000;
  return turn.view->longest_round_trip_ms() > 0 &&
         turn.time_ms < MsOfTime(record.versions.front().dot.time) + kLeftAloneMs;
}

}  // namespace

Sweeper::Sweeper(const Deps& deps)
    : deps_(deps), pages_(deps.waits, nullptr, [this](Page&& page, const Turn& turn) {
        OnScanned(page, turn);
      }) {}

// A node that starts or stops may not reach the subscribers. One that has just joined does not know
// yet whether anybody wants events, nor that the members' version delivers them. What it buried
// would spread to the primary, and nobody would tell of it.
bool Sweeper::Pauses(const Turn& turn) const {
  const ClusterView& view = *turn.view;
  if (turn.are_clients_paused) return true;
  if (deps_.cluster.stands_down() && deps_.events.DeliveryIn(view) != nullptr) return true;
  const auto is_stranger = [&](Peer peer) {
    return peer != kSelf && (!view.link_up(peer) || deps_.channels.LifeOf(peer) == 0);
  };
  return alone_ms_ != 0 && turn.now_ms < alone_ms_ + EventDelivery::kMeetingMs &&
         std::ranges::any_of(view.members(), is_stranger);
}

void Sweeper::OnTick(const Turn& turn) {
  if (turn.view->is_alone()) alone_ms_ = turn.now_ms;
  if (Pauses(turn)) next_ms_ = turn.now_ms + kIdleMs;
  if (scanning_) return;
  if (decisions_ms_ == 0) decisions_ms_ = turn.now_ms;
  // A single node has transactions only for slow scripts on busy keys.
  const bool has_decisions_due =
      turn.now_ms >= decisions_ms_ && (!turn.view->is_alone() || deps_.decisions.KnowsAny());
  // Under load one pass of expiry follows the other, and the decisions would never get a turn.
  const bool are_overdue = has_decisions_due && began_ms_ >= decisions_ms_ + kDecisionsMs;
  if (!are_overdue && (deps_.eviction.TakeWantsSweep() || turn.now_ms >= next_ms_))
    return BeginExpired(turn);
  if (has_decisions_due) BeginDecisions(turn);
}

void Sweeper::BeginDecisions(const Turn& turn) {
  decisions_ms_ = turn.now_ms + kDecisionsMs;
  const bool keeps = !Sabotaged(deps_.settings.rules.keep_decisions);
  const ClusterView& view = *turn.view;
  // No decision excuses a member that is a replica of everything.
  const bool may_excuse = view.members().size() > view.replicas() ||
                          Sabotaged(deps_.settings.rules.await_share_replicas);
  std::vector<Peer> members, absent;
  for (const Peer peer : view.members()) {
    if (!view.IsVacant(peer))
      (keeps && may_excuse && !view.alive(peer) ? absent : members).push_back(peer);
  }
  const uint64_t needed_ms = keeps ? deps_.decisions.PartsFromMs(members) : turn.time_ms;
  // Decisions that wait for the absent are looked at once, and again when one of those returns.
  if (absent.empty() || absent != absent_) decided_ms_ = 0;
  absent_ = std::move(absent);
  if (needed_ms <= decided_ms_) return;
  from_ = ExpiryKey(kExpiryOfDone + std::exchange(decided_ms_, needed_ms), {});
  until_ms_ = kExpiryOfDone + needed_ms - 1;
  NextPage(turn);
}

// Whether a member that is down may keep a share of it.
bool Sweeper::IsAwaited(const Record& decision, uint64_t until_ms, const Turn& turn) const {
  const ClusterView& view = *turn.view;
  const Version* const newest = Newest(decision);
  return std::ranges::any_of(view.members(), [&](Peer peer) {
    if (view.IsVacant(peer) || deps_.decisions.PartsFromMs({&peer, 1}) > until_ms) return false;
    return newest == nullptr || !Excuses(newest->payload, view.dealt_epoch(), view.NumberOf(peer));
  });
}

void Sweeper::BeginExpired(const Turn& turn) {
  CheckDoubted(turn);
  began_ms_ = turn.now_ms;
  next_ms_ = turn.now_ms + kIdleMs;
  const uint64_t left_ms = std::exchange(left_ms_, UINT64_MAX);
  const Rules& rules = deps_.settings.rules;
  const uint64_t until_ms = std::max(turn.expiry_ms(), kMergeDueMs);
  const uint64_t late_ms =
      deps_.stripes.expiry_column().BeginSweep(Sabotaged(rules.spare_late_expiries) ? 0 : until_ms);
  if (TakeHasMergesDue()) LookForMerges(turn);  // takes each stripe's lock
  if (!Sabotaged(rules.sweep_durable)) pass_sequence_ = deps_.store.last_sequence();
  if (turn.now_ms >= from_start_ms_) {
    from_start_ms_ = turn.now_ms + kSweepFromStartMs;
    from_.clear();
  } else {
    const uint64_t swept_ms = std::min(pass_ms_, until_ms);
    const uint64_t back_ms = std::max(late_ms, swept_ms - std::min(swept_ms, kLateMs));
    from_ = ExpiryKey(std::min({swept_ms, back_ms, left_ms}), {});
  }
  earlier_pass_ms_ = pass_ms_;
  until_ms_ = pass_ms_ = until_ms;
  NextPage(turn);
}

bool Sweeper::TakeHasMergesDue() {
  bool has_any = false;
  for (uint32_t i = 0; i < deps_.stripes.size(); ++i) {
    std::lock_guard lock(deps_.stripes[i].mutex());
    has_any = deps_.stripes[i].TakeHasMergesDue() || has_any;
  }
  return has_any;
}

void Sweeper::LookForMerges(const Turn& turn) {
  from_start_ms_ = std::min(from_start_ms_, turn.now_ms + kMergesMs);
}

// The entry goes with the write that this brings about.
void Sweeper::AskForTrim(const std::string& record_key, uint64_t due_ms, const Turn& turn) {
  const uint32_t vnode = turn.view->VnodeOfRecordKey(record_key);
  const ReplicaSet& replicas = turn.view->ReplicasOf(vnode);
  const bool has_majority = replicas.IsMajority(turn.view->AliveOf(replicas));
  lacks_majority_ = lacks_majority_ || !has_majority;
  if (!has_majority || turn.view->PrimaryOf(vnode) != kSelf || trimming_.contains(record_key))
    return;
  const auto hear = [this, record_key, due_ms](JobResult&& result, const Turn& then) {
    const uint64_t fields = TrimmedFieldsOf(result.reply);
    if (fields > 0) NoteRemoved(due_ms, then);
    OnTrimmed(record_key, fields, then);
    OnOneDone(then);
  };
  ++open_;
  deps_.router.SendOwn(CommandOnRecord(turn.topology(), TrimRow(), record_key), {}, hear, turn);
}

void Sweeper::OnTrimmed(const std::string& record_key, uint64_t fields, const Turn& turn) {
  deps_.counters.NoteExpiredFields(fields);
  const bool goes_on = fields == kTrimmedFieldsMax && deps_.eviction.active_expiry() &&
                       !Pauses(turn) &&
                       (trimming_.size() < kTrimmingMax || trimming_.contains(record_key));
  if (goes_on) {
    trimming_.try_emplace(record_key, turn.now_ms);
  } else if (trimming_.erase(record_key) == 0) {
    return;
  }
  const auto is_late = [&turn](const auto& each) {
    return IsExpiryLate(turn.now_ms - each.second, turn);
  };
  deps_.throttle.NoteProgress(GarbageThrottle::Garbage::kFields,
                              std::ranges::any_of(trimming_, is_late), turn);
  if (!goes_on) return;
  const auto hear = [this, record_key](JobResult&& result, const Turn& then) {
    OnTrimmed(record_key, TrimmedFieldsOf(result.reply), then);
  };
  // Without the wait for the disk, a single node would do all trims in one turn.
  deps_.router.SendOwn(CommandOnRecord(turn.topology(), TrimRow(), record_key),
                       {.when_durable = true}, hear, turn);
}

// A pass goes as far as keys had expired when it began, so that it ends, however many expire
// meanwhile.
void Sweeper::NextPage(const Turn& turn) {
  scanning_ = deps_.eviction.active_expiry() && !deps_.disk.failed() && !Pauses(turn);
  if (scanning_) {
    // It need not wait for what the page before has written.
    page_sequence_ = std::max(pass_sequence_, deps_.store.durable());
    pages_.Read({.after = page_sequence_,
                 .expiry = true,
                 .from = from_,
                 .until = ExpiryKey(until_ms_ + 1, {}),
                 .entries_max = kEntriesMax,
                 .omits_records = are_cached_},
                turn);
  } else {
    from_start_ms_ = 0;
  }
}

void Sweeper::OnScanned(const Page& entries, const Turn& turn) {
  ++open_;
  awaits_page_ = true;
  is_at_end_ = entries.empty();
  if (!is_at_end_) {
    from_ = entries.back().key + '\0';  // behind it
    SweepPage(entries, turn);
    for (const auto& [key, due_ms] : std::exchange(to_trim_, {})) AskForTrim(key, due_ms, turn);
  }
  OnOneDone(turn);
}

void Sweeper::SweepPage(std::span<const Entry> entries, const Turn& turn) {
  Source source;
  if (!are_cached_) source.as_of = page_sequence_;
  source.deletes_ranges = entries.size() >= deps_.settings.expiry_range_min;
  cached_ = 0;
  size_t run = 0;  // from here on the entries are still to be deleted
  for (size_t i = 0; i < entries.size(); ++i) {
    PrefetchFrom(i, entries, RecordKeyOfExpiry, deps_.stripes, *turn.view);
    if (Sweep(entries[i], source, turn) == Burial::kEntryLeft) continue;
    DeleteEntries(entries.subspan(run, i - run));
    run = i + 1;
  }
  DeleteEntries(entries.subspan(run));
  are_cached_ = cached_ >= entries.size() - entries.size() / 16;
}

// If they stay, the next pass finds no version behind them, and drops them one by one.
void Sweeper::DeleteEntries(std::span<const Entry> run) {
  if (run.empty() ||
      deps_.stripes.expiry_column().DeleteSwept(run, deps_.settings.expiry_range_min, deps_.store))
    return;
  left_ms_ = std::min(left_ms_, SplitExpiryKey(run.front().key)->expires_ms);
}

void Sweeper::OnOneDone(const Turn& turn) {
  if (--open_ > (is_at_end_ ? 0 : kOpenCommandsMax) || !std::exchange(awaits_page_, false)) return;
  is_at_end_ ? EndPass(turn) : NextPage(turn);
}

void Sweeper::EndPass(const Turn& turn) {
  scanning_ = false;
  // The next pass may find all of it again, so it rests as long as this one took.
  if (std::exchange(lacks_majority_, false)) {
    next_ms_ = std::max(next_ms_, 2 * turn.now_ms - began_ms_);
  }
  if (!IsExpiryLate(turn.now_ms - began_ms_, turn))
    deps_.throttle.NoteProgress(GarbageThrottle::Garbage::kKeys, /*is_behind=*/false, turn);
  deps_.eviction.set_swept_ms(began_ms_);
}

void Sweeper::NoteRemoved(uint64_t due_ms, const Turn& turn) {
  const bool is_late = IsExpiryLate(turn.time_ms - std::min(turn.time_ms, due_ms), turn);
  deps_.throttle.NoteProgress(GarbageThrottle::Garbage::kKeys, is_late, turn);
}

bool Sweeper::ExpiresByWrite(std::string_view record_key, const Turn& turn) {
  if (!WantsExpiredEvents(deps_)) return false;
  const ReplicaSet& replicas = turn.view->ReplicasOf(turn.view->VnodeOfRecordKey(record_key));
  return !Sabotaged(deps_.settings.rules.expire_by_write) &&
         deps_.events.DeliveryIn(*turn.view) != nullptr && DbOf(record_key) != kOwnDatabase &&
         replicas.size() > 1 && replicas.Has(kSelf);
}

Sweeper::Burial Sweeper::Sweep(const Entry& expired, const Source& source, const Turn& turn) {
  const Burial burial = BuryHere(expired, source, turn);
  if (burial == Burial::kNeedsWrite) AskPrimary(expired.key, turn);
  return burial;
}

Sweeper::Burial Sweeper::BuryHere(const Entry& expired, const Source& source, const Turn& turn) {
  const auto fields = SplitExpiryKey(expired.key);
  if (!fields.has_value()) return Burial::kDone;
  if (turn.are_clients_paused) {
    left_ms_ = std::min(left_ms_, fields->expires_ms);
    return Burial::kDone;
  }
  const std::string key(fields->record_key);
  Stripe& stripe = deps_.stripes.OfVnode(turn.view->VnodeOfRecordKey(key));
  std::lock_guard lock(stripe.mutex());
  if (stripe.cache().Has(key)) ++cached_;
  if (source.as_of.has_value() && BuryUnloaded(stripe, expired, *source.as_of, turn))
    return Burial::kDone;
  CachedRecord* entry =
      source.as_of.has_value() ? stripe.FindAsOf(*source.as_of, key, expired.value) : nullptr;
  if (entry == nullptr) {
    const auto again = [&] {
      return [this, expired, is_told = source.is_told](const Turn& later) {
        Sweep(expired, {.is_told = is_told}, later);
      };
    };
    // An outline has one version, which is either buried or left alone.
    entry =
        deps_.loader.FindOrDefer(stripe, key, again, [](size_t, const Record*) { return true; });
  }
  if (entry == nullptr) return Burial::kDone;
  const uint64_t ms = fields->expires_ms;
  if (ms >= kExpiryOfDone && DbOf(key) != kOwnDatabase)
    return Burial::kDone;  // in thousands of years
  const bool is_decision = ms >= kExpiryOfDone && !Sabotaged(deps_.settings.rules.keep_decisions);
  if (is_decision && IsAwaited(entry->record, ms - kExpiryOfDone, turn)) return Burial::kDone;
  const Version* live = NewestLive(entry->record, turn.time_ms);
  const bool has_fields_due = live != nullptr && CollectionHead::Of(*live).due_ms == ms;
  if (has_fields_due || (ms == kMergeDueMs && IsMergeDue(entry->record))) {
    if (has_fields_due) left_ms_ = std::min(left_ms_, ms);
    if (!has_fields_due) LookForMerges(turn);
    if (has_fields_due || !MayBeEditedElsewhere(entry->record, turn))
      to_trim_.emplace_back(key, ms);
    return Burial::kDone;
  }
  if (turn.is_expiry_suspended && ms < kExpiryOfDone) return Burial::kDone;
  const bool by_write = ExpiresByWrite(key, turn);
  const bool has_it = std::ranges::count(entry->record.versions, ms, &Version::expires_ms) > 0;
  // The entry may be that of a write in flight, which does not show yet.
  if ((by_write || !has_it) && entry->logged != nullptr) {
    left_ms_ = std::min(left_ms_, ms);
    return Burial::kDone;
  }
  if (by_write && has_it && !source.is_told) return Burial::kNeedsWrite;
  const Version* newest = Newest(entry->record);
  const bool ends =
      newest != nullptr && newest->expires_ms != kNever && newest->DeadAt(turn.time_ms);
  // The primary's majority may lack it, and yet a retry may find it here and acknowledge the write.
  // Buried, it would never be told. So it is left to a repair for as long as a retry can come.
  if (by_write && has_it && ends && turn.time_ms < ms + WriteHistory::kKeptMs) return Burial::kDone;
  const uint64_t version = ends ? newest->WrittenAt() : 0;
  const bool leaves_entry = source.deletes_ranges && has_it && ends &&
                            entry->record.versions.size() == 1 &&
                            deps_.stripes.expiry_column().MayDeleteUpTo(ms);
  if (!stripe.BuryExpired(*entry, by_write || ms >= kExpiryOfDone ? ms : turn.time_ms,
                          leaves_entry ? ms : kNever)) {
    stripe.DropExpiryEntry(expired.key);
  } else if (DbOf(key) != kOwnDatabase) {
    deps_.counters.NoteExpired();
    if (!by_write) NoteRemoved(ms, turn);
    if (ends && !by_write) TellExpired(key, version, turn);
  }
  return leaves_entry ? Burial::kEntryLeft : Burial::kDone;
}

bool Sweeper::BuryUnloaded(Stripe& stripe, const Entry& expired, uint64_t as_of, const Turn& turn) {
  if (!IsOnlyHeader(expired.value)) return false;
  const auto [ms, key] = *SplitExpiryKey(expired.key);
  if (FlaggedDbOf(key) >= kDatabases || ExpiresByWrite(key, turn)) return false;
  const RecordHeader header = HeaderOfEntry(expired, stripe.flushed(DbOf(key)));
  Record next = header.outline();
  if (next.versions.size() != 1 || next.versions.front().expires_ms != ms ||
      !BuryExpired(&next, turn.expiry_ms()) ||
      !stripe.WriteUnloaded(as_of, key, header, std::move(next)))
    return false;
  deps_.counters.NoteExpired();
  NoteRemoved(ms, turn);
  TellExpired(key, header.outline().versions.front().WrittenAt(), turn);
  return true;
}

void Sweeper::AskPrimary(const std::string& expiry_key, const Turn& turn) {
  const auto fields = SplitExpiryKey(expiry_key);
  const uint64_t ms = fields->expires_ms;
  left_ms_ = std::min(left_ms_, ms);
  const uint32_t vnode = turn.view->VnodeOfRecordKey(fields->record_key);
  const ReplicaSet& replicas = turn.view->ReplicasOf(vnode);
  if (!replicas.IsMajority(turn.view->AliveOf(replicas))) {
    lacks_majority_ = true;
    return;
  }
  const bool is_primary = turn.view->PrimaryOf(vnode) == kSelf;
  // The primary gets a whole pass for it. If that is busy, all replicas would add to its work.
  if (!is_primary && ms + kLeftToPrimaryMs > earlier_pass_ms_) return;
  const auto hear = [this, expiry_key, ms, is_primary](JobResult&& result, const Turn& then) {
    if (result.reply == ":0\r\n") Sweep({expiry_key, {}}, {.is_told = true}, then);
    if (result.reply == ":1\r\n" && is_primary) {
      deps_.counters.NoteExpired();
      NoteRemoved(ms, then);
    }
    OnOneDone(then);
  };
  ++open_;
  deps_.router.SendOwn(
      CommandOnRecord(turn.topology(), ExpireRow(), fields->record_key, std::to_string(ms)), {},
      hear, turn);
}

// Each replica buries it; the primary tells.
void Sweeper::TellExpired(std::string_view record_key, uint64_t version, const Turn& turn) {
  const uint32_t vnode = turn.view->VnodeOfRecordKey(record_key);
  KeyEvents events;
  if (deps_.events.ListenTo(&events) == nullptr || turn.view->PrimaryOf(vnode) != kSelf) return;
  const auto fields = SplitRecordKey(record_key);
  events.push_back({std::string(fields->key), fields->db, 'x', "expired", version});
  deps_.events.TellEvents(events, 0, deps_.stripes.LaneOfVnode(vnode), turn.out);
}

// An eviction whose outcome was unknown is told if the key is gone.
void Sweeper::CheckDoubted(const Turn& turn) {
  for (const KeyEvent& event : deps_.events.delivery().TakeDoubted()) {
    const std::string_view args[] = {RecordRow().name, event.key};
    const auto read = LocateCommand(turn.topology(), {&RecordRow(), args, event.db});
    const auto hear = [this, event, vnode = read->vnode](JobResult&& result, const Turn& then) {
      Record record;
      if (!RecordOfReply(result.reply, &record)) return deps_.events.delivery().AddDoubted(event);
      const Version* newest = Newest(record);
      if (newest != nullptr && newest->kind != Kind::kTombstone) return;
      deps_.events.TellEvents({event}, 0, deps_.stripes.LaneOfVnode(vnode), then.out);
    };
    deps_.router.SendOwn(read, {.writes = false, .confirm = true}, hear, turn);
  }
}

}  // namespace kindred
