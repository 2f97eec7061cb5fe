#include "replica/hints.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/unit/replication/replica/stripe_fixture.h"

namespace kindred {
namespace {

const std::string kB(40, 'b'), kC(40, 'c');  // nodes

class HintsTest : public testing::Test {
 protected:
  static std::string Key(const std::string& key, uint8_t db = 0) {
    return RecordKeyOf({kSlot, 1, db, key});
  }
  bool Keep(const std::string& target, const std::string& key, const Record& record,
            bool is_only_copy = false) {
    return hints_.Keep(std::vector{target}, Key(key), record, is_only_copy, now_ms_).has_value();
  }

  MemoryStore store_;
  uint64_t now_ms_ = 1000;
  Hints hints_{store_, {10'000, 500}};
};

TEST_F(HintsTest, TellAKeyThatIsAskedFor) {
  const auto is_k = [](std::string_view key) { return key == Key("k"); };
  EXPECT_TRUE(Keep(kB, "other", RecordOf(StringAt({kMe, 5}, "v"))));
  EXPECT_EQ(hints_.FindKey(is_k), std::nullopt);
  EXPECT_TRUE(Keep(kC, "k", RecordOf(StringAt({kMe, 6}, "v"))));
  EXPECT_EQ(hints_.FindKey(is_k), Key("k"));
}

TEST_F(HintsTest, AreMergedForEachKeyAndNode) {
  EXPECT_TRUE(Keep(kB, "k", RecordOf(StringAt({kMe, 5}, "old"))));
  EXPECT_TRUE(Keep(kB, "k", RecordOf(StringAt({kOther, 6}, "beside"))));
  Context seen;
  seen.Add({kMe, 5});
  EXPECT_TRUE(Keep(kC, "k", RecordOf(StringAt({kMe, 7}, "new"), seen)));
  EXPECT_EQ(Values(hints_.Next(kB, "")->record), (Strings{"beside", "old"}));
  EXPECT_EQ(Values(hints_.Of(Key("k")).record), (Strings{"new", "beside"}));
  EXPECT_TRUE(hints_.Has(Key("k")));
  EXPECT_FALSE(hints_.Has(Key("other")));
}

TEST_F(HintsTest, OutliveACrashOnceTheyAreDurable) {
  const auto after =
      hints_.Keep(std::vector{kB, kC}, Key("k"), RecordOf(StringAt({kMe, 5}, "v")), true, now_ms_);
  EXPECT_GT(*after, store_.durable());
  store_.Sync();
  Hints next(store_, {10'000, 500});
  EXPECT_EQ(next.Targets(), (Strings{kB, kC}));
  const auto due = next.Next(kC, "");
  ASSERT_TRUE(due.has_value());
  EXPECT_EQ(due->key, Key("k"));
  EXPECT_EQ(Values(due->record), Strings{"v"});
  next.GiveUpLate(now_ms_ + 501);
  EXPECT_FALSE(next.IsEmpty()) << "it knows that no replica has it";
}

TEST_F(HintsTest, GoWhenTheyAreDeliveredUnlessTheyHaveChanged) {
  Keep(kB, "k", RecordOf(StringAt({kMe, 5}, "old")));
  const uint64_t number = hints_.Next(kB, "")->number;
  Keep(kB, "k", RecordOf(StringAt({kMe, 6}, "new")));
  hints_.Drop(kB, Key("k"), number);
  ASSERT_FALSE(hints_.IsEmpty());
  hints_.Drop(kB, Key("k"), hints_.Next(kB, "")->number);
  EXPECT_TRUE(hints_.IsEmpty());
  EXPECT_TRUE(hints_.Targets().empty());
  store_.Sync();
  EXPECT_TRUE(Hints(store_, {10'000, 500}).IsEmpty());
}

TEST_F(HintsTest, WhatDoesNotFitIsRefusedAndCounted) {
  EXPECT_TRUE(Keep(kB, "k", RecordOf(StringAt({kMe, 5}, std::string(6000, 'x')))));
  EXPECT_FALSE(Keep(kB, "l", RecordOf(StringAt({kMe, 6}, std::string(6000, 'x')))));
  EXPECT_EQ(hints_.refused(), 1u);
  hints_.Drop(kB, Key("k"), hints_.Next(kB, "")->number);
  EXPECT_TRUE(Keep(kB, "l", RecordOf(StringAt({kMe, 7}, std::string(6000, 'x')))));
}

TEST_F(HintsTest, WhatWaitsTooLongIsGivenUpIfAReplicaHasIt) {
  Keep(kB, "a", RecordOf(StringAt({kMe, 5}, "v")));
  Keep(kB, "b", RecordOf(StringAt({kMe, 6}, "v")), true);
  hints_.GiveUpLate(now_ms_ + 500);
  EXPECT_EQ(hints_.given_up(), 0u);
  hints_.GiveUpLate(now_ms_ + 501);
  EXPECT_EQ(hints_.given_up(), 1u);
  EXPECT_EQ(hints_.Next(kB, "")->key, Key("b"));
}

TEST_F(HintsTest, AFlushEndsThoseOfItsDatabase) {
  Keep(kB, "a", RecordOf(StringAt({kMe, 5}, "dead")));
  Keep(kB, "b", RecordOf(StringAt({kMe, 9}, "later")));
  hints_.Keep(std::vector{kB}, Key("c", 1), RecordOf(StringAt({kMe, 5}, "elsewhere")), false, 1);
  hints_.Flush(0, 7);
  EXPECT_FALSE(hints_.Has(Key("a")));
  EXPECT_TRUE(hints_.Has(Key("b")));
  EXPECT_TRUE(hints_.Has(Key("c", 1)));
}

// Somebody was told that there is none, and lets go of what it replaced.
TEST_F(HintsTest, WhatIsOlderThanAPromiseIsRefused) {
  hints_.RefuseBefore(10);
  EXPECT_FALSE(Keep(kB, "k", RecordOf(StringAt({kMe, 9}, "late"))));
  EXPECT_TRUE(Keep(kB, "k", RecordOf(StringAt({kMe, 10}, "new"))));
}

}  // namespace
}  // namespace kindred
