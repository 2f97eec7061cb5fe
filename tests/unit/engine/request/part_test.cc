#include "request/part.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "base/random.h"
#include "request/decision_key.h"
#include "store/keys.h"

namespace kindred {

namespace {

Part DrawPart(Random& random) {
  Part part{static_cast<Part::Step>(random.Below(4)), std::vector<Share>(1 + random.Below(3))};
  for (Share& share : part.shares) {
    for (uint64_t left = 1 + random.Below(3); left > 0; --left) {
      Share::Key& key = share.keys.emplace_back();
      key.key = RecordKeyOf({1, 2, 3, std::to_string(left)});
      key.change = random.Chance(0.5)
                       ? Change::Delete()
                       : Change::Put({Kind::kString, kNever, std::string(left, 'v')});
      if (random.Chance(0.5)) continue;
      key.seen = {{}, random.Below(1000), random.Chance(0.5)};
      key.seen->seen.Add({7, 1 + random.Below(1000)});
    }
  }
  return part;
}

TEST(Part, ComesBackAsItWasAndDamageIsRefusedOrValid) {
  Random random(1);
  for (int i = 0; i < 2000; ++i) {
    std::vector<std::string> words = DrawPart(random).Encode();
    EXPECT_EQ(Part::Decode(words).value_or(Part()).Encode(), words);
    std::string& bytes = words.back();
    bytes[random.Below(bytes.size())] = static_cast<char>(random.Below(256));
    bytes.resize(bytes.size() - random.Below(3));
    const Part damaged = Part::Decode(words).value_or(Part());
    for (const Share& share : damaged.shares) {
      EXPECT_FALSE(share.keys.empty());
      for (const Share::Key& key : share.keys) EXPECT_TRUE(SplitRecordKey(key.key).has_value());
    }
  }
}

TEST(Part, AShareHasEachKeyOnceAndDoesSomethingWithIt) {
  const Share::Key key{RecordKeyOf({1, 2, 3, "k"})};
  Part part{Part::Step::kRead, {Share{{key}}}};
  EXPECT_TRUE(Part::Decode(part.Encode()).has_value());
  EXPECT_FALSE(Part::Decode(Part{Part::Step::kPrepare, part.shares}.Encode()).has_value());
  part.shares[0].keys.push_back(key);
  EXPECT_FALSE(Part::Decode(part.Encode()).has_value());
}

TEST(Part, APauseNeedsATicketWhichOnlyReadsHave) {
  const Share share{{Share::Key{RecordKeyOf({1, 2, 3, "k"})}}};
  const auto decoded = [&share](Part::Step step, uint64_t ticket) {
    return Part::Decode(Part{step, {share}, ticket}.Encode());
  };
  EXPECT_EQ(decoded(Part::Step::kPause, 7).value_or(Part()).ticket, 7U);
  EXPECT_EQ(decoded(Part::Step::kRead, 7).value_or(Part()).ticket, 7U);
  EXPECT_FALSE(decoded(Part::Step::kPause, 0).has_value());
  EXPECT_FALSE(decoded(Part::Step::kPause, UINT64_MAX).has_value());
  EXPECT_FALSE(decoded(Part::Step::kLock, 7).has_value());
}

TEST(Vote, OneThatIsCutShortOrDoesNotFitItsShareIsUnknown) {
  std::string bytes;
  ByteWriter out(&bytes);
  Vote{Vote::What::kYes, 0, {Record(), Record()}}.Encode(out);
  const auto what = [&bytes](size_t length, Part::Step step, size_t keys) {
    ByteReader in(std::string_view(bytes).substr(0, length));
    return Vote::Decode(in, step, keys).what;
  };
  EXPECT_EQ(what(bytes.size(), Part::Step::kRead, 2), Vote::What::kYes);
  EXPECT_EQ(what(bytes.size(), Part::Step::kRead, 1), Vote::What::kUnknown);
  for (size_t length = 0; length < bytes.size(); ++length) {
    EXPECT_EQ(what(length, Part::Step::kRead, 2), Vote::What::kUnknown);
    EXPECT_EQ(what(length, Part::Step::kPrepare, 2), Vote::What::kUnknown);
  }
}

TEST(Decision, ExcusesJustItsMembersInItsEpoch) {
  const std::string value = DoneExcusing(0x12, std::vector<uint64_t>{0x34, 0x56});
  EXPECT_TRUE(SaysDone(value));
  EXPECT_TRUE(Excuses(value, 0x12, 0x34) && Excuses(value, 0x12, 0x56));
  EXPECT_FALSE(Excuses(value, 0x12, 0x12) || Excuses(value, 0x12, 0x3) ||
               Excuses(value, 0x1, 0x34));
  EXPECT_EQ(DoneExcusing(0x12, {}), "done");
}

}  // namespace

}  // namespace kindred
