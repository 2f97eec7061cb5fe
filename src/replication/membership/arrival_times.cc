#include "membership/arrival_times.h"

#include <algorithm>
#include <cmath>
#include <numbers>

namespace kindred {
namespace {

constexpr uint32_t kPausesMax = 64;  // so many are remembered, more or less
constexpr double kPhiMax = 300;      // what is less likely than a double can tell

}  // namespace

ArrivalTimes::ArrivalTimes(uint64_t interval_ms, uint64_t now_ms)
    : floor_ms_(static_cast<double>(interval_ms) / 2),
      mean_ms_(static_cast<double>(interval_ms)),
      variance_(mean_ms_ * mean_ms_),
      last_ms_(now_ms) {}

// Welford's sums, in which the old fade.
void ArrivalTimes::OnHeartbeat(uint64_t now_ms) {
  const auto pause_ms = static_cast<double>(now_ms - std::min(last_ms_, now_ms));
  last_ms_ = std::max(last_ms_, now_ms);
  pauses_ = std::min(pauses_ + 1, kPausesMax);
  const double weight = 1.0 / (pauses_ + 1);  // the expectation counts as one
  const double off_ms = pause_ms - mean_ms_;
  mean_ms_ += weight * off_ms;
  variance_ = (1 - weight) * (variance_ + weight * off_ms * off_ms);
}

double ArrivalTimes::Phi(uint64_t now_ms) const {
  const auto pause_ms = static_cast<double>(now_ms - std::min(last_ms_, now_ms));
  const double deviation_ms = std::max(std::sqrt(variance_), floor_ms_);
  const double later = std::erfc((pause_ms - mean_ms_) / (deviation_ms * std::numbers::sqrt2)) / 2;
  return later > 0 ? std::min(-std::log10(later), kPhiMax) : kPhiMax;
}

}  // namespace kindred
