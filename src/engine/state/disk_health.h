// Whether this node's disk takes writes, and how quickly.
//
// Any thread.
#ifndef KINDRED_STATE_DISK_HEALTH_H_
#define KINDRED_STATE_DISK_HEALTH_H_

#include <atomic>
#include <cstdint>

#include "store/store.h"

namespace kindred {

class DiskHealth {
 public:
  // A sync that takes longer than `sync_ms_max` is slow. `store` outlives it.
  DiskHealth(const Store& store, uint64_t sync_ms_max) : store_(store), sync_ms_max_(sync_ms_max) {}

  // The disk refuses: nothing can be written until it is well again. Set by the edge.
  void set_failed(bool failed) { failed_.store(failed, std::memory_order_release); }
  bool failed() const { return failed_.load(std::memory_order_acquire); }
  // There is little room left on it: what takes more is refused, and what is deleted is not.
  // Likewise.
  void set_full(bool full) { full_.store(full, std::memory_order_release); }
  bool full() const { return full_.load(std::memory_order_acquire); }

  // With each tick, by loop 0 alone.
  void WatchLog(uint64_t now_ms) {
    if (store_.durable() >= watched_sequence_) {
      watched_sequence_ = store_.last_sequence();
      watched_since_ms_ = now_ms;
    } else if (now_ms > watched_since_ms_ + sync_ms_max_) {
      log_slow_until_ms_.store(now_ms + kLogSlowMs, std::memory_order_relaxed);
    }
  }
  // A sync of the log has lately been slow: what can be had from other replicas is not to wait for
  // it.
  bool log_is_slow(uint64_t now_ms) const {
    return now_ms < log_slow_until_ms_.load(std::memory_order_relaxed);
  }

 private:
  static constexpr uint64_t kLogSlowMs =
      2000;  // so long a log is taken to be slow after it has been

  const Store& store_;
  const uint64_t sync_ms_max_;
  std::atomic<bool> failed_{false};
  std::atomic<bool> full_{false};
  std::atomic<uint64_t> log_slow_until_ms_{0};
  // Of loop 0.
  uint64_t watched_sequence_ = 0;  // not durable when it was last looked at, since
  uint64_t watched_since_ms_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_STATE_DISK_HEALTH_H_
