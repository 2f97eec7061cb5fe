#include "rocks/write_throttle.h"

#include <gtest/gtest.h>

#include "tests/fixtures/database_fixture.h"

namespace kindred {
namespace {

using std::chrono::seconds;

constexpr WriteThrottle::TimePoint kThrottleStart{seconds(100)};

// What one writer gets through in ten seconds.
double MibPerSecond(WriteThrottle& throttle, decltype(&WriteThrottle::ChargeClient) charge) {
  int writes = 0;
  for (auto now = kThrottleStart; now < kThrottleStart + seconds(10); ++writes)
    now += (throttle.*charge)(1 << 16, now);
  return writes / 160.0;
}

TEST(WriteThrottle, EachTenthOfPressureHalvesTheRate) {
  for (const auto& [pressure, mib] : {std::pair(0.4, 64.0), {0.5, 32.0}, {1.0, 1.0}}) {
    WriteThrottle throttle;
    throttle.SetPressure(pressure);
    EXPECT_NEAR(MibPerSecond(throttle, &WriteThrottle::ChargeClient), mib, mib / 50);
    EXPECT_NEAR(MibPerSecond(throttle, &WriteThrottle::ChargeCommit), 4 * mib, mib / 10);
    EXPECT_EQ(std::chrono::round<seconds>(throttle.throttled()), seconds(10));
  }
}

TEST(WriteThrottle, WritersBelowTheRateDoNotWait) {
  WriteThrottle throttle;
  EXPECT_EQ(throttle.ChargeClient(1 << 30, kThrottleStart), seconds(0));
  throttle.SetPressure(1);
  EXPECT_EQ(throttle.ChargeClient(10'000, kThrottleStart), seconds(0));
  EXPECT_EQ(throttle.throttled(), seconds(0));
}

TEST(WriteThrottle, AHugeWriteCausesABoundedWait) {
  WriteThrottle throttle;
  throttle.SetPressure(1);
  EXPECT_EQ(throttle.ChargeClient(1 << 30, kThrottleStart), WriteThrottle::kClientWaitMax);
  EXPECT_EQ(throttle.ChargeCommit(1 << 30, kThrottleStart), WriteThrottle::kCommitWaitMax);
}

using CompactionPressureTest = DatabaseFixture;

TEST_F(CompactionPressureTest, RisesInSmallStepsWithTheFilesOfLevel0) {
  rocksdb::DB& db = *database_.db;
  ASSERT_TRUE(db.SetOptions(records_, {{"disable_auto_compactions", "true"}}).ok());
  double pressure = 0;
  for (int files = 1; files < db.GetOptions(records_).level0_slowdown_writes_trigger; ++files) {
    ASSERT_TRUE(db.Put({}, records_, "key", "value").ok());
    ASSERT_TRUE(db.Flush({}, records_).ok());
    const double next = CompactionPressure(db, records_, SmallSettings().memtable_bytes);
    EXPECT_NEAR(next, pressure, 0.1);
    pressure = next;
  }
  EXPECT_EQ(pressure, 1);
}

}  // namespace
}  // namespace kindred
