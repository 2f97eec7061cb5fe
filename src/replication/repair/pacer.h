// Throttles this node's background jobs by its clients' latency: moves, repairs, scrubbing, backups
// and other scans. The pace follows additive increase and multiplicative decrease.
//
// It is halved when the mean latency is higher than without background jobs: down to kMildFloor,
// and further only if the latency has more than doubled. Otherwise it grows slowly. While there are
// clients, a job also starts slowly.
//
// The loops report the latency. Threads: any.
#ifndef KINDRED_REPAIR_PACER_H_
#define KINDRED_REPAIR_PACER_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/mutex.h"

namespace kindred {

class Pacer {
 public:
  // In percent.
  static constexpr uint32_t kFull = 100;
  static constexpr uint32_t kMildFloor = 30;
  static constexpr uint32_t kCatchUpFloor = 15;  // while a member is catching up
  static constexpr uint32_t kFloor = 4;
  static constexpr uint64_t kWindowMs = 100;  // after each the pace is set

  // About how long a node spends on a page of records.
  static uint64_t CpuCostUs(size_t entries, size_t bytes) { return 3 * entries + bytes / 256; }

  // `move-rate-bytes`, which a client can change. REQUIRES: bytes > 0
  void set_rate_bytes(uint64_t bytes) { rate_bytes_.store(bytes, std::memory_order_relaxed); }
  uint64_t rate_bytes() const { return rate_bytes_.load(std::memory_order_relaxed); }

  // It holds from the next window on.
  void set_floor(uint32_t percent) { floor_.store(percent, std::memory_order_relaxed); }
  uint32_t percent() const { return percent_.load(std::memory_order_relaxed); }
  // A step of a background job has been done here. Returns the pace for the next one.
  uint32_t NoteActivity() {
    has_worked_.store(true, std::memory_order_relaxed);
    return percent();
  }
  // The same for a page of a walk. Returns how long the walk rests.
  uint64_t RestMs(size_t entries, size_t bytes) {
    const uint32_t pace = NoteActivity();
    return CpuCostUs(entries, bytes) * (kFull - pace) / pace / 1000;
  }
  // With each tick of a loop, also if there were no clients.
  void NoteWaits(uint64_t count, uint64_t sum_ms, uint64_t now_ms);

 private:
  // Learns the usual wait from it, too.
  uint32_t NextPercent(double mean_ms, uint64_t now_ms) REQUIRES(mutex_);

  std::atomic<uint64_t> rate_bytes_{1};
  std::atomic<uint32_t> percent_{kFull};
  std::atomic<uint32_t> floor_{kFloor};
  std::atomic<bool> has_worked_{false};  // in this window
  Mutex mutex_;
  uint64_t window_end_ms_ GUARDED_BY(mutex_) = 0;
  uint64_t clients_ms_ GUARDED_BY(mutex_) = 0;  // when there last were some
  uint64_t active_ms_ GUARDED_BY(mutex_) = 0;
  uint64_t harmed_ms_ GUARDED_BY(mutex_) = 0;
  uint64_t count_ GUARDED_BY(mutex_) = 0;
  uint64_t sum_ms_ GUARDED_BY(mutex_) = 0;
  std::optional<double> usual_ms_ GUARDED_BY(mutex_);
};

}  // namespace kindred

#endif  // KINDRED_REPAIR_PACER_H_
