// What linking fixtures/sabotage.cc changes. The tests of base/ show the server's side.
#include "request/rules.h"

#include <gtest/gtest.h>

#include "base/check.h"

namespace kindred {
namespace {

TEST(Rules, HoldUntilATestTurnsThemOff) {
  Rules rules;
  EXPECT_FALSE(Sabotaged(rules.guard));
  rules.guard = false;
  EXPECT_TRUE(Sabotaged(rules.guard));
}

TEST(SlowCheckDeathTest, IsACheckInATestProgram) {
  SLOW_CHECK(1 + 1 == 2);
  EXPECT_DEATH(SLOW_CHECK(1 + 1 == 3), "CHECK\\(1 \\+ 1 == 3\\) failed");
}

}  // namespace
}  // namespace kindred
