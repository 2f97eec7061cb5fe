#include "repair/move_pace.h"

#include <gtest/gtest.h>

namespace kindred {
namespace {

// Keys one after the other, of which each takes so long.
void Take(MovePace* pace, int keys, uint64_t us) {
  for (int i = 0; i < keys; ++i) {
    pace->OnBegun("key", 1000);
    pace->OnEnded("key", 1000 + us);
  }
}

TEST(MovePace, GrowsWhileNothingWaitsHoweverFarTheOthersAre) {
  MovePace pace;
  EXPECT_EQ(pace.at_once(), MovePace::kMin);
  Take(&pace, 1, 20'000);
  Take(&pace, 100, 20'000 + MovePace::kWaitUsMax);
  EXPECT_EQ(pace.at_once(), MovePace::kMax);
}

TEST(MovePace, FallsAtOnceWhenTheyAreSlow) {
  MovePace pace;
  Take(&pace, 100, 100);
  Take(&pace, 1, 100 + MovePace::kWaitUsMax + 1);
  EXPECT_EQ(pace.at_once(), MovePace::kMax / 2);
  Take(&pace, 4, 1'000'000);
  EXPECT_EQ(pace.at_once(), MovePace::kMin);
}

TEST(MovePace, GrowsAgainIfTheyAreAsSlowWithFewest) {
  MovePace pace;
  Take(&pace, 100, 100);
  Take(&pace, 100, 20'000);
  EXPECT_EQ(pace.at_once(), MovePace::kMax);
}

TEST(MovePace, WatchesOneKeyAtATime) {
  MovePace pace;
  pace.OnBegun("slow", 0);
  pace.OnBegun("other", 0);
  pace.OnEnded("other", 1'000'000);
  EXPECT_EQ(pace.at_once(), MovePace::kMin);
  pace.OnEnded("slow", 1);
  EXPECT_GT(pace.at_once(), MovePace::kMin);
}

}  // namespace
}  // namespace kindred
