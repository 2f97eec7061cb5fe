#include "tools/progress.h"

#include <gtest/gtest.h>

namespace kindred {
namespace {

TEST(Progress, WhatIsLeftFollowsFromTheRateSoFar) {
  EXPECT_EQ(ProgressText({25, 100, 10}), "25 %, about 30 s left");
  EXPECT_EQ(ProgressText({1, 100, 10}), "1 %, about 17 min left");
  EXPECT_EQ(ProgressText({1, 1000, 60}), "0 %, about 17 h left");
  EXPECT_EQ(ProgressText({99, 100, 10, "12 keys healed"}), "99 %, 12 keys healed, about 1 s left");
}

TEST(Progress, BytesComeWithTheirRate) {
  EXPECT_EQ(ProgressText({25, 100, 10, "", 3 << 20}),
            "25 %, 3.0 MiB at 307.2 KiB/s, about 30 s left");
  EXPECT_EQ(ProgressText({25, 100, 0, "", 100}), "25 %, 100 B");
}

TEST(Progress, NobodyGuessesBeforeThereIsARate) {
  EXPECT_EQ(ProgressText({0, 100, 10}), "0 %");
  EXPECT_EQ(ProgressText({50, 100, 0}), "50 %");
  EXPECT_EQ(ProgressText({5, 0, 9}), "0 %");
}

TEST(Progress, WhatIsUnderWayIsNotThereYet) {
  EXPECT_EQ(ProgressText({100, 100, 0}), "99 %");
  EXPECT_EQ(ProgressText({120, 100, 0}), "99 %");
}

TEST(Progress, TheBarIsAlwaysAsWide) {
  EXPECT_EQ(ProgressBar({0, 10}), "[" + std::string(40, '.') + "] 0 %");
  EXPECT_EQ(ProgressBar({5, 10}), "[" + std::string(20, '#') + std::string(20, '.') + "] 50 %");
}

}  // namespace
}  // namespace kindred
