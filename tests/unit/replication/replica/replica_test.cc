#include "replica/replica.h"

#include <gtest/gtest.h>

#include "tests/unit/replication/replica/stripe_fixture.h"

namespace kindred {
namespace {

constexpr uint32_t kVnode = 7;
constexpr uint64_t kClock = 500;
constexpr GuardRules kRules{};

class ReplicaTest : public StripeFixture {
 protected:
  // As a replica that has granted kOther the times [100, 200).
  void SetUp() override { stripe_.OnPrepare(kVnode, kOther, 100, 200); }

  // A write of `dot`, computed from all that `base` has seen.
  Guarded::Item ItemAt(Dot dot, const Context& base = Context()) {
    return {key_, base, dot, Change::Put({Kind::kString, kNever, "new"}), {}, stripe_.flushed(0)};
  }
  Guarded Write(Dot dot, const Context& base = Context()) {
    Guarded guarded;
    guarded.id = 42;
    guarded.items.push_back(ItemAt(dot, base));
    return guarded;
  }

  Answered Take(Guarded guarded) {
    std::vector<CachedRecord*> entries;
    for (const Guarded::Item& item : guarded.items) entries.push_back(&Entry(item.key));
    const Ack ack{guarded.id};
    GuardResult result = Guard(stripe_, entries, kVnode, std::move(guarded), kClock, kRules);
    if (result.refusal != nullptr) return {std::move(*result.refusal), result.after};
    if (result.what != GuardResult::What::kToWrite) return {ack, result.after};
    stripe_.Write(*entries.front(), std::move(result.next));
    return {ack, entries.front()->sequence};
  }
  static bool IsAck(const Answered& answered) { return answered.message.Is<Ack>(); }
  static const Nack& NackOf(const Answered& answered) { return answered.message.Get<Nack>(); }
  Strings Shown() { return Values(Entry(key_).record); }
  Tell Told(const Ask& ask) {
    std::vector<CachedRecord*> entries;
    for (const Ask::Item& item : ask.items) entries.push_back(&Entry(item.key));
    Answered answered = OnAsk(stripe_, entries, ask);
    told_after_ = answered.after;
    return answered.message.Get<Tell>();
  }

