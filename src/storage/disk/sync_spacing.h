#ifndef KINDRED_DISK_SYNC_SPACING_H_
#define KINDRED_DISK_SYNC_SPACING_H_

// Whether syncs are spaced out by `sync-interval-ms`. A fast disk syncs for every write or two of a
// moderate load, and those syncs and their acks take about a quarter of the CPU time.
//
// Spacing suits an open loop, whose requests arrive regardless of the replies. It would slow down a
// closed loop, whose clients wait for each reply. So the rate of writes is measured without
// spacing, and spacing ends as soon as the rate falls below that. One thread.

#include <chrono>
#include <cstddef>

namespace kindred {

class SyncSpacing {
 public:
  using Clock = std::chrono::steady_clock;
  // So many writes are worth a sync at any time.
  static constexpr size_t kWritesMax = 32;

  explicit SyncSpacing(Clock::duration interval) : interval_(interval) {}

  void OnSync(size_t writes, Clock::time_point now);
  bool is_on() const { return is_on_; }

 private:
  void EndWindow(Clock::time_point now);
  void BeginWindow(Clock::time_point now);

  const Clock::duration interval_;
  bool is_on_ = false;
  Clock::time_point window_begin_, last_sync_, on_since_, retry_at_;
  Clock::duration backoff_{};
  double writes_ = 0, syncs_ = 0;  // in this window
  double unspaced_rate_ = 0;       // writes per second
  double credit_ = 0;              // writes by which the load may still fall behind
};

}  // namespace kindred

#endif  // KINDRED_DISK_SYNC_SPACING_H_
