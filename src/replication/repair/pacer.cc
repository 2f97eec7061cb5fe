#include "repair/pacer.h"

#include <algorithm>

namespace kindred {
namespace {

// Of the mean wait: beside the usual one, and beyond that for what is too short to measure.
constexpr double kHarmlessFactor = 1.2;
constexpr double kMildFactor = 2;
constexpr double kUnnoticedMs = 0.3;
constexpr uint32_t kFirstPace = 15;
constexpr uint32_t kPaceIncrement = 2;
constexpr uint64_t kHoldMs = 1000;  // after harm, and after the last client
// The weight of a window in the usual wait. Work may go on for hours while the load changes, so
// the windows in which it is slow count a little, too.
constexpr double kQuietWeight = 1.0 / 16;
constexpr double kSlowWeight = 1.0 / 256;

}  // namespace

void Pacer::NoteWaits(uint64_t count, uint64_t sum_ms, uint64_t now_ms) {
  std::lock_guard lock(mutex_);
  count_ += count;
  sum_ms_ += sum_ms;
  if (now_ms < window_end_ms_) return;
  window_end_ms_ = now_ms + kWindowMs;
  if (has_worked_.exchange(false, std::memory_order_relaxed)) active_ms_ = now_ms;
  uint32_t next = now_ms >= clients_ms_ + kHoldMs ? kFull : percent();
  if (count_ > 0) {
    clients_ms_ = now_ms;
    next = NextPercent(static_cast<double>(sum_ms_) / static_cast<double>(count_), now_ms);
  }
  percent_.store(std::clamp(next, floor_.load(std::memory_order_relaxed), kFull),
                 std::memory_order_relaxed);
  count_ = sum_ms_ = 0;
}

uint32_t Pacer::NextPercent(double mean_ms, uint64_t now_ms) {
  const uint32_t pace = percent();
  const bool is_active = now_ms < active_ms_ + kHoldMs;
  const double weight = !is_active ? kQuietWeight : pace <= kMildFloor ? kSlowWeight : 0;
  if (!usual_ms_.has_value() && weight == 0) return kFirstPace;
  const double usual_ms = usual_ms_.value_or(mean_ms);
  const double mild_ms = kMildFactor * usual_ms + kUnnoticedMs;
  usual_ms_ = usual_ms + weight * (std::min(mean_ms, mild_ms) - usual_ms);
  if (!is_active) return kFirstPace;
  if (mean_ms > mild_ms) {
    harmed_ms_ = now_ms;
    return pace / 2;
  }
  if (pace < kMildFloor) return std::min(pace + kPaceIncrement, kMildFloor);
  if (mean_ms <= kHarmlessFactor * usual_ms + kUnnoticedMs)
    return now_ms >= harmed_ms_ + kHoldMs ? pace + kPaceIncrement : pace;
  harmed_ms_ = now_ms;
  return std::max(pace / 2, kMildFloor);
}

}  // namespace kindred
