// The node's hybrid logical clock, which issues the times of dots. It also tracks which guarded
// versions are decided. A local dot is in flight from its issue until its write has an outcome.
// Other nodes send their watermarks with heartbeats, with leases, and soon after each write
// (DecidedNews).
//
// Dots and expiry follow the cluster's time (membership/cluster_clock.h). Methods take the node's
// steady time, now_ms, and add an offset. A member that has just started does not know the offset,
// and its wall clock may be wrong. Until it learns the time, it issues times just above those that
// it has seen.
//
// Threads: has its own lock; every loop may call every method.
#ifndef KINDRED_STATE_DOT_CLOCK_H_
#define KINDRED_STATE_DOT_CLOCK_H_

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <deque>
#include <mutex>
#include <set>
#include <span>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "base/hybrid_clock.h"
#include "base/mutex.h"
#include "causal/dot.h"
#include "message/outbox.h"
#include "message/record_messages.h"
#include "request/rules.h"
#include "store/store.h"

namespace kindred {

class DotClock {
 public:
  // Issues dots of `actor` with times after `start`.
  DotClock(uint64_t actor, uint64_t start, uint64_t max_drift_ms, bool knows_time = true);

  // The cluster's time.
  uint64_t TimeMs(uint64_t now_ms) const {
    const uint64_t time_ms = now_ms + ahead_ms_.load(std::memory_order_acquire);
    return std::max(time_ms, not_before_ms_.load(std::memory_order_relaxed));
  }
  bool knows_time() const { return knows_time_.load(std::memory_order_relaxed); }
  void SetTime(int64_t ahead_ms, uint64_t not_before_ms = 0) {
    not_before_ms_.store(not_before_ms, std::memory_order_relaxed);
    ahead_ms_.store(static_cast<uint64_t>(ahead_ms), std::memory_order_release);
    knows_time_.store(true, std::memory_order_relaxed);
  }

  uint64_t actor() const { return actor_; }

  // A time for an unguarded dot or a request; or the first of `count` in a row.
  uint64_t Name(uint64_t now_ms, size_t count = 1);
  // A time below `until` for a guarded dot, in flight from now on; 0 if there is none.
  uint64_t NameGuarded(uint64_t until, uint64_t now_ms);
  // Ends the guarded write with this time. If a majority has accepted it, it is committed once
  // `after`, the sequence of this node's copy, is durable. An unsynced copy does not count.
  void Settle(uint64_t time, bool decided, uint64_t after);

  // Advances the clock past `time`. False: that is too far ahead of cluster time, and is ignored.
  bool Hear(uint64_t time, uint64_t now_ms);
  bool MayHear(uint64_t time, uint64_t now_ms) const {
    std::lock_guard lock(mutex_);
    return !IsTooFarAhead(time, now_ms);
  }
  bool Hear(const Context& context, uint64_t now_ms);
  bool HearRecord(const Record& record, uint64_t now_ms) { return Hear(record.context, now_ms); }

  uint64_t Peek(uint64_t now_ms) const {
    return std::max(last() + 1, TimeOfMs(NamedAfterMs(now_ms)));
  }
  uint64_t last() const { return last_.load(std::memory_order_acquire); }

  // This node's commit watermark, given the store's durable sequence.
  Decided decided(uint64_t durable);
  void Learn(const Decided& decided);  // another node's watermark
  bool IsDecided(const Dot& dot, uint64_t durable);

  // Guarded writes have been sent, so the watermark should be announced before the next heartbeat.
  void NoteGuardedSent() { guarded_sent_.store(true, std::memory_order_relaxed); }
  bool TakeGuardedSent() { return guarded_sent_.exchange(false, std::memory_order_relaxed); }
  // In a large cluster only their replicas are told.
  void NoteGuardedSentTo(std::span<const Peer> replicas);
  std::set<Peer> TakeGuardedSentTo();

 private:
  void HearLocked(uint64_t time) REQUIRES(mutex_);
  // A node that does not know the cluster's time yet accepts any.
  bool IsTooFarAhead(uint64_t time, uint64_t now_ms) const REQUIRES(mutex_) {
    return knows_time_.load(std::memory_order_relaxed) && clock_.TooFarAhead(time, TimeMs(now_ms));
  }
  uint64_t NamedAfterMs(uint64_t now_ms) const {
    return knows_time_.load(std::memory_order_relaxed) ? TimeMs(now_ms) : 0;
  }

  // An exception is a write of unknown outcome, which is rare. Beyond this many the oldest is
  // dropped, and all earlier dots count as undecided.
  static constexpr size_t kExceptionsMax = 128;
  // Bounds the watermarks of other actors. Each restart of a node can add one.
  static constexpr size_t kActorsMax = 4096;

  struct InFlight {
    uint64_t time;
    bool over;
    uint64_t after;
  };

  const uint64_t actor_;
  std::atomic<uint64_t> ahead_ms_{0};  // the offset from now_ms, modulo 2^64
  std::atomic<uint64_t> not_before_ms_{0};
  std::atomic<bool> knows_time_;
  std::atomic<bool> guarded_sent_{false};
  std::atomic<uint64_t> last_{0};  // of clock_, to be read without the lock
  mutable Mutex mutex_;
  HybridClock clock_ GUARDED_BY(mutex_);
  std::set<Peer> sent_to_ GUARDED_BY(mutex_);
  std::deque<InFlight> in_flight_ GUARDED_BY(mutex_);  // by time
  Decided own_ GUARDED_BY(mutex_);                     // `below` is worked out when asked for
  absl::flat_hash_map<uint64_t, Decided> others_ GUARDED_BY(mutex_);
};

// Whether repair may copy a version. Copies of an uncommitted one could let a failed write
// supersede a committed write.
inline bool MaySpread(const Version& version, const Rules& rules, DotClock& clock,
                      const Store& store) {
  return !version.guarded || Sabotaged(rules.spread_decided_only) ||
         clock.IsDecided(version.dot, store.durable());
}

}  // namespace kindred

#endif  // KINDRED_STATE_DOT_CLOCK_H_