  const std::string key_ = Key("k");
  uint64_t told_after_ = 0;
};

TEST_F(ReplicaTest, TakesAGuardedWriteOnTopOfWhatItKnows) {
  const Answered answered = Take(Write({kOther, 150}));
  ASSERT_TRUE(IsAck(answered));
  EXPECT_EQ(answered.message.Get<Ack>().id, 42u);
  EXPECT_EQ(Shown(), Strings{"new"});
  EXPECT_GT(answered.after, store_.durable()) << "the ack waits for the disk";
  EXPECT_EQ(answered.after, Entry(key_).sequence);
}

TEST_F(ReplicaTest, TakesItOnceAndAcksItTwice) {
  Take(Write({kOther, 150}));
  const uint64_t stored = store_.last_sequence();
  EXPECT_TRUE(IsAck(Take(Write({kOther, 150}))));
  EXPECT_EQ(store_.last_sequence(), stored);
}

TEST_F(ReplicaTest, RefusesADotThatItHasNotGranted) {
  const Answered late = Take(Write({kOther, 200}));
  ASSERT_FALSE(IsAck(late));
  EXPECT_TRUE(NackOf(late).holder_is_another);
  EXPECT_EQ(NackOf(late).id, 42u);
  EXPECT_EQ(NackOf(late).clock, kClock);
  EXPECT_TRUE(NackOf(Take(Write({kMe, 150}))).holder_is_another);
  EXPECT_TRUE(Shown().empty());
}

TEST_F(ReplicaTest, RefusesWhatWasComputedFromLessThanItKnows) {
  stripe_.Write(Entry(key_), RecordOf(StringAt({kMe, 50}, "known")));
  const Answered answered = Take(Write({kOther, 150}));
  ASSERT_FALSE(IsAck(answered));
  EXPECT_FALSE(NackOf(answered).holder_is_another);
  EXPECT_EQ(NackOf(answered).record, Entry(key_).record) << "the refusal says why";
  EXPECT_EQ(answered.after, Entry(key_).sequence) << "and reveals nothing that could be lost";
  EXPECT_EQ(Shown(), Strings{"known"});
}

TEST_F(ReplicaTest, TakesWhatWasComputedFromMoreThanItKnows) {
  stripe_.Write(Entry(key_), RecordOf(StringAt({kMe, 50}, "known")));
  Context base;
  base.Add({kMe, 60});
  EXPECT_TRUE(IsAck(Take(Write({kOther, 150}, base))));
  EXPECT_EQ(Shown(), Strings{"new"});
}

TEST_F(ReplicaTest, APartIsTakenWhereTheValueIsThatItWasMadeFor) {
  stripe_.Write(Entry(key_), RecordOf(StringAt({kMe, 50}, "known")));
  Guarded part = Write({kOther, 150}, Entry(key_).record.context);
  part.items[0].change = Change::Expire({}, 5000);
  ASSERT_TRUE(IsAck(Take(part)));
  EXPECT_EQ(Shown(), Strings{"known"});
  EXPECT_EQ(Entry(key_).record.versions[0].expires_ms, 5000u);
  EXPECT_EQ(OnDisk(key_), Entry(key_).record);
}

TEST_F(ReplicaTest, WhoLacksTheValueOfAPartAsksForTheWhole) {
  stripe_.Write(Entry(key_), RecordOf(StringAt({kMe, 50}, "old")));
  Context base = Entry(key_).record.context;
  base.Add({kMe, 60});
  Guarded part = Write({kOther, 150}, base);
  part.items[0].change = Change::Expire({}, 5000);
  const Answered refused = Take(part);
  ASSERT_FALSE(IsAck(refused));
  EXPECT_TRUE(NackOf(refused).lacks_base);
  EXPECT_TRUE(IsAck(Take(Write({kOther, 150}, base))));
  part.items[0].dot.time = 200;
  EXPECT_FALSE(NackOf(Take(part)).lacks_base) << "it has not been granted either";
}

TEST_F(ReplicaTest, APartOfWhatHasBeenBuriedHereIsRefused) {
  stripe_.Write(Entry(key_), RecordOf(StringAt({kMe, 50}, "known", 1000)));
  stripe_.BuryExpired(Entry(key_), 1000);
  Guarded part = Write({kOther, 150}, Entry(key_).record.context);
  part.items[0].change = Change::Expire({}, 5000);
  const Answered refused = Take(part);
  ASSERT_FALSE(IsAck(refused));
  EXPECT_TRUE(NackOf(refused).lacks_base);
}

TEST_F(ReplicaTest, RefusesADotBelowTheFlush) {
  Guarded guarded = Write({kOther, 150});
  stripe_.Flush(0, 150);
  guarded.items[0].flushed = 150;
  EXPECT_FALSE(IsAck(Take(guarded)));
}

TEST_F(ReplicaTest, RefusesAWriterThatHasNotHeardOfTheFlush) {
  const Guarded guarded = Write({kOther, 150});
  stripe_.Flush(0, 120);
  const Answered answered = Take(guarded);
  ASSERT_FALSE(IsAck(answered));
  EXPECT_EQ(NackOf(answered).flushed, 120u);
  EXPECT_FALSE(NackOf(answered).holder_is_another);
}

TEST_F(ReplicaTest, EachCheckCanBeLeftOutByTheSimulator) {
  stripe_.Write(Entry(key_), RecordOf(StringAt({kMe, 50}, "known")));
  const CachedRecord& entry = Entry(key_);
  EXPECT_FALSE(MayTake(stripe_, entry, kVnode, {kOther, 150}, Context(), {true, true}));
  EXPECT_TRUE(MayTake(stripe_, entry, kVnode, {kOther, 150}, Context(), {true, false}));
  EXPECT_FALSE(MayTake(stripe_, entry, kVnode, {kOther, 999}, Context(), {true, false}));
  EXPECT_TRUE(MayTake(stripe_, entry, kVnode, {kOther, 999}, Context(), {false, false}));
}

TEST_F(ReplicaTest, AnUnguardedWriteIsMergedWhateverItHasSeen) {
  stripe_.Write(Entry(key_), RecordOf(StringAt({kMe, 50}, "known")));
  const Replicate aside{43, key_, RecordOf(StringAt({kOther, 60}, "aside"))};
  const Answered answered = OnReplicate(stripe_, Entry(key_), aside, kClock);
  ASSERT_TRUE(IsAck(answered));
  EXPECT_EQ(answered.message.Get<Ack>().id, 43u);
  EXPECT_EQ(Shown(), (Strings{"aside", "known"}));
}

TEST_F(ReplicaTest, ACopyOfWhatIsKnownWritesNothing) {
  stripe_.Write(Entry(key_), RecordOf(StringAt({kMe, 50}, "known")));
  const uint64_t stored = store_.last_sequence();
  EXPECT_TRUE(IsAck(OnReplicate(stripe_, Entry(key_), {43, key_, Entry(key_).record}, kClock)));
  EXPECT_EQ(store_.last_sequence(), stored);
}

TEST_F(ReplicaTest, ACopyOfWhatIsFlushedIsRefusedWhole) {
  stripe_.Flush(0, 60);
  const Record record =
      Merge(RecordOf(StringAt({kOther, 60}, "dead")), RecordOf(StringAt({kMe, 61}, "alive")));
  const Answered answered = OnReplicate(stripe_, Entry(key_), {43, key_, record}, kClock);
  ASSERT_FALSE(IsAck(answered));
  EXPECT_EQ(NackOf(answered).flushed, 60u);
  EXPECT_TRUE(Shown().empty());
}

class SettledTest : public ReplicaTest {
 protected:
  // All have let go of a key that was deleted: they said so before the time 150.
  void SetUp() override {
    ReplicaTest::SetUp();
    CachedRecord& entry = Entry(key_);
    stripe_.Write(entry, RecordOf(TombstoneAt({kMe, 50})));
    EXPECT_FALSE(stripe_.DigestToSettle(entry).has_value()) << "a crash could take it back";
    store_.Sync();
    EXPECT_EQ(stripe_.DigestToSettle(entry), entry.record.Digest());
    stripe_.Settle(std::vector{&entry}, kVnode, 150);
  }
};

TEST_F(SettledTest, NothingIsLeftOfADeletedKey) {
  EXPECT_TRUE(Entry(key_).record.empty());
  store_.Sync();
  EXPECT_TRUE(store_.Scan({Column::kRecords, {}, {}}).empty());
}

TEST_F(SettledTest, WhatWasNamedBeforeTheFenceIsNotTaken) {
  EXPECT_FALSE(IsAck(Take(Write({kOther, 149}))));
  EXPECT_TRUE(IsAck(Take(Write({kOther, 150}))));
}

TEST_F(SettledTest, ACopyOfWhatWasToldBeforeTheFenceIsNotTaken) {
  const Record dead = RecordOf(StringAt({kOther, 40}, "dead"));
  EXPECT_FALSE(IsAck(OnReplicate(stripe_, Entry(key_), {43, key_, dead, 149}, kClock)));
  EXPECT_TRUE(Shown().empty());
  EXPECT_TRUE(IsAck(OnReplicate(stripe_, Entry(key_), {43, key_, dead, 150}, kClock)));
}

TEST_F(ReplicaTest, OfActorsWhoHaveNoVersionAnyMoreNothingIsLeft) {
  CachedRecord& entry = Entry(key_);
  Record record = RecordOf(StringAt({kMe, 50}, "v"));
  stripe_.Write(entry, record);
  store_.Sync();
  EXPECT_FALSE(stripe_.DigestToSettle(entry).has_value()) << "there is nothing to let go of";
  for (uint64_t actor = 100; actor < 103; ++actor) record.context.Add({actor, 20});
  stripe_.Write(entry, record);
  store_.Sync();
  ASSERT_TRUE(stripe_.DigestToSettle(entry).has_value());
  stripe_.Settle(std::vector{&entry}, kVnode, 150);
  EXPECT_EQ(entry.record.context.size(), 1u);
  EXPECT_EQ(Shown(), Strings{"v"});
}

TEST_F(ReplicaTest, TellsItsRecordOrThatItIsTheSame) {
  stripe_.Write(Entry(key_), RecordOf(StringAt({kMe, 50}, "known")));
  const CachedRecord& entry = Entry(key_);
  const auto tell = [&](std::optional<uint64_t> digest) {
    return Told({44, {{key_, digest}}}).items.at(0);
  };
  EXPECT_EQ(tell({}).record, entry.record);
  EXPECT_EQ(tell(entry.record.Digest() + 1).record, entry.record);
  const Tell::Item same = tell(entry.record.Digest());
  EXPECT_TRUE(same.same);
  EXPECT_TRUE(same.record.empty());
  EXPECT_EQ(Told({44, {{key_}}}).id, 44u);
  EXPECT_EQ(told_after_, entry.sequence) << "even that it is the same waits for the disk";
}

class GroupTest : public ReplicaTest {
 protected:
  GroupTest() { stripe_.Write(Entry(read_), RecordOf(StringAt({kMe, 50}, "read"))); }

