#include "repair/pacer.h"

#include <gtest/gtest.h>

namespace kindred {
namespace {

class PacerTest : public testing::Test {
 protected:
  // Clients wait so long on average; 0: there are none.
  void Pass(uint64_t ms, uint64_t wait_ms, bool is_active) {
    for (const uint64_t end_ms = now_ms_ + ms; now_ms_ < end_ms; now_ms_ += Pacer::kWindowMs) {
      if (is_active) pacer_.NoteActivity();
      pacer_.NoteWaits(wait_ms == 0 ? 0 : 100, 100 * wait_ms, now_ms_);
    }
  }

  Pacer pacer_;
  uint64_t now_ms_ = 1'000'000;
};

TEST_F(PacerTest, WithoutClientsNothingRests) {
  Pass(1000, 2, false);
  EXPECT_GT(pacer_.RestMs(1000, 100'000), 0u);
  Pass(1500, 0, true);
  EXPECT_EQ(pacer_.percent(), Pacer::kFull);
  EXPECT_EQ(pacer_.RestMs(1000, 100'000), 0u);
}

TEST_F(PacerTest, BesideClientsWorkBeginsSlowlyAndSpeedsUpWhileTheyAreUnharmed) {
  Pass(1000, 2, false);
  EXPECT_LT(pacer_.percent(), Pacer::kMildFloor);
  Pass(6000, 2, true);
  EXPECT_EQ(pacer_.percent(), Pacer::kFull);
}

TEST_F(PacerTest, HowFarItFallsDependsOnTheHarm) {
  Pass(1000, 2, false);
  Pass(6000, 2, true);
  Pass(200, 4, true);
  EXPECT_EQ(pacer_.percent(), Pacer::kMildFloor);
  Pass(5000, 50, true);
  EXPECT_EQ(pacer_.percent(), Pacer::kFloor);
  pacer_.set_floor(Pacer::kCatchUpFloor);
  Pass(500, 50, true);
  EXPECT_EQ(pacer_.percent(), Pacer::kCatchUpFloor);
}

TEST_F(PacerTest, OneStallDoesNotMakeHarmUsual) {
  Pass(1000, 2, false);
  Pass(100, 500, false);
  Pass(5000, 4, true);
  EXPECT_EQ(pacer_.percent(), Pacer::kMildFloor);
}

TEST_F(PacerTest, ALoadThatHasChangedBecomesUsual) {
  Pass(1000, 2, false);
  Pass(240'000, 20, true);
  EXPECT_EQ(pacer_.percent(), Pacer::kFull);
}

}  // namespace
}  // namespace kindred
