#include "state/timeout_extension.h"

#include <gtest/gtest.h>

namespace kindred {
namespace {

TEST(TimeoutExtension, LastsAsLongAsWhatMovesIsLarge) {
  constexpr uint64_t kMovedMs = 1'000'000;
  TimeoutExtension timeout_extension;
  timeout_extension.OnLargeMoved(TimeoutExtension::kLargeBytes - 1, kMovedMs);
  EXPECT_EQ(timeout_extension.MoreMs(kMovedMs), 0u);

  timeout_extension.OnLargeMoved(size_t{200} << 20, kMovedMs);
  const uint64_t more_ms = timeout_extension.MoreMs(kMovedMs);
  EXPECT_GT(more_ms, 10'000u);
  timeout_extension.OnLargeMoved(size_t{5} << 20, kMovedMs + 10);  // something smaller beside it
  EXPECT_EQ(timeout_extension.MoreMs(kMovedMs + 10), more_ms);

  const uint64_t end_ms = kMovedMs + more_ms;
  EXPECT_EQ(timeout_extension.MoreMs(end_ms - 1), more_ms);
  EXPECT_EQ(timeout_extension.MoreMs(end_ms), 0u);
  // What is small by itself never adds up.
  for (uint64_t ms = 0; ms < 100; ++ms)
    timeout_extension.OnLargeMoved(size_t{5} << 20, end_ms + ms);
  EXPECT_LT(timeout_extension.MoreMs(end_ms + 100), 2000u);
}

TEST(TimeoutExtension, EndsThoughSmallerMessagesAndShortStallsFollow) {
  constexpr uint64_t kMovedMs = 1'000'000;
  TimeoutExtension timeout_extension;
  timeout_extension.OnLargeMoved(size_t{200} << 20, kMovedMs);
  const uint64_t end_ms = kMovedMs + 2 * timeout_extension.MoreMs(kMovedMs);
  for (uint64_t now_ms = kMovedMs; now_ms <= end_ms; now_ms += 1000) {
    timeout_extension.OnLook(now_ms - 250, now_ms);
    timeout_extension.OnLargeMoved(size_t{5} << 20, now_ms);
  }
  EXPECT_LT(timeout_extension.MoreMs(end_ms), 2000u);
}

TEST(TimeoutExtension, GoesOnForWhoHasStoodStillMeanwhile) {
  constexpr uint64_t kMovedMs = 1'000'000;
  TimeoutExtension timeout_extension;
  timeout_extension.OnLargeMoved(size_t{8} << 20, kMovedMs);
  const uint64_t more_ms = timeout_extension.MoreMs(kMovedMs), later_ms = kMovedMs + 10 * more_ms;
  timeout_extension.OnLook(kMovedMs, later_ms);
  EXPECT_EQ(timeout_extension.MoreMs(later_ms), more_ms);
  for (uint64_t ms = 100; ms <= more_ms + 100; ms += 100) {
    timeout_extension.OnLook(later_ms + ms - 100, later_ms + ms);
  }
  EXPECT_EQ(timeout_extension.MoreMs(later_ms + more_ms + 100), 0u);
}

TEST(TimeoutExtension, APauseOfThisProcessCountsOnceAndForAMoment) {
  TimeoutExtension timeout_extension;
  timeout_extension.OnTurn(10'000, 10'050);
  EXPECT_EQ(timeout_extension.MoreMs(10'050), 0u);
  timeout_extension.OnTurn(10'050, 11'550);
  timeout_extension.OnTurn(10'060, 11'550);  // by another loop
  EXPECT_EQ(timeout_extension.MoreMs(11'550), 1500u);
  EXPECT_EQ(timeout_extension.MoreMs(12'550), 0u);
}

}  // namespace
}  // namespace kindred
