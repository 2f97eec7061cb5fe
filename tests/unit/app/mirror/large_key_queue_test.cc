#include "mirror/large_key_queue.h"

#include <gtest/gtest.h>

namespace kindred {
namespace {

const LargeKeyQueue::Key kBusy = {0, "busy"}, kOther = {0, "other"};

TEST(LargeKeyQueue, AKeyThatChangesDuringItsCopyRestsWhileOthersGoOn) {
  LargeKeyQueue queue;
  queue.Add(kBusy, 0, 100);
  EXPECT_EQ(queue.Begin(0, 100), kBusy);
  queue.Add(kBusy, 0, 110);
  queue.Add(kOther, 0, 120);
  queue.End(kBusy, true, 150);
  EXPECT_EQ(queue.OldestMs(), 110);
  EXPECT_EQ(queue.Begin(0, 150), kOther);
  queue.End(kOther, true, 160);
  EXPECT_FALSE(queue.AddAgain(kOther, 160, true));
  EXPECT_EQ(queue.Begin(0, 199), std::nullopt);
  EXPECT_EQ(queue.Begin(0, 200), kBusy);
}

TEST(LargeKeyQueue, ABusyKeyCanWaitForAPassAndHurryForASwitchOver) {
  LargeKeyQueue queue;
  queue.SetPace(LargeKeyQueue::Pace::kNotNow);
  queue.Add(kBusy, 1, 0);
  EXPECT_EQ(queue.Begin(1, 0), kBusy);
  EXPECT_TRUE(queue.AddAgain(kBusy, 10, true));
  EXPECT_EQ(queue.WorkMs(2000), 4000);
  EXPECT_FALSE(queue.HasOnlyBusyKeys());
  queue.End(kBusy, true, 3000);
  EXPECT_TRUE(queue.HasOnlyBusyKeys());
  EXPECT_EQ(queue.new_keys(), 0);
  EXPECT_EQ(queue.WorkMs(3000), 3000);
  EXPECT_EQ(queue.Begin(1, 99'000), std::nullopt);
  queue.SetPace(LargeKeyQueue::Pace::kAtOnce);
  EXPECT_EQ(queue.Begin(1, 3000), kBusy);
}

TEST(LargeKeyQueue, AKeyChangesLanesOnlyBetweenCopies) {
  LargeKeyQueue queue;
  queue.Add(kBusy, 0, 100);
  queue.Add(kBusy, 1, 100);
  EXPECT_EQ(queue.Begin(0, 100), std::nullopt);
  EXPECT_EQ(queue.Begin(1, 100), kBusy);
  queue.Add(kBusy, 0, 100);
  EXPECT_EQ(queue.Begin(0, 100), std::nullopt);
  queue.End(kBusy, true, 100);
  EXPECT_EQ(queue.Begin(0, 100), kBusy);
}

TEST(LargeKeyQueue, AFailedCopyIsRepeatedAndKeepsItsAge) {
  LargeKeyQueue queue;
  queue.Add(kBusy, 0, 100);
  EXPECT_EQ(queue.Begin(0, 200), kBusy);
  queue.End(kBusy, false, 200);
  EXPECT_EQ(queue.OldestMs(), 100);
  EXPECT_EQ(queue.Begin(0, 200), kBusy);
}

TEST(LargeKeyQueue, OnlyAChangeOrADifferenceNeedsACopy) {
  LargeKeyQueue queue;
  const auto next_needs_copy = [&] {
    return queue.Begin(0, 0) == kBusy && queue.TakeNeedsCopy(kBusy);
  };
  queue.Add(kBusy, 0, 0);
  queue.Add(kBusy, 0, 0, /*needs_copy=*/false);
  EXPECT_TRUE(next_needs_copy());
  queue.Add(kBusy, 0, 0, /*needs_copy=*/false);
  queue.End(kBusy, true, 0);
  EXPECT_FALSE(next_needs_copy());
  queue.End(kBusy, false, 0);
  EXPECT_TRUE(next_needs_copy());
  queue.Add(kBusy, 0, 0);
  queue.End(kBusy, true, 0);
  EXPECT_TRUE(next_needs_copy());
}

}  // namespace
}  // namespace kindred
