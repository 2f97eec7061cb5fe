// Holds a long command to so many bytes per second, its `--rate`. After a pause it allows a burst
// of a tenth of a second. One thread.
#ifndef KINDRED_TOOLS_RATE_LIMITER_H_
#define KINDRED_TOOLS_RATE_LIMITER_H_

#include <chrono>
#include <cstdint>
#include <functional>

namespace kindred {

class RateLimiter {
 public:
  using Clock = std::chrono::steady_clock;

  // 0: no limit.
  explicit RateLimiter(uint64_t bytes_per_s, Clock::time_point now = Clock::now())
      : bytes_per_s_(bytes_per_s), due_(now) {}

  // Counts the bytes, and returns the time from which they are within the rate.
  Clock::time_point Reserve(uint64_t bytes, Clock::time_point now);
  // Counts the bytes, and sleeps until that time or until `is_cancelled`, which may be empty.
  void Wait(uint64_t bytes, const std::function<bool()>& is_cancelled = nullptr);

 private:
  uint64_t bytes_per_s_;
  Clock::time_point due_;
};

}  // namespace kindred

#endif  // KINDRED_TOOLS_RATE_LIMITER_H_
