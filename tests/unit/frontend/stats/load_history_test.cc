#include "stats/load_history.h"

#include <gtest/gtest.h>

#include <memory>
#include <vector>

namespace kindred {
namespace {

class LoadHistoryTest : public testing::Test {
 protected:
  static constexpr CommandRow kRead = {.name = "get", .flags = kFlagReadonly};
  static constexpr CommandRow kWrite = {.name = "set", .flags = kFlagWrite};
  static constexpr CommandRow kBlocking = {.name = "blpop", .flags = kFlagWrite | kFlagBlocking};
  static constexpr CommandRow kOther = {.name = "info"};

  void Count(const CommandRow& row, uint64_t calls, uint64_t us) {
    const auto times = std::make_unique<LatencyHistogram>();
    for (uint64_t i = 0; i < calls; ++i) times->Add(us * 1000);
    CommandTotals& totals = totals_.emplace_back();
    totals.row = &row;
    totals.calls = calls;
    totals.times.Add(*times);
  }
  LoadSample SampleAt(uint64_t at_ms) {
    history_.Add(totals_, {.at_ms = at_ms});
    return history_.Newest(1).at(0);
  }
  void SetUp() override { history_.Add(totals_, {}); }

  std::vector<CommandTotals> totals_;
  LoadHistory history_;
};

TEST_F(LoadHistoryTest, ASampleCoversOnlyTheTimeSinceTheLastOne) {
  Count(kWrite, 10, 50'000);
  EXPECT_EQ(SampleAt(1000).writes_per_s, 10u);
  Count(kRead, 200, 100);
  const LoadSample sample = SampleAt(3000);
  EXPECT_EQ(sample.reads_per_s, 100u);
  EXPECT_EQ(sample.writes_per_s, 0u);
  EXPECT_EQ(sample.p99_us, 100u);
}

TEST_F(LoadHistoryTest, MonitoringIsNoLoadAndBlockingIsNoLatency) {
  Count(kOther, 5, 100);
  Count(kBlocking, 1, 900'000);
  const LoadSample sample = SampleAt(1000);
  EXPECT_EQ(sample.reads_per_s + sample.writes_per_s, 1u);
  EXPECT_EQ(sample.p99_us, std::nullopt);
}

TEST_F(LoadHistoryTest, TheOldestSamplesAreDropped) {
  for (uint64_t second = 1; second <= LoadHistory::kSamplesMax + 1; ++second) {
    SampleAt(second * 1000);
  }
  const std::vector<LoadSample> all = history_.Newest(SIZE_MAX);
  ASSERT_EQ(all.size(), LoadHistory::kSamplesMax);
  EXPECT_EQ(all.front().at_ms, 2000u);
}

}  // namespace
}  // namespace kindred
