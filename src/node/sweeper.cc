#include "node/sweeper.h"

#include <algorithm>
#include <mutex>
#include <utility>

#include "node/node.h"
#include "store/keys.h"

namespace kindred {
namespace {
constexpr uint64_t kIdleMs = 100;      // between two passes
constexpr uint32_t kEntriesMax = 500;  // buried in one turn, so that no client waits long for it
constexpr uint64_t kLateMs = 10'000;   // so much before the last pass the next one begins
constexpr uint64_t kSweepFromStartMs = 60'000;
constexpr uint64_t kDecisionsMs = 1000;
}  // namespace

void Sweeper::OnTick(const Turn& turn) {
  if (scanning_) return;
  if (shared_.eviction().TakeWantsSweep() || turn.now_ms >= next_ms_) return BeginExpired(turn);
  if (turn.now_ms >= decisions_ms_ && !turn.view->is_alone()) BeginDecisions(turn);
}

void Sweeper::BeginDecisions(const Turn& turn) {
  decisions_ms_ = turn.now_ms + kDecisionsMs;
  const bool keeps = shared_.settings().rules.keep_decisions;
  const uint64_t needed_ms =
      keeps ? shared_.decisions().PartsFromMs(turn.view->members()) : turn.time_ms;
  if (needed_ms == 0) return;
  from_ = ExpiryKey(kExpiryOfDone, {});
  until_ms_ = kExpiryOfDone + needed_ms - 1;
  NextPage(turn);
}

void Sweeper::BeginExpired(const Turn& turn) {
  next_ms_ = turn.now_ms + kIdleMs;
  if (turn.now_ms >= from_start_ms_) {
    from_start_ms_ = turn.now_ms + kSweepFromStartMs;
    from_.clear();
  } else {
    from_ = ExpiryKey(std::max(std::min(pass_ms_, turn.time_ms), kLateMs) - kLateMs, {});
  }
  until_ms_ = pass_ms_ = turn.time_ms;
  NextPage(turn);
}

// A pass goes as far as keys had expired when it began, so that it ends, however many expire
// meanwhile.
void Sweeper::NextPage(const Turn& turn) {
  scanning_ = shared_.active_expiry() && !shared_.disk_failed();
  if (scanning_) {
    // It need not wait for what has been written last, least of all by the page before.
    page_sequence_ = shared_.store().durable();
    turn.out->scans.push_back(
        {kTicket, page_sequence_, true, from_, ExpiryKey(until_ms_ + 1, {}), kEntriesMax});
  } else {
    from_start_ms_ = 0;
  }
}

void Sweeper::OnScanned(std::vector<Entry> entries, const Turn& turn) {
  scanning_ = false;
  if (entries.empty()) return shared_.eviction().set_swept_ms(next_ms_ - kIdleMs);
  for (const Entry& entry : entries) Bury(entry, page_sequence_, turn);
  from_ = std::move(entries.back().key) + '\0';  // behind it
  NextPage(turn);
}

// Each replica buries it; the primary tells.
void Sweeper::TellExpired(std::string_view record_key, const Turn& turn) {
  const uint32_t vnode = node_.VnodeOfRecordKey(record_key);
  KeyEvents events;
  if (shared_.ListenTo(&events) == nullptr || turn.view->PrimaryOf(vnode) != kSelf) return;
  const auto parts = SplitRecordKey(record_key);
  if (parts->db == kOwnDatabase) return;
  events.push_back({std::string(parts->key), parts->db, 'x', "expired"});
  shared_.TellEvents(events, 0, shared_.LaneOfVnode(vnode), turn.out);
}

void Sweeper::Bury(const Entry& expired, uint64_t as_of, const Turn& turn) {
  const auto parts = SplitExpiryKey(expired.key);
  if (!parts.has_value()) return;
  const std::string key(parts->record_key);
  Stripe& stripe = shared_.stripe(shared_.StripeOf(node_.VnodeOfRecordKey(key))).stripe;
  std::lock_guard lock(stripe.mutex());
  CachedRecord* entry = stripe.FindAsOf(as_of, key, expired.value);
  if (entry == nullptr) {
    entry = node_.FindOrDefer(stripe, key, [&] {
      return [this, expired](const Turn& later) { Bury(expired, 0, later); };
    });
  }
  if (entry == nullptr) return;
  const bool is_done = parts->expires_ms >= kExpiryOfDone;
  if (stripe.BuryExpired(*entry, is_done ? parts->expires_ms : turn.time_ms)) {
    if (DbOf(key) != kOwnDatabase) shared_.NoteExpired();
    TellExpired(key, turn);
  } else {
    stripe.DropExpiryEntry(expired.key);
  }
}

}  // namespace kindred
