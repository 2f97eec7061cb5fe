#include "request/time_limit.h"

#include <gtest/gtest.h>

#include "tests/fixtures/node_fixture.h"

namespace kindred {

namespace {

class TimeLimitTest : public NodeFixture {
 protected:
  void SetUp() override { Start(3); }

  uint64_t LimitOf(const RequestCost& work, uint64_t deadline_ms = 0) {
    ExtendDeadline(&deadline_ms, {.view = &node_->view(), .timeout_ms = 100}, work);
    return deadline_ms;
  }
};

TEST_F(TimeLimitTest, AStepHasOneTimeoutUnlessItHadMore) {
  EXPECT_EQ(LimitOf({}), 100u);
  EXPECT_EQ(LimitOf({.written_keys = 1999, .tries = 5}), 100u);
  EXPECT_EQ(LimitOf({}, 700), 700u);
}

TEST_F(TimeLimitTest, GrowsWithTheWorkAndWithEachTry) {
  EXPECT_EQ(LimitOf({.written_keys = 4000}), 300u);
  EXPECT_EQ(LimitOf({.transaction_keys = 10'000}), 300u);
  EXPECT_EQ(LimitOf({.transaction_keys = 10'000, .tries = 1}), 500u);
  EXPECT_EQ(LimitOf({.value_bytes = 16 << 20}), 1124u);
}

TEST_F(TimeLimitTest, ATransactionKeepsItsKeysForABoundedTime) {
  EXPECT_EQ(LimitOf({.holds_keys = true, .tries = 1000}), 1000u);
  EXPECT_EQ(LimitOf({.transaction_keys = 1'000'000, .tries = 1000}), 300'100u);
}

}  // namespace

}  // namespace kindred
