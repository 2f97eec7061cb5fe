// The time up to which FLUSHDB and FLUSHALL have ended the versions of each database
// (hold/flusher.h).
//
// Any thread. One flush runs at a time, and takes the locks of all stripes under its own.
#ifndef KINDRED_STATE_FLUSH_WATERMARKS_H_
#define KINDRED_STATE_FLUSH_WATERMARKS_H_

#include <array>
#include <atomic>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/mutex.h"
#include "replica/hints.h"
#include "request/holds.h"
#include "request/turn.h"
#include "state/dot_clock.h"
#include "state/event_feed.h"
#include "state/identity.h"
#include "state/stripes.h"
#include "store/store.h"

namespace kindred {

class FlushWatermarks {
 public:
  // All of them outlive it.
  struct Deps {
    Store& store;
    Stripes& stripes;
    DotClock& clock;
    Hints& hints;
    EventFeed& events;
    const Holds& holds;
  };
  FlushWatermarks(const Deps& deps, const Identity& identity);

  // Raises the flush watermark of these databases, a bit set, atomically in all stripes. Before
  // that, this node issued or accepted no dot later than `clock`. If `clock` is not above the
  // watermark, the flush also deletes every version that was computed from flushed data.
  struct FlushedUpTo {
    uint64_t clock = 0;
    uint64_t after = 0;      // the sequence to wait for
    bool has_risen = false;  // false: it was there already
  };
  // Without `time` it uses a new timestamp, which suits a single node.
  FlushedUpTo Flush(uint16_t dbs, std::optional<uint64_t> time, uint64_t now_ms);
  uint16_t held_dbs() const { return deps_.holds.flushed_dbs(); }
  // A peer knows of a flush. REQUIRES: no stripe's lock is held.
  void Learn(uint8_t db, uint64_t time, const Turn& turn);

  // This node has received every write to these databases from `since_ms` until the flush with
  // this watermark. REQUIRES, for both: no stripe's lock is held.
  void NoteReceived(uint16_t dbs, uint64_t watermark, uint64_t since_ms);
  bool HasReceived(uint8_t db, uint64_t watermark, uint64_t since_ms);

  uint64_t flushed(uint8_t db) const { return flushed_[db].load(std::memory_order_acquire); }
  std::vector<uint64_t> flushed() const;                                       // by database
  uint32_t count() const { return flushes_.load(std::memory_order_acquire); }  // in this life
  // The databases that are held, or were flushed since count() was `count`.
  uint16_t HeldOrFlushedSince(uint32_t count) const;

 private:
  struct Received {
    uint64_t watermark = 0;
    uint64_t since_ms = 0;
  };

  const Deps deps_;
  std::array<std::atomic<uint64_t>, Stripe::kDatabases + 1> flushed_{};  // the own one's stays 0
  std::atomic<uint32_t> flushes_{0};
  std::array<std::atomic<uint32_t>, Stripe::kDatabases> counts_{};  // after their last flushes
  Mutex mutex_;
  std::array<uint64_t, Stripe::kDatabases> flush_clocks_ GUARDED_BY(mutex_){};
  std::array<Received, Stripe::kDatabases> received_ GUARDED_BY(mutex_){};
};

}  // namespace kindred

#endif  // KINDRED_STATE_FLUSH_WATERMARKS_H_
