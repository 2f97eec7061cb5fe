#include "repair/pacer.h"

#include <algorithm>
#include <utility>

namespace kindred {
namespace {

constexpr double kHarmlessFactor = 1.2;
constexpr double kHarmlessMs = 0.2;
constexpr uint32_t kPaceStep = 2;
constexpr uint64_t kHoldMs = 1000;    // after harm, and after the last client
constexpr double kOutlierFactor = 2;  // a longer wait counts as this much for the usual one
// The weight of a window in the usual wait. Work may go on for hours while the load changes, so
// the windows at the floor count a little, too.
constexpr double kQuietWeight = 1.0 / 16;
constexpr double kFloorWeight = 1.0 / 256;

}  // namespace

void Pacer::NoteWaits(uint64_t count, uint64_t sum_ms, uint64_t now_ms) {
  std::lock_guard lock(mutex_);
  count_ += count;
  sum_ms_ += sum_ms;
  if (now_ms < window_end_ms_) return;
  window_end_ms_ = now_ms + kWindowMs;
  const bool has_worked = has_worked_.exchange(false, std::memory_order_relaxed);
  uint32_t next = now_ms >= clients_ms_ + kHoldMs ? kFull : percent();
  if (count_ > 0) {
    clients_ms_ = now_ms;
    const double mean_ms = static_cast<double>(sum_ms_) / static_cast<double>(count_);
    if (!IsHarmless(mean_ms, has_worked) || !has_worked) harmed_ms_ = now_ms;
    next = harmed_ms_ == now_ms ? percent() / 2
                                : percent() + (now_ms >= harmed_ms_ + kHoldMs ? kPaceStep : 0);
  }
  percent_.store(std::clamp(next, kFloor, kFull), std::memory_order_relaxed);
  count_ = sum_ms_ = 0;
}

bool Pacer::IsHarmless(double mean_ms, bool has_worked) {
  const double weight = !has_worked ? kQuietWeight : percent() == kFloor ? kFloorWeight : 0;
  if (!usual_ms_.has_value() && weight == 0) return false;
  const double usual_ms = usual_ms_.value_or(mean_ms);
  const double counted_ms = std::min(mean_ms, kOutlierFactor * usual_ms + kHarmlessMs);
  usual_ms_ = usual_ms + weight * (counted_ms - usual_ms);
  return mean_ms <= kHarmlessFactor * usual_ms + kHarmlessMs;
}

}  // namespace kindred