  // Writes k and l, and r as it is.
  Guarded Group() {
    Guarded group;
    group.id = 43;
    group.items = {ItemAt({kOther, 150}), ItemAt({kOther, 151}),
                   ItemAt({kOther, 152}, Entry(read_).record.context)};
    group.items[1].key = other_;
    group.items[2].key = read_;
    group.items[2].change.bytes = "read";
    return group;
  }
  bool HasNothing() { return stripe_.undecided().empty(); }

  const std::string other_ = Key("l"), read_ = Key("r");
};

TEST_F(GroupTest, IsKeptInOneBatchAndDoesNotShow) {
  const uint64_t stored = store_.last_sequence();
  const Answered answered = Take(Group());
  ASSERT_TRUE(IsAck(answered));
  EXPECT_EQ(answered.message.Get<Ack>().id, 43u);
  EXPECT_EQ(store_.last_sequence(), stored + 1);
  EXPECT_EQ(answered.after, stored + 1);
  EXPECT_EQ(Values(stripe_.Latest(Entry(key_))), Strings{"new"});
  EXPECT_TRUE(Entry(key_).record.empty());
  EXPECT_TRUE(OnDisk(other_).empty());
}

TEST_F(GroupTest, IsTakenOnceAndAckedTwice) {
  Take(Group());
  const uint64_t stored = store_.last_sequence();
  EXPECT_TRUE(IsAck(Take(Group())));
  EXPECT_EQ(store_.last_sequence(), stored);
}

TEST_F(GroupTest, NoneIsTakenWhereOneOfThemWasComputedFromLess) {
  stripe_.Write(Entry(other_), RecordOf(StringAt({kMe, 60}, "known")));
  const Answered answered = Take(Group());
  ASSERT_FALSE(IsAck(answered));
  EXPECT_EQ(NackOf(answered).id, 43u);
  EXPECT_EQ(NackOf(answered).record, Entry(other_).record) << "the refusal says why";
  EXPECT_TRUE(HasNothing());
}

TEST_F(GroupTest, NoneIsTakenWhereWhatWasReadHasChanged) {
  const Guarded group = Group();
  stripe_.Write(Entry(read_), RecordOf(StringAt({kMe, 60}, "later"), Entry(read_).record.context));
  EXPECT_FALSE(IsAck(Take(group)));
  EXPECT_TRUE(HasNothing());
}

TEST_F(GroupTest, NoneIsTakenBeyondTheGrant) {
  Guarded group = Group();
  group.items[1].dot.time = 200;
  const Answered answered = Take(group);
  ASSERT_FALSE(IsAck(answered));
  EXPECT_TRUE(HasNothing());
}

TEST_F(GroupTest, NoneIsTakenFromAWriterThatHasNotHeardOfTheFlushOfWhatItRead) {
  Guarded group = Group();
  stripe_.Flush(0, 60);
  group.items[0].flushed = group.items[1].flushed = 60;
  EXPECT_FALSE(IsAck(Take(group)));
  group.items[2].flushed = 60;
  EXPECT_TRUE(IsAck(Take(group)));
}

TEST_F(GroupTest, AWriterThatDoesNotKnowOfItIsRefusedAndTold) {
  Take(Group());
  Guarded later = Write({kOther, 160});
  const Answered refused = Take(later);
  ASSERT_FALSE(IsAck(refused));
  ASSERT_EQ(NackOf(refused).undecided.size(), 1u);
  EXPECT_EQ(NackOf(refused).undecided[0].items.size(), 3u) << "all of it";
  EXPECT_GE(refused.after, stripe_.groups_sequence());
  later.items[0].base.Add({kOther, 150});
  EXPECT_TRUE(IsAck(Take(later))) << "it was computed from the group's version";
}

TEST_F(GroupTest, ALaterGroupIsTakenIfItHasConcludedTheEarlierOne) {
  Take(Group());
  Guarded later = Group();
  for (Guarded::Item& item : later.items) item.dot.time += 20;
  const Answered refused = Take(later);
  ASSERT_FALSE(IsAck(refused));
  EXPECT_EQ(NackOf(refused).undecided.size(), 1u);
  later.concluded = {{kOther, 150}};
  EXPECT_TRUE(IsAck(Take(later)));
  EXPECT_EQ(stripe_.UndecidedOf(Entry(other_)).size(), 2u) << "the later one may yet be dropped";
}

TEST_F(GroupTest, WhoAsksAboutOneOfItsKeysIsToldAllOfIt) {
  Take(Group());
  const Tell tell = Told({9, {{key_}}});
  ASSERT_EQ(tell.undecided.size(), 1u);
  EXPECT_EQ(tell.undecided[0].items.size(), 3u);
  EXPECT_GE(told_after_, stripe_.groups_sequence());
}

TEST_F(GroupTest, WhoAsksAboutSeveralOfItsKeysIsToldItOnce) {
  Take(Group());
  EXPECT_EQ(Told({9, {{key_}, {other_}}}).undecided.size(), 1u);
}

TEST_F(GroupTest, TellsAllThatItIsAskedAbout) {
  const Tell tell = Told({9, {{key_}, {read_, Entry(read_).record.Digest()}}});
  EXPECT_EQ(tell.id, 9u);
  ASSERT_EQ(tell.items.size(), 2u);
  EXPECT_FALSE(tell.items[0].same);
  EXPECT_TRUE(tell.items[1].same);
  EXPECT_EQ(told_after_, Entry(read_).sequence);
}

}  // namespace
}  // namespace kindred
