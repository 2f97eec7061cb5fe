#include "tools/rate_limiter.h"

#include <algorithm>
#include <thread>

namespace kindred {
namespace {

constexpr std::chrono::milliseconds kRateBurst(100);
constexpr std::chrono::milliseconds kRateSleepMax(50);

}  // namespace

RateLimiter::Clock::time_point RateLimiter::Reserve(uint64_t bytes, Clock::time_point now) {
  if (bytes_per_s_ == 0) return now;
  const std::chrono::duration<double> cost(static_cast<double>(bytes) /
                                           static_cast<double>(bytes_per_s_));
  due_ = std::max(due_, now - kRateBurst) + std::chrono::round<Clock::duration>(cost);
  return due_;
}

void RateLimiter::Wait(uint64_t bytes, const std::function<bool()>& is_cancelled) {
  const Clock::time_point due = Reserve(bytes, Clock::now());
  while (Clock::now() < due && !(is_cancelled && is_cancelled())) {
    std::this_thread::sleep_until(std::min(due, Clock::now() + kRateSleepMax));
  }
}

}  // namespace kindred
