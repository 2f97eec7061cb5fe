#include "disk/memory_odds.h"

#include <gtest/gtest.h>

namespace kindred {
namespace {

// How many of `wants` look-ups are taken, where this fraction of the records is in memory.
int Looks(MemoryOdds& odds, int wants, int found_in_100) {
  int looks = 0;
  for (int i = 0; i < wants; ++i) {
    if (!odds.IsWorthALook()) continue;
    odds.Note(looks++ * 37 % 100 < found_in_100);
  }
  return looks;
}

TEST(MemoryOdds, LooksWhereMostIsThere) {
  MemoryOdds odds;
  EXPECT_EQ(Looks(odds, 1000, 100), 1000);
  EXPECT_EQ(Looks(odds, 1000, 60), 1000);
}

TEST(MemoryOdds, GivesUpWhereLittleIsThereAndNoticesWhenMoreComes) {
  MemoryOdds odds;
  Looks(odds, 1000, 5);
  EXPECT_LT(Looks(odds, 1000, 5), 100);
  Looks(odds, 1000, 90);
  EXPECT_EQ(Looks(odds, 1000, 90), 1000);
}

}  // namespace
}  // namespace kindred
