#include "base/check.h"

#include <gtest/gtest.h>

namespace kindred {
namespace {

TEST(CheckDeathTest, SaysWhatAndWhereAndAborts) {
  CHECK(1 + 1 == 2);
  EXPECT_DEATH(CHECK(1 + 1 == 3), "check_test.cc:[0-9]+: CHECK\\(1 \\+ 1 == 3\\) failed");
}

// This test is linked as the server is, without fixtures/sabotage.cc.
TEST(SlowCheck, IsNotEvaluatedInTheServer) {
  int evaluations = 0;
  const auto fails = [&] { return ++evaluations < 0; };
  SLOW_CHECK(fails());
  EXPECT_EQ(evaluations, 0);
}

}  // namespace
}  // namespace kindred
