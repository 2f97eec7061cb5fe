// The value log in the worlds of log_world.h. VLOG_FROM and VLOG_SEEDS choose other seeds.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <string>

#include "tests/sim/seeds.h"
#include "tests/unit/storage/vlog/log_world.h"

namespace kindred {
namespace {

// Empty: nothing went wrong.
std::string FailureOf(uint64_t seed, const LogRules& rules = {}) {
  try {
    LogWorld world(seed, LogScenario::Draw(seed), rules);
    world.RunWithFaults(1500);
    world.DeleteAllAndCheckThatNothingStays();
  } catch (const std::string& failure) {
    return failure;
  }
  return "";
}

TEST(SeededLog, KeepsEveryValueAndLeaksNothing) {
  const uint64_t from = FromEnvironment("VLOG_FROM", 1);
  for (uint64_t seed = from; seed < from + FromEnvironment("VLOG_SEEDS", 100); ++seed)
    EXPECT_EQ(FailureOf(seed), "") << "seed " << seed;
}

struct LogSabotage {
  const char* name;
  Rule LogRules::*rule;
};

constexpr LogSabotage kLogSabotages[] = {
    {"SyncBodiesFirst", &LogRules::sync_bodies_first},
    {"CutAtMissingBody", &LogRules::cut_at_missing_body},
    {"WriteAgain", &LogRules::write_again},
    {"CheckOnDevice", &LogRules::check_on_device},
    {"ChecksumHasPlace", &LogRules::checksum_has_place},
    {"CheckMoves", &LogRules::check_moves},
    {"AskHeaders", &LogRules::ask_headers},
    {"FreeAfterSync", &LogRules::free_after_sync},
    {"FreeAfterSnapshots", &LogRules::free_after_snapshots},
    {"CheckAfterMending", &LogRules::check_after_mending},
};
static_assert(std::size(kLogSabotages) * sizeof(Rule) == sizeof(LogRules));

class SabotagedLog : public testing::TestWithParam<LogSabotage> {};

TEST_P(SabotagedLog, IsCaughtBySomeSeed) {
  LogRules rules;
  rules.*GetParam().rule = false;
  for (uint64_t seed = 0; seed < 2000; seed += LogScenario::kStormEvery) {
    const std::string failure = FailureOf(seed, rules);
    if (failure.empty()) continue;
    fmt::print("seed {}: {}\n", seed, failure);
    EXPECT_EQ(FailureOf(seed), "") << "seed " << seed;
    return;
  }
  FAIL();
}

INSTANTIATE_TEST_SUITE_P(Rules, SabotagedLog, testing::ValuesIn(kLogSabotages),
                         [](const auto& each) { return std::string(each.param.name); });

constexpr LogScenario kSteady = {.workload = {.keys = 1000, .body_bytes = 500},
                                 .segment_bytes = 8u << 10};

TEST(SteadyLog, RandomOverwritesTakeBoundedSpaceAndMoveLessThanTheyWrite) {
  LogWorld world(1, kSteady);
  for (size_t key = 0; key < 1000; ++key) world.Change(key);
  const uint64_t live = world.Look().live_bytes;
  Random random(1);
  uint64_t most = 0;
  for (int i = 0; i < 3000; ++i) {
    world.Change(random.Below(1000));
    most = std::max(most, world.file_bytes());
  }
  world.CheckAll();
  EXPECT_LT(most, live * 3 / 2 + 10 * world.unit_bytes());
  EXPECT_GT(world.moved_bytes(), 0u);
  EXPECT_LT(world.moved_bytes(), 3 * live);
}

TEST(SteadyLog, ColdBodiesBesideHotKeysMoveAtMostOnce) {
  constexpr size_t kHot = 10, kCold = 500;
  LogWorld world(1, kSteady);
  for (size_t key = kHot; key < kHot + kCold; ++key) {
    for (const size_t each : {key, key % kHot, (key + 5) % kHot}) world.Change(each);
  }
  for (size_t i = 0; i < 3000; ++i) world.Change(i % kHot);
  world.CheckAll();
  EXPECT_GT(world.moved_bytes(), 0u);
  EXPECT_LT(world.moved_bytes(), world.Look().live_bytes);
}

TEST(SteadyLog, HugeBodiesNeverMove) {
  LogScenario scenario = kSteady;
  scenario.workload = {.keys = 30, .body_bytes = 20'000};
  LogWorld world(1, scenario);
  Random random(1);
  for (int i = 0; i < 300; ++i) world.Change(random.Below(30));
  EXPECT_EQ(world.moved_bytes(), 0u);
  EXPECT_LT(world.file_bytes(), world.Look().live_bytes * 5 / 4);
}

}  // namespace
}  // namespace kindred
