// Slows writers down while flushes, compactions or the reclaiming of space fall behind. RocksDB's
// own stalls come suddenly and stop the commit thread, whose full queue then stops the event loops
// with all their readers.
//
// *Pressure* goes from 0, where nothing is limited, to 1, where RocksDB would stall. Each tenth
// halves the rate, from 1 GiB/s to 1 MiB/s, so the rate settles where background work keeps up.
//
// Clients wait at their sockets. Writes from other nodes cannot, so commits as a whole are limited
// too, to four times that rate.
//
// Any thread; time is an input.
#ifndef KINDRED_ROCKS_WRITE_THROTTLE_H_
#define KINDRED_ROCKS_WRITE_THROTTLE_H_

#include <rocksdb/db.h>

#include <atomic>
#include <chrono>
#include <cstdint>

#include "base/mutex.h"

namespace kindred {

// Where RocksDB begins to stall the writes of a column.
inline constexpr int kStallingLevel0Files = 32;
inline constexpr int kStallingMemtables = 3;  // that wait for a flush
inline constexpr uint64_t kStallingPendingBytes = uint64_t{64} << 30;

// 0 up to `from`, 1 from `to` on, and linear in between.
double Ramp(uint64_t value, uint64_t from, uint64_t to);

// Of one column, whose memtables have this size.
double CompactionPressure(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* column,
                          uint64_t memtable_bytes);

class WriteThrottle {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;
  using Duration = std::chrono::steady_clock::duration;

  static constexpr Duration kClientWaitMax = std::chrono::seconds(1);
  static constexpr Duration kCommitWaitMax = std::chrono::milliseconds(100);

  void SetPressure(double pressure);
  // For all clients together; 0: there is no limit.
  uint64_t bytes_per_s() const { return bytes_per_s_.load(std::memory_order_relaxed); }

  // Each returns how long its writer has to wait before it writes again.
  Duration ChargeClient(uint64_t bytes, TimePoint now);
  Duration ChargeCommit(uint64_t bytes, TimePoint now);

  // The time during which any writer had to wait.
  Duration throttled() const;

 private:
  Duration Charge(uint64_t bytes, Duration wait_max, TimePoint now, TimePoint* paid_at);

  std::atomic<uint64_t> bytes_per_s_{0};
  mutable Mutex mutex_;
  TimePoint clients_paid_at_ GUARDED_BY(mutex_){};
  TimePoint commits_paid_at_ GUARDED_BY(mutex_){};
  TimePoint throttled_until_ GUARDED_BY(mutex_){};
  Duration throttled_ GUARDED_BY(mutex_){};
};

}  // namespace kindred

#endif  // KINDRED_ROCKS_WRITE_THROTTLE_H_
