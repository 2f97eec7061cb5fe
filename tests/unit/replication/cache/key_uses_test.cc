#include "cache/key_uses.h"

#include <gtest/gtest.h>

namespace kindred {
namespace {

constexpr uint64_t kMinuteMs = 60'000;
constexpr uint64_t kStartMs = 1000 * kMinuteMs;
using By = KeyUses::By;

uint32_t UsedTimes(KeyUses& uses, int times) {
  uint32_t use = uses.First();
  for (int i = 0; i < times; ++i) use = uses.After(use);
  return use;
}

TEST(KeyUses, ByTimeTheLatestUseIsWorthMost) {
  KeyUses uses;
  uses.Set({.by = By::kTime}, kStartMs);
  const uint32_t early = UsedTimes(uses, 100);
  uses.Set({.by = By::kTime}, kStartMs + 500);
  const uint32_t late = UsedTimes(uses, 1);
  uses.Set({.by = By::kTime}, kStartMs + 2500);
  EXPECT_GT(uses.WorthOf(late), uses.WorthOf(early));
  EXPECT_EQ(uses.IdleMs(early), 2500u);
  EXPECT_EQ(uses.IdleMs(late), 2000u);
}

TEST(KeyUses, WhatIsInMemoryIsWorthMoreThanNothing) {
  KeyUses uses;
  for (By by : {By::kTime, By::kFrequency}) {
    uses.Set({.by = by}, kStartMs);
    const uint32_t use = uses.First();
    for (uint64_t days = 0; days < 100; ++days) {
      uses.Set({.by = by}, kStartMs + days * 24 * 60 * kMinuteMs);
      EXPECT_GT(uses.WorthOf(use), 0u);
    }
  }
}

TEST(KeyUses, AWorthThatIsTakenOverIsAsMuch) {
  KeyUses uses;
  for (By by : {By::kTime, By::kFrequency}) {
    uses.Set({.by = by}, kStartMs);
    for (uint32_t worth : {1u, 100u, 256u}) EXPECT_EQ(uses.WorthOf(uses.UseOf(worth)), worth);
  }
}

TEST(KeyUses, TheClockMayTurnOver) {
  constexpr uint64_t kTurnMs = (uint64_t{1} << KeyUses::kBits) * 100;
  KeyUses uses;
  uses.Set({.by = By::kTime}, kTurnMs - 1000);
  const uint32_t use = uses.First();
  uses.Set({.by = By::kTime}, kTurnMs + 1000);
  EXPECT_EQ(uses.IdleMs(use), 2000u);
}

TEST(KeyUses, AFrequencyGrowsTheMoreSlowlyTheLargerItIs) {
  KeyUses uses;
  uses.Set({.by = By::kFrequency}, kStartMs);
  EXPECT_EQ(uses.FrequencyOf(uses.First()), 5u);
  EXPECT_EQ(uses.FrequencyOf(UsedTimes(uses, 1)), 6u);
  const uint32_t hundred = uses.FrequencyOf(UsedTimes(uses, 100));
  const uint32_t many = uses.FrequencyOf(UsedTimes(uses, 100'000));
  EXPECT_GT(hundred, 6u);  // Redis's table says about 10,
  EXPECT_LT(hundred, 20u);
  EXPECT_GT(many, 100u);  // and about 142
  EXPECT_LT(many, 200u);
  EXPECT_EQ(uses.FrequencyOf(UsedTimes(uses, 10'000'000)), 255u);
}

TEST(KeyUses, AKeyThatIsNotUsedLosesFrequency) {
  KeyUses uses;
  const KeyUses::Rules rules{.by = By::kFrequency, .log_factor = 0, .decay_minutes = 2};
  uses.Set(rules, kStartMs);
  const uint32_t use = UsedTimes(uses, 15);
  EXPECT_EQ(uses.FrequencyOf(use), 20u);
  uses.Set(rules, kStartMs + 6 * kMinuteMs);
  EXPECT_EQ(uses.FrequencyOf(use), 17u);
  EXPECT_EQ(uses.FrequencyOf(uses.After(use)), 18u);
  uses.Set(rules, kStartMs + 600 * kMinuteMs);
  EXPECT_EQ(uses.FrequencyOf(use), 0u);
}

}  // namespace
}  // namespace kindred
