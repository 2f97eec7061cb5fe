#include "disk/gathering.h"

#include <gtest/gtest.h>

#include <chrono>

namespace kindred {
namespace {

using std::chrono::microseconds;

TEST(Gathering, WhoWasAloneWaitsForNobody) {
  EXPECT_EQ(NextGathering(1, 0, microseconds(300)).batches, 1u);
  EXPECT_EQ(NextGathering(1, 5, microseconds(300)).batches, 1u);
}

TEST(Gathering, ThoseWhoSharedASyncAreWaitedForFourSyncsLong) {
  const Gathering few = NextGathering(5, 0, microseconds(300));
  EXPECT_EQ(few.batches, 5u);
  EXPECT_EQ(few.longest, microseconds(1200));
  EXPECT_EQ(NextGathering(5, 0, microseconds(30'000)).longest, microseconds(2000));
}

TEST(Gathering, NobodyWaitsForMoreThanSixteen) {
  EXPECT_EQ(NextGathering(500, 0, microseconds(300)).batches, 16u);
  EXPECT_EQ(NextGathering(31, 9, microseconds(300)).batches, 16u);
}

TEST(Gathering, UnlessACrowdKeepsComing) {
  EXPECT_EQ(NextGathering(40, 9, microseconds(300)).batches, 40u);
  EXPECT_EQ(NextGathering(500, 9, microseconds(300)).batches, 64u);
}

TEST(Gathering, ManyWhoKeepComingShareALaterSync) {
  const Gathering busy = NextGathering(9, 2, microseconds(300));
  EXPECT_EQ(busy.batches, 16u);
  EXPECT_EQ(busy.longest, microseconds(2000));
}

TEST(Gathering, WhereAllWereInTheGroupNoOthersAreExpected) {
  EXPECT_EQ(NextGathering(9, 0, microseconds(300)).batches, 9u);
}

TEST(GatheringBudget, BoundsTheTimeThatIsWaitedInVain) {
  const auto gatherings_in_ten_seconds = [](microseconds in_vain, int every = 1) {
    GatheringBudget budget;
    int count = 0;
    for (int ms = 0; ms < 10'000; ms += 2) {
      const GatheringBudget::Clock::time_point now(std::chrono::milliseconds(60'000 + ms));
      if (!budget.Allows(now)) continue;
      budget.Note(count % every == 0 ? Gathered{false, in_vain} : Gathered{true}, now);
      ++count;
    }
    return count;
  };
  EXPECT_EQ(gatherings_in_ten_seconds(microseconds(50)), 5000);
  EXPECT_NEAR(gatherings_in_ten_seconds(microseconds(1000)), 400, 5);
  EXPECT_EQ(gatherings_in_ten_seconds(microseconds(1000), 5), 5000) << "the others have paid";
}

}  // namespace
}  // namespace kindred
