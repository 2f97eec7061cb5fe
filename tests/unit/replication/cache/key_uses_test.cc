#include "cache/key_uses.h"

#include <gtest/gtest.h>

#include <string>
#include <thread>
#include <vector>

namespace kindred {
namespace {

class KeyUsesTest : public testing::Test {
 protected:
  static constexpr uint64_t kMinuteMs = 60'000;

  static std::vector<uint32_t> Hash(int key) { return {KeyUses::HashOf(std::to_string(key), 0)}; }
  void Use(int key, int times = 1) {
    for (int i = 0; i < times; ++i) uses_.Count(Hash(key));
  }
  void UseAll(int from, int to, int times = 1) {
    for (int key = from; key < to; ++key) Use(key, times);
  }
  KeyUsage Of(int key) const { return uses_.Find(Hash(key)).front(); }
  uint32_t FrequencyOf(int key) const { return Of(key).counter / KeyUsage::kUnit; }
  int Known(int from, int to) const {
    int known = 0;
    for (int key = from; key < to; ++key) known += Of(key).is_known() ? 1 : 0;
    return known;
  }

  KeyUses uses_;
};

TEST_F(KeyUsesTest, RanksByTheLastUseOrByFrequency) {
  Use(1, 4);
  uses_.set_uptime_ms(500);
  Use(2, 3);
  uses_.set_uptime_ms(2500);
  EXPECT_EQ(Of(2).idle_tenths, 20u);
  EXPECT_GT(Of(2).Rank(false), Of(1).Rank(false));
  EXPECT_LT(Of(2).Rank(true), Of(1).Rank(true));
  uses_.set_uptime_ms(kMinuteMs * 60 * 24 * 300);
  for (bool by_frequency : {false, true})
    EXPECT_GT(Of(1).Rank(by_frequency), Of(3).Rank(by_frequency));
}

TEST_F(KeyUsesTest, TheClockMayTurnOver) {
  constexpr uint64_t kTurnMs = uint64_t{100} << 28;
  uses_.set_uptime_ms(kTurnMs - 1000);
  Use(1);
  uses_.set_uptime_ms(kTurnMs + 1000);
  EXPECT_EQ(Of(1).idle_tenths, 20u);
}

TEST_F(KeyUsesTest, AFrequencyGrowsAsInRedis) {
  for (int times : {1, 2, 100, 100'000, 400'000}) Use(times, times);
  EXPECT_EQ(FrequencyOf(1), 5u);
  EXPECT_EQ(FrequencyOf(2), 6u);
  EXPECT_NEAR(FrequencyOf(100), 10, 1);
  EXPECT_NEAR(FrequencyOf(100'000), 146, 5);
  EXPECT_EQ(FrequencyOf(400'000), 255u);
}

TEST_F(KeyUsesTest, AKeyThatIsNotUsedLosesFrequency) {
  uses_.set_rules({.log_factor = 0, .decay_minutes = 2});
  Use(1, 11);
  uses_.set_uptime_ms(6 * kMinuteMs);
  EXPECT_EQ(FrequencyOf(1), 12u);
  uses_.set_uptime_ms(600 * kMinuteMs);
  EXPECT_EQ(FrequencyOf(1), 0u);
  Use(1);
  EXPECT_EQ(FrequencyOf(1), 6u) << "not below a new key";
}

TEST_F(KeyUsesTest, TheUsesOfSeveralNodesAddUp) {
  Use(0, 3000);
  UseAll(1, 3, 1000);
  uses_.set_uptime_ms(1000);
  Use(3, 1000);
  uses_.set_uptime_ms(3000);
  KeyUsage sum = Of(4);
  for (int key : {1, 3, 2, 5}) sum.Add(Of(key), 10);
  EXPECT_NEAR(sum.counter, Of(0).counter, KeyUsage::kUnit);
  EXPECT_EQ(sum.idle_tenths, 20u);
}

TEST_F(KeyUsesTest, ForgetsNothingWhileItGrowsUnderSeveralThreads) {
  uses_.set_bytes_max(64 << 20);
  std::thread other([this] { UseAll(0, 100'000); });
  UseAll(100'000, 200'000);
  other.join();
  // Two threads may compete for the last cell of a bucket.
  EXPECT_GE(Known(0, 200'000), 199'900);
  EXPECT_LT(Known(200'000, 300'000), 20);
}

TEST_F(KeyUsesTest, AtItsLimitItForgetsTheOldestButOverstatesNoIdleTime) {
  for (int second = 0; second < 30; ++second) {
    UseAll(second * 10'000, (second + 1) * 10'000);
    uses_.set_uptime_ms(uint64_t{1000} * (second + 1));
  }
  EXPECT_EQ(uses_.bytes(), KeyUses::kLeastLimitBytes);
  EXPECT_LT(Known(0, 10'000), 100);
  EXPECT_GT(Known(250'000, 300'000), 49'900);
  for (int key = 0; key < 300'000; key += 97) {
    ASSERT_LE(Of(key).idle_tenths_min, 300u - key / 10'000 * 10);
    ASSERT_GT(Of(key).idle_tenths_min, 0u);
  }
}

TEST_F(KeyUsesTest, ByFrequencyAScanDisplacesNoKeyThatWasUsedTwice) {
  uses_.set_rules({.by_frequency = true});
  UseAll(0, 10'000, 2);
  uses_.set_uptime_ms(1000);
  UseAll(10'000, 300'000);
  EXPECT_EQ(Known(0, 10'000), 10'000);
}

}  // namespace
}  // namespace kindred
