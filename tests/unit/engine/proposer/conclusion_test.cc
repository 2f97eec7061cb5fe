#include "proposer/conclusion.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "replica/stripe.h"
#include "store/keys.h"

namespace kindred {
namespace {

constexpr uint64_t kOld = 10, kNew = 11, kThird = 12;  // actors

// Two keys and a third, each of which held "before" at time 1.
class ConclusionTest : public testing::Test {
 protected:
  ConclusionTest() {
    for (const char* name : {"a", "b", "c"}) {
      keys_.push_back(RecordKeyOf({5, 1, 0, name}));
      shown_.push_back(Put(Record(), Context(), Value({kOld, 1}, "before")));
    }
  }

  static Version Value(Dot dot, std::string payload) {
    Version version;
    version.dot = dot;
    version.kind = Kind::kString;
    version.payload = std::move(payload);
    version.guarded = true;
    return version;
  }

  // Writes "in" to these keys, on top of what is shown.
  Guarded GroupAt(uint64_t actor, uint64_t time, const std::vector<size_t>& keys) {
    Guarded group;
    for (const size_t key : keys) {
      Guarded::Item item;
      item.key = keys_[key];
      item.base = shown_[key].context;
      item.dot = {actor, time};
      item.change = Change::Put({Kind::kString, kNever, "in " + std::to_string(time)});
      group.items.push_back(std::move(item));
      ++time;
    }
    return group;
  }

  // A guarded write of one key, computed from what is shown.
  void Write(size_t key, uint64_t time) {
    shown_[key] = Put(shown_[key], shown_[key].context, Value({kThird, time}, "later"));
  }

  std::vector<std::string> Concluded(const std::vector<Guarded>& groups) {
    std::vector<UndecidedGroup> kept;
    kept.reserve(groups.size());
    for (const Guarded& group : groups) kept.push_back(std::make_shared<Guarded>(group));
    std::vector<std::string> values;
    for (const Record& record :
         Conclude(keys_, shown_, kept, [this](uint8_t db) { return db == 0 ? flushed_ : 0; })) {
      const Version* newest = Newest(record);
      values.push_back(newest == nullptr ? "nothing" : newest->payload);
    }
    return values;
  }
  using Values = std::vector<std::string>;

  std::vector<std::string> keys_;
  std::vector<Record> shown_;
  uint64_t flushed_ = 0;
};

TEST_F(ConclusionTest, AGroupThatNothingSpeaksAgainstIsAdopted) {
  EXPECT_EQ(Concluded({GroupAt(kOld, 10, {0, 1})}), (Values{"in 10", "in 11", "before"}));
}

TEST_F(ConclusionTest, AGroupThatWasOvertakenInOneKeyIsDroppedInAll) {
  const Guarded group = GroupAt(kOld, 10, {0, 1});
  Write(0, 30);
  EXPECT_EQ(Concluded({group}), (Values{"later", "before", "before"}));
}

TEST_F(ConclusionTest, AnUnguardedWriteOvertakesNothing) {
  const Guarded group = GroupAt(kOld, 10, {0, 1});
  Version unguarded = Value({kNew, 30}, "sibling");
  unguarded.guarded = false;
  shown_[0] = Put(shown_[0], shown_[0].context, unguarded);
  EXPECT_EQ(Concluded({group}), (Values{"sibling", "in 11", "before"}));
}

TEST_F(ConclusionTest, AGroupThatShowsInOneKeyIsAdoptedInAll) {
  const Guarded group = GroupAt(kOld, 10, {0, 1});
  shown_[0] = Merge(shown_[0], RecordOf(group.items[0]));
  Write(0, 30);
  EXPECT_EQ(Concluded({group}), (Values{"later", "in 11", "before"}));
}

TEST_F(ConclusionTest, OfTwoGroupsThatDoNotKnowEachOtherTheLaterIsAdopted) {
  const Guarded earlier = GroupAt(kOld, 10, {0, 1}), later = GroupAt(kNew, 20, {1, 2});
  const Values values = {"before", "in 20", "in 21"};
  EXPECT_EQ(Concluded({earlier, later}), values);
  EXPECT_EQ(Concluded({later, earlier}), values);
}

TEST_F(ConclusionTest, AGroupThatALaterOneWasComputedFromIsAdoptedWithIt) {
  const Guarded earlier = GroupAt(kOld, 10, {0, 1});
  Guarded later = GroupAt(kNew, 20, {1, 2});
  later.items[0].base.Add({kOld, 11});
  EXPECT_EQ(Concluded({earlier, later}), (Values{"in 10", "in 20", "in 21"}));
}

TEST_F(ConclusionTest, AnEarlierGroupLivesOnIfTheLaterOneIsDropped) {
  const Guarded earlier = GroupAt(kOld, 10, {0, 1}), later = GroupAt(kNew, 20, {1, 2});
  Write(2, 30);
  EXPECT_EQ(Concluded({earlier, later}), (Values{"in 10", "in 11", "later"}));
}

TEST_F(ConclusionTest, AFlushOfOneWriteEndsAllThatDoesNotShow) {
  flushed_ = 10;
  EXPECT_EQ(Concluded({GroupAt(kOld, 10, {0, 1})}), (Values{"nothing", "nothing", "nothing"}));
}

TEST_F(ConclusionTest, AFlushOfOneDatabaseLeavesTheWriteToAnother) {
  keys_[1] = RecordKeyOf({5, 1, 1, "a"});
  flushed_ = 20;
  EXPECT_EQ(Concluded({GroupAt(kOld, 10, {0, 1})}), (Values{"nothing", "in 11", "nothing"}));
}

TEST_F(ConclusionTest, WhatIsDroppedIsNotInTheContext) {
  const Guarded group = GroupAt(kOld, 10, {0, 1});
  Write(0, 30);
  const auto records = Conclude(keys_, shown_, {std::make_shared<Guarded>(group)},
                                [](uint8_t) { return uint64_t{0}; });
  EXPECT_FALSE(records[1].context.Covers({kOld, 11})) << "who keeps it has to see that it is dead";
}

TEST(HasGroups, GoesByNames) {
  Guarded group;
  group.items.resize(2);
  group.items[0].key = "a";
  group.items[1].key = "b";
  group.items[0].dot = {kOld, 10};
  const UndecidedGroup first = std::make_shared<Guarded>(group);
  EXPECT_TRUE(HasGroup({first}, group));
  group.items[0].dot = {kOld, 20};
  const std::vector<UndecidedGroup> groups = {first, std::make_shared<Guarded>(group)};
  EXPECT_TRUE(HasGroups(groups, {first}));
  EXPECT_FALSE(HasGroups({first}, groups));
  EXPECT_EQ(KeysOf(groups), (absl::InlinedVector<std::string, 1>{"a", "b"}));
}

}  // namespace
}  // namespace kindred
