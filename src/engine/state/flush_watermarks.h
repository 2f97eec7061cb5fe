// The time up to which FLUSHDB and FLUSHALL have ended the versions of each database
// (coordinator/keyspace.h).
//
// Any thread. One flush runs at a time, and takes the locks of all stripes under its own.
#ifndef KINDRED_STATE_FLUSH_WATERMARKS_H_
#define KINDRED_STATE_FLUSH_WATERMARKS_H_

#include <array>
#include <atomic>
#include <cstdint>
#include <mutex>
#include <vector>

#include "replica/hints.h"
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
  };
  FlushWatermarks(const Deps& deps, const Identity& identity);

  // Raises the flush watermark of these databases, a bit set, in all stripes at one moment. Until
  // then nothing later than `clock` was named or taken here: if that is not above the watermark,
  // then whatever was computed from what the flush ends has a dot that it ends as well.
  struct FlushedUpTo {
    uint64_t clock = 0;
    uint64_t after = 0;      // the sequence to wait for
    bool has_risen = false;  // false: it was there already
  };
  FlushedUpTo Flush(uint16_t dbs, uint64_t time, uint64_t now_ms);
  // A peer knows of a flush. REQUIRES: no stripe's lock is held.
  void Learn(uint8_t db, uint64_t time, const Turn& turn);

  uint64_t flushed(uint8_t db) const { return flushed_[db].load(std::memory_order_acquire); }
  std::vector<uint64_t> flushed() const;                                       // by database
  uint32_t count() const { return flushes_.load(std::memory_order_acquire); }  // in this life

 private:
  const Deps deps_;
  std::array<std::atomic<uint64_t>, Stripe::kDatabases + 1> flushed_{};  // the own one's stays 0
  std::atomic<uint32_t> flushes_{0};
  std::mutex mutex_;
  std::array<uint64_t, Stripe::kDatabases> flush_clocks_{};  // guarded by mutex_
};

}  // namespace kindred

#endif  // KINDRED_STATE_FLUSH_WATERMARKS_H_
