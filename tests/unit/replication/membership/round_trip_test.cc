#include "membership/round_trip.h"

#include <gtest/gtest.h>

namespace kindred {
namespace {

TEST(RoundTrip, FallsAtOnceAndRisesOnlyIfThatLasts) {
  RoundTrip trip;
  EXPECT_TRUE(trip.Add(5000, 0));
  EXPECT_EQ(trip.ms(), RoundTrip::kMsMax);
  EXPECT_TRUE(trip.Add(40, 250));
  for (uint64_t beat = 2; beat < 9; ++beat) EXPECT_FALSE(trip.Add(150, beat * 250));
  EXPECT_TRUE(trip.Add(150, 2250));
  EXPECT_EQ(trip.ms(), 150u);
}

TEST(RoundTrip, IgnoresShortLinksJitterAndABurstOfLateAnswers) {
  EXPECT_FALSE(RoundTrip().Add(RoundTrip::kMsMin - 1, 0));
  RoundTrip trip;
  trip.Add(42, 0);
  EXPECT_FALSE(trip.Add(40, 250));
  for (int i = 0; i < 20; ++i) EXPECT_FALSE(trip.Add(3000, 4000));
}

}  // namespace

}  // namespace kindred
