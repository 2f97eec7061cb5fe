#include "disk/sync_spacing.h"

#include <gtest/gtest.h>

#include <functional>
#include <random>

namespace kindred {
namespace {

using namespace std::chrono_literals;

class SyncSpacingTest : public testing::Test {
 protected:
  using Load = std::function<size_t(double gap_s)>;  // the writes between two syncs

  Load OpenLoop(double rate) {
    return [this, rate](double gap_s) {
      return std::poisson_distribution<size_t>(rate * gap_s)(random_);
    };
  }
  static Load ClosedLoop(size_t clients) {
    return [clients](double) { return clients; };
  }

  // Of a minute.
  double SpacedShare(const Load& load, std::chrono::microseconds sync_time = 700us) {
    std::chrono::duration<double> spaced{};
    for (const auto end = now_ + 60s; now_ < end;) {
      const std::chrono::microseconds step = spacing_.is_on() ? 3ms : sync_time;
      if (spacing_.is_on()) spaced += step;
      now_ += step;
      if (const size_t writes = load(step / 1.0s)) spacing_.OnSync(writes, now_);
    }
    return spaced / 60s;
  }

 private:
  std::mt19937 random_{1};
  SyncSpacing::Clock::time_point now_{1h};
  SyncSpacing spacing_{3ms};
};

TEST_F(SyncSpacingTest, RandomArrivalsAreSpaced) {
  for (double rate : {1000, 4000, 9000, 2000}) EXPECT_GT(SpacedShare(OpenLoop(rate)), 0.8) << rate;
}

TEST_F(SyncSpacingTest, WaitingClientsLoseAlmostNothing) {
  for (size_t clients : {2, 4, 7}) {
    SpacedShare(OpenLoop(3000));
    EXPECT_LT(SpacedShare(ClosedLoop(clients)), 0.025) << "the change of load, " << clients;
    EXPECT_LT(SpacedShare(ClosedLoop(clients)), 0.005) << clients;
  }
}

TEST_F(SyncSpacingTest, OneClientNeverWaits) { EXPECT_EQ(SpacedShare(ClosedLoop(1)), 0); }
TEST_F(SyncSpacingTest, ALightLoadNeverWaits) { EXPECT_EQ(SpacedShare(OpenLoop(200)), 0); }
TEST_F(SyncSpacingTest, AHeavyLoadNeverWaits) { EXPECT_EQ(SpacedShare(OpenLoop(30'000)), 0); }
TEST_F(SyncSpacingTest, ASlowDiskNeedsNone) { EXPECT_EQ(SpacedShare(OpenLoop(3000), 3ms), 0); }

}  // namespace
}  // namespace kindred
