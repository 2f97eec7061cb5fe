#include "state/patience.h"

#include <gtest/gtest.h>

namespace kindred {
namespace {

TEST(Patience, LastsAsLongAsWhatMovesIsLarge) {
  constexpr uint64_t kMovedMs = 1'000'000;
  Patience patience;
  patience.OnLargeMoved(Patience::kLargeBytes - 1, kMovedMs);
  EXPECT_EQ(patience.MoreMs(kMovedMs), 0u);

  patience.OnLargeMoved(size_t{200} << 20, kMovedMs);
  const uint64_t more_ms = patience.MoreMs(kMovedMs);
  EXPECT_GT(more_ms, 10'000u);
  patience.OnLargeMoved(size_t{5} << 20, kMovedMs + 10);  // something smaller beside it
  EXPECT_EQ(patience.MoreMs(kMovedMs + 10), more_ms);

  const uint64_t end_ms = kMovedMs + more_ms;
  EXPECT_EQ(patience.MoreMs(end_ms - 1), more_ms);
  EXPECT_EQ(patience.MoreMs(end_ms), 0u);
  // What is small by itself never adds up.
  for (uint64_t ms = 0; ms < 100; ++ms) patience.OnLargeMoved(size_t{5} << 20, end_ms + ms);
  EXPECT_LT(patience.MoreMs(end_ms + 100), 2000u);
}

TEST(Patience, EndsThoughSmallerMessagesAndShortStallsFollow) {
  constexpr uint64_t kMovedMs = 1'000'000;
  Patience patience;
  patience.OnLargeMoved(size_t{200} << 20, kMovedMs);
  const uint64_t end_ms = kMovedMs + 2 * patience.MoreMs(kMovedMs);
  for (uint64_t now_ms = kMovedMs; now_ms <= end_ms; now_ms += 1000) {
    patience.OnLook(now_ms - 250, now_ms);
    patience.OnLargeMoved(size_t{5} << 20, now_ms);
  }
  EXPECT_LT(patience.MoreMs(end_ms), 2000u);
}

TEST(Patience, GoesOnForWhoHasStoodStillMeanwhile) {
  constexpr uint64_t kMovedMs = 1'000'000;
  Patience patience;
  patience.OnLargeMoved(size_t{8} << 20, kMovedMs);
  const uint64_t more_ms = patience.MoreMs(kMovedMs), later_ms = kMovedMs + 10 * more_ms;
  patience.OnLook(kMovedMs, later_ms);
  EXPECT_EQ(patience.MoreMs(later_ms), more_ms);
  for (uint64_t ms = 100; ms <= more_ms + 100; ms += 100) {
    patience.OnLook(later_ms + ms - 100, later_ms + ms);
  }
  EXPECT_EQ(patience.MoreMs(later_ms + more_ms + 100), 0u);
}

TEST(Patience, APauseOfThisProcessCountsOnceAndForAMoment) {
  Patience patience;
  patience.OnTurn(10'000, 10'050);
  EXPECT_EQ(patience.MoreMs(10'050), 0u);
  patience.OnTurn(10'050, 11'550);
  patience.OnTurn(10'060, 11'550);  // by another loop
  EXPECT_EQ(patience.MoreMs(11'550), 1500u);
  EXPECT_EQ(patience.MoreMs(12'550), 0u);
}

}  // namespace
}  // namespace kindred
