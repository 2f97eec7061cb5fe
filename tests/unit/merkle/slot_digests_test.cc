#include "merkle/slot_digests.h"

#include <gtest/gtest.h>

namespace kindred {
namespace {

constexpr uint16_t kSlot = 5;

TEST(SlotDigests, ASlotIsNotKnownBeforeItHasBeenCounted) {
  SlotDigests digests;
  EXPECT_FALSE(digests.follows());
  const uint64_t count = digests.BeginCount(kSlot);
  EXPECT_TRUE(digests.follows());
  digests.Count(count, kSlot, "a", {10});
  digests.Count(count, kSlot, "b", {20});
  EXPECT_FALSE(digests.Of(kSlot).has_value());
  digests.EndCount(count, kSlot);
  EXPECT_EQ(digests.Of(kSlot), 30u);
  EXPECT_FALSE(digests.Of(kSlot + 1).has_value());
}

TEST(SlotDigests, ChangesAreFollowed) {
  SlotDigests digests;
  digests.EndCount(digests.BeginCount(kSlot), kSlot);
  digests.OnChange(kSlot, "a", {0}, {7});
  digests.OnChange(kSlot, "b", {0}, {5});
  digests.OnChange(kSlot, "a", {7}, {9});
  digests.OnChange(kSlot, "b", {5}, {0});
  EXPECT_EQ(digests.Of(kSlot), 9u);
}

TEST(SlotDigests, OfWhatChangesDuringACountTheLastCounts) {
  SlotDigests digests;
  const uint64_t count = digests.BeginCount(kSlot);
  digests.Count(count, kSlot, "read before", {1});
  digests.OnChange(kSlot, "read after", {2}, {20});
  digests.Count(count, kSlot, "read after", {2});
  digests.OnChange(kSlot, "new", {0}, {300});
  digests.OnChange(kSlot, "new", {300}, {400});
  digests.EndCount(count, kSlot);
  EXPECT_EQ(digests.Of(kSlot), 421u);
}

TEST(SlotDigests, ThereIsOneCountOfASlotAtATime) {
  SlotDigests digests;
  const uint64_t first = digests.BeginCount(kSlot);
  EXPECT_EQ(digests.BeginCount(kSlot), 0u);
  digests.Forget();
  const uint64_t second = digests.BeginCount(kSlot);
  EXPECT_NE(second, 0u);
  digests.Count(first, kSlot, "a", {10});
  digests.EndCount(first, kSlot);
  EXPECT_FALSE(digests.Of(kSlot).has_value()) << "the first one is worth nothing any more";
  digests.Count(second, kSlot, "a", {10});
  digests.EndCount(second, kSlot);
  EXPECT_EQ(digests.Of(kSlot), 10u);
}

TEST(SlotDigests, AKeyThatChangesAfterItWasReadCountsOnce) {
  SlotDigests digests;
  const uint64_t count = digests.BeginCount(kSlot);
  digests.Count(count, kSlot, "a", {10});
  digests.Count(count, kSlot, "b", {20});
  digests.OnChange(kSlot, "a", {10}, {11});
  digests.OnChange(kSlot, "b", {20}, {0});
  digests.EndCount(count, kSlot);
  EXPECT_EQ(digests.Of(kSlot), 11u);
}

TEST(SlotDigests, WhatWasCountedIsGoneOnWithInTheNextLife) {
  SlotDigests after;
  after.Restore(kSlot, 10);
  after.OnChange(kSlot, "a", {10, true}, {11, true});
  EXPECT_EQ(after.Of(kSlot), 11u);
  EXPECT_EQ(after.Of(kSlot + 1), std::nullopt);
}

// Who counts it in the next life finds what is dead, so that it can go.
TEST(SlotDigests, ARestoredSlotWithDeadRecordsIsCountedAnew) {
  SlotDigests digests;
  digests.Restore(kSlot, 7, 1);
  digests.Restore(kSlot + 1, 8, 0);
  digests.ForgetDead();
  EXPECT_EQ(digests.Of(kSlot), std::nullopt);
  EXPECT_EQ(digests.Of(kSlot + 1), 8u);
}

TEST(SlotDigests, WhoForgetsTheDeadKnowsTheOtherSlots) {
  SlotDigests digests;
  for (const uint16_t slot : {kSlot, uint16_t{kSlot + 1}}) {
    digests.EndCount(digests.BeginCount(slot), slot);
  }
  digests.OnChange(kSlot, "a", {}, {7, false});
  digests.OnChange(kSlot + 1, "b", {}, {8, true});
  digests.ForgetDead();
  EXPECT_FALSE(digests.Of(kSlot).has_value());
  EXPECT_EQ(digests.Of(kSlot + 1), 8u);
}

TEST(SlotDigests, ACountEndsWithAllThatTheSlotHolds) {
  SlotDigests digests;
  const uint64_t count = digests.BeginCount(kSlot);
  digests.Count(count, kSlot, "a", {10, true, 1000});
  digests.Count(count, kSlot, "b", {20, true, 2000});
  digests.OnChange(kSlot, "a", {10}, {11, true, 3000});
  digests.OnChange(kSlot, "b", {20}, {21, false, 0});
  const auto items = digests.EndCount(count, kSlot);
  ASSERT_TRUE(items.has_value());
  ASSERT_EQ(items->size(), 2u);
  EXPECT_EQ(items->at("a").expires_ms, 3000u);
  EXPECT_FALSE(items->at("b").is_live);
  EXPECT_FALSE(digests.EndCount(count, kSlot).has_value()) << "it is over";
}

}  // namespace
}  // namespace kindred
