#include "membership/arrival_times.h"

#include <gtest/gtest.h>

namespace kindred {
namespace {

constexpr uint64_t kIntervalMs = 1000;
constexpr double kDeadPhi = 8;

ArrivalTimes HeardEvery(uint64_t pause_ms, int times, uint64_t* now_ms) {
  ArrivalTimes heartbeats(kIntervalMs, *now_ms);
  for (int i = 0; i < times; ++i) heartbeats.OnHeartbeat(*now_ms += pause_ms);
  return heartbeats;
}

TEST(ArrivalTimes, SilenceIsMoreAndMoreSurprising) {
  uint64_t now_ms = 5000;
  const ArrivalTimes heartbeats = HeardEvery(kIntervalMs, 50, &now_ms);
  double last = -1;
  for (uint64_t pause_ms = 0; pause_ms <= 20'000; pause_ms += 100) {
    const double phi = heartbeats.Phi(now_ms + pause_ms);
    EXPECT_GE(phi, last) << pause_ms;
    last = phi;
  }
  EXPECT_LT(heartbeats.Phi(now_ms + kIntervalMs), 1);
  EXPECT_GT(heartbeats.Phi(now_ms + 5 * kIntervalMs), kDeadPhi);
}

// The paper's reason for phi: what is late depends on what was usual.
TEST(ArrivalTimes, WhoIsHeardSeldomIsWaitedForLonger) {
  uint64_t quick_ms = 5000, slow_ms = 5000;
  const ArrivalTimes quick = HeardEvery(kIntervalMs, 50, &quick_ms);
  const ArrivalTimes slow = HeardEvery(4 * kIntervalMs, 50, &slow_ms);
  EXPECT_GT(quick.Phi(quick_ms + 5 * kIntervalMs), kDeadPhi);
  EXPECT_LT(slow.Phi(slow_ms + 5 * kIntervalMs), 2);
}

TEST(ArrivalTimes, OneThatIsHeardAgainIsNoSurprise) {
  uint64_t now_ms = 5000;
  ArrivalTimes heartbeats = HeardEvery(kIntervalMs, 50, &now_ms);
  now_ms += 60 * kIntervalMs;
  EXPECT_GT(heartbeats.Phi(now_ms), kDeadPhi);
  heartbeats.OnHeartbeat(now_ms);
  EXPECT_LT(heartbeats.Phi(now_ms), 1);
}

TEST(ArrivalTimes, AClockThatStandsStillIsNoSilence) {
  ArrivalTimes heartbeats(kIntervalMs, 5000);
  for (int i = 0; i < 50; ++i) heartbeats.OnHeartbeat(5000);
  EXPECT_LT(heartbeats.Phi(5000), 1);
  EXPECT_LT(heartbeats.Phi(4000), 1);
}

}  // namespace
}  // namespace kindred
