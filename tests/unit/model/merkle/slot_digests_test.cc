#include "merkle/slot_digests.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/random.h"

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

// Counting it in the next life finds what is dead, so that it can go.
TEST(SlotDigests, ARestoredSlotWithDeadRecordsIsCountedAnew) {
  SlotDigests digests;
  digests.Restore(kSlot, 7, 1);
  digests.Restore(kSlot + 1, 8, 0);
  digests.ForgetDead();
  EXPECT_EQ(digests.Of(kSlot), std::nullopt);
  EXPECT_EQ(digests.Of(kSlot + 1), 8u);
}

TEST(SlotDigests, ASlotIsWithoutDeadOnlyWhileThatIsKnown) {
  SlotDigests digests;
  digests.EndCount(digests.BeginCount(kSlot), kSlot);
  digests.OnChange(kSlot + 1, "b", {7, false}, {7, true});
  digests.OnChange(kSlot + 1, "b", {7, true}, {8, false});
  EXPECT_EQ(digests.WithoutDead().count(), 1u) << "the other has not been counted";
  digests.OnChange(kSlot, "a", {}, {7, false});
  EXPECT_TRUE(digests.MayHaveDead(kSlot));
  digests.OnChange(kSlot, "a", {7, false}, {});
  EXPECT_FALSE(digests.MayHaveDead(kSlot));
  digests.Forget(kSlot);
  EXPECT_TRUE(digests.MayHaveDead(kSlot));
  digests.Restore(kSlot, 0);
  digests.Forget();
  EXPECT_TRUE(digests.WithoutDead().none());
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

TEST(SlotDigests, ACountEndsWithTheTotalsOfTheSlot) {
  SlotDigests digests;
  const uint64_t count = digests.BeginCount(kSlot);
  digests.Count(count, kSlot, "a", {10, true, 1000, 3});
  digests.Count(count, kSlot, "b", {20, true, 2000, 3});
  digests.OnChange(kSlot, "a", {10}, {11, true, 3000, 3});
  digests.OnChange(kSlot, "b", {20}, {21, false, 0, 3});
  const auto totals = digests.EndCount(count, kSlot);
  ASSERT_TRUE(totals.has_value());
  EXPECT_EQ(totals->dead, 1u);
  EXPECT_EQ(totals->live.at(3).keys, 1);
  EXPECT_EQ(totals->live.at(3).expires_sum, 3000);
  EXPECT_FALSE(digests.EndCount(count, kSlot).has_value()) << "it is over";
}

TEST(SlotDigests, DeadKeysAreHandedOverPageByPage) {
  SlotDigests digests;
  const uint64_t count = digests.BeginCount(kSlot);
  digests.Count(count, kSlot, "a", {10, false});
  digests.Count(count, kSlot, "b", {20, true});
  digests.OnChange(kSlot, "z", {30, true}, {31, false});
  EXPECT_EQ(digests.CountedUpTo(count, kSlot, "c"), std::vector<std::string>{"a"});
  digests.Count(count, kSlot, "z", {31, false});
  EXPECT_EQ(digests.CountedUpTo(count, kSlot, ""), std::vector<std::string>{"z"});
}

// Keys change behind the walk, ahead of it, and between the reading and the counting of a page.
TEST(SlotDigests, ACountInPagesAgreesWithTheRecordsUnderRandomWrites) {
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    Random random(seed);
    SlotDigests digests;
    std::map<std::string, SlotDigests::Item> records;
    const auto write = [&](int times) {
      for (int i = 0; i < times; ++i) {
        const std::string key(1, static_cast<char>('a' + random.Below(26)));
        SlotDigests::Item next;
        if (random.Below(4) != 0) next.hash = 1 + random.Below(UINT64_MAX);
        next.is_live = next.hash != 0 && random.Below(2) == 0;
        next.expires_ms = next.is_live ? random.Below(3) : 0;
        if (digests.follows()) digests.OnChange(kSlot, key, records[key], next);
        records[key] = next;
      }
    };
    write(30);
    const uint64_t count = digests.BeginCount(kSlot);
    for (char from = 'a'; from <= 'z'; from += 5) {
      const std::string next(1, static_cast<char>(from + 5));
      const std::vector<std::pair<std::string, SlotDigests::Item>> page(
          records.lower_bound(std::string(1, from)), records.lower_bound(next));
      write(8);
      for (const auto& [key, item] : page) digests.Count(count, kSlot, key, item);
      digests.CountedUpTo(count, kSlot, next);
      write(3);
    }
    SlotDigests::Totals totals = digests.EndCount(count, kSlot).value();
    SlotDigests::Totals expected;
    for (const auto& [key, item] : records) {
      expected.sum += item.hash;
      expected.dead += item.is_dead() ? 1 : 0;
      expected.live[0].keys += item.is_live ? 1 : 0;
      expected.live[0].with_expiry += item.expires_ms != 0 ? 1 : 0;
      expected.live[0].expires_sum += item.expires_ms;
    }
    SCOPED_TRACE(seed);
    ASSERT_EQ(digests.Of(kSlot), expected.sum);
    ASSERT_EQ(totals.dead, expected.dead);
    ASSERT_EQ(totals.live[0].keys, expected.live[0].keys);
    ASSERT_EQ(totals.live[0].with_expiry, expected.live[0].with_expiry);
    ASSERT_EQ(totals.live[0].expires_sum, expected.live[0].expires_sum);
  }
}

}  // namespace
}  // namespace kindred
