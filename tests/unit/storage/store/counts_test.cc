#include "store/counts.h"

#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <limits>
#include <string>
#include <vector>

namespace kindred {
namespace {

CountChange AnyChange() {
  CountChange change;
  change.slot = *rc::gen::inRange<uint16_t>(0, 4);
  change.db = *rc::gen::inRange<uint8_t>(0, 3);
  change.keys = *rc::gen::inRange<int32_t>(-3, 4);
  change.with_expiry = *rc::gen::inRange<int32_t>(-3, 4);
  change.reset = *rc::gen::inRange(0, 8) == 0;
  change.untimed = *rc::gen::inRange<int32_t>(0, 2);
  change.expires_sum =
      absl::MakeInt128(*rc::gen::inRange<int64_t>(-2, 3), *rc::gen::arbitrary<uint64_t>());
  return change;
}

bool Same(const CountChange& a, const CountChange& b) {
  return a.slot == b.slot && a.db == b.db && a.keys == b.keys && a.with_expiry == b.with_expiry &&
         a.reset == b.reset && a.untimed == b.untimed && a.expires_sum == b.expires_sum;
}

TEST(Counts, ChangesAddUp) {
  Counts counts;
  counts.Apply({7, 0, 3, 1, false});
  counts.Apply({7, 0, -1, 0, false});
  EXPECT_EQ(counts.Of(7, 0), (Counts::Number{2, 1}));
  EXPECT_EQ(counts.Of(7, 1), (Counts::Number{}));
}

TEST(Counts, AResetForgetsWhatWasBefore) {
  Counts counts;
  counts.Apply({7, 0, 3, 1, false});
  counts.Apply({7, 0, 1, 0, true});
  EXPECT_EQ(counts.Of(7, 0), (Counts::Number{1, 0}));
}

TEST(Counts, ZerosTakeNoRoom) {
  Counts counts;
  counts.Apply({7, 0, 3, 1, false});
  counts.Apply({7, 0, -3, -1, false});
  EXPECT_TRUE(counts.all().empty());
}

RC_GTEST_PROP(Counts, TheTotalsAreThoseOfAllSlotsAlsoAfterDecoding, ()) {
  Counts counts, decoded;
  for (int i = 0; i < 50; ++i) counts.Apply(AnyChange());
  RC_ASSERT(Counts::Decode(counts.Encode(), &decoded));
  uint64_t keys = 0, with_expiry = 0;
  for (const auto& [where, number] : counts.all()) {
    if (number.keys > 0) keys += number.keys;
    if (number.with_expiry > 0) with_expiry += number.with_expiry;
  }
  for (const Counts* each : {&counts, &decoded}) {
    RC_ASSERT(each->total_keys() == keys);
    RC_ASSERT(each->total_with_expiry() == with_expiry);
  }
}

constexpr uint64_t kYearMs = 31'536'000'000;
constexpr uint64_t kNowMs = 1'700'000'000'000;

TEST(Counts, TheMeanExpiryIsThatOfTheKeysThatExpire) {
  Counts counts;
  counts.Apply({7, 0, 3, 2, false, absl::int128(kNowMs) * 2 + 3000});
  EXPECT_EQ(counts.Of(7, 0).MeanExpiryMs(), kNowMs + 1500);
  counts.Apply({7, 0, 0, -1, false, -absl::int128(kNowMs)});
  EXPECT_EQ(counts.Of(7, 0).MeanExpiryMs(), kNowMs + 3000);
  EXPECT_EQ(Counts::Number{}.MeanExpiryMs(), 0u);
}

TEST(Counts, AMeanOfManyKeysThatExpireInACenturyDoesNotOverflow) {
  Counts::Number total;
  const int64_t keys = 1'000'000'000;
  const uint64_t expires_ms = kNowMs + 100 * kYearMs;
  for (int i = 0; i < 10; ++i) total.AddSlot({keys, keys, 0, absl::int128(expires_ms) * keys});
  EXPECT_EQ(total.MeanExpiryMs(), expires_ms);
}

// Version 1: slot 7 of database 0 has 3 keys of which 2 expire; then there is one of each more.
constexpr std::string_view kOldCounts("\x01\x01\x00\x07\x00\x06\x04", 7);
constexpr std::string_view kOldChanges("\x01\x01\x00\x07\x00\x00\x02\x02", 8);

TEST(Counts, WhatAnOlderVersionHasWrittenLacksOnlyTheTimes) {
  Counts counts;
  ASSERT_TRUE(Counts::Decode(kOldCounts, &counts));
  std::vector<CountChange> changes;
  ASSERT_TRUE(DecodeCountChanges(kOldChanges, &changes));
  for (const CountChange& change : changes) counts.Apply(change);
  EXPECT_EQ(counts.Of(7, 0), (Counts::Number{4, 3, 3, 0}));
}

TEST(Counts, ATotalLeavesOutSlotsThatLackTimes) {
  Counts counts;
  ASSERT_TRUE(Counts::Decode(kOldCounts, &counts));
  counts.Apply({7, 0, 0, -1, false, -5000});
  counts.Apply({8, 0, 1, 1, false, 9000});
  Counts::Number total;
  for (const auto& [where, number] : counts.all()) total.AddSlot(number);
  EXPECT_EQ(total, (Counts::Number{4, 2, 1, 9000}));
  EXPECT_EQ(total.MeanExpiryMs(), 9000u);
}

TEST(Counts, ForeignBytesAreRefused) {
  Counts counts;
  EXPECT_FALSE(Counts::Decode("", &counts));
  EXPECT_FALSE(Counts::Decode("\x03", &counts));
  EXPECT_FALSE(Counts::Decode(Counts{}.Encode() + "x", &counts));
  std::vector<CountChange> changes;
  EXPECT_FALSE(DecodeCountChanges("", &changes));
  EXPECT_FALSE(DecodeCountChanges(EncodeCountChanges({{}}).substr(0, 4), &changes));
}

RC_GTEST_PROP(Counts, DecodingGivesBackTheNumbers, ()) {
  Counts counts;
  int size = *rc::gen::inRange(0, 20);
  for (int i = 0; i < size; ++i) counts.Apply(AnyChange());
  Counts decoded;
  RC_ASSERT(Counts::Decode(counts.Encode(), &decoded));
  RC_ASSERT(decoded.all() == counts.all());
}

RC_GTEST_PROP(Counts, DecodingGivesBackTheChanges, ()) {
  std::vector<CountChange> changes;
  int size = *rc::gen::inRange(0, 20);
  for (int i = 0; i < size; ++i) changes.push_back(AnyChange());
  changes.push_back({16383, 15, std::numeric_limits<int32_t>::min(),
                     std::numeric_limits<int32_t>::max(), true, absl::Int128Min(),
                     std::numeric_limits<int32_t>::max()});
  std::vector<CountChange> decoded;
  RC_ASSERT(DecodeCountChanges(EncodeCountChanges(changes), &decoded));
  RC_ASSERT(decoded.size() == changes.size());
  for (size_t i = 0; i < changes.size(); ++i) RC_ASSERT(Same(decoded[i], changes[i]));
}

}  // namespace
}  // namespace kindred
