#include "tools/rate_limiter.h"

#include <gtest/gtest.h>

namespace kindred {
namespace {

TEST(RateLimiter, BytesAddUpAndAPauseEarnsOnlyAShortBurst) {
  using std::chrono::milliseconds;
  const RateLimiter::Clock::time_point start;
  RateLimiter limiter(1000, start);
  EXPECT_EQ(limiter.Reserve(500, start), start + milliseconds(500));
  EXPECT_EQ(limiter.Reserve(500, start), start + milliseconds(1000));
  EXPECT_EQ(limiter.Reserve(500, start + milliseconds(9000)), start + milliseconds(9400));
  EXPECT_EQ(RateLimiter(0, start).Reserve(500, start), start);
}

}  // namespace
}  // namespace kindred
