#include "replica/stripe.h"

#include <gtest/gtest.h>

#include <functional>
#include <mutex>
#include <utility>

#include "replica/record_patch.h"
#include "replica/stored_group.h"
#include "tests/unit/replication/replica/stripe_fixture.h"

namespace kindred {
namespace {

using StripeTest = StripeFixture;

TEST_F(StripeTest, AKeyThatWasNeverWrittenIsAnEmptyRecord) {
  EXPECT_TRUE(Entry(Key("k")).record.empty());
  EXPECT_EQ(Entry(Key("k")).sequence, 0u);
  EXPECT_EQ(CountOf(), (Counts::Number{0, 0}));
}

TEST_F(StripeTest, WriteShowsAtOnceAndIsOnDiskAfterItsSequence) {
  const std::string key = Key("k");
  stripe_.Write(Entry(key), RecordOf(StringAt({kMe, 1}, "v")));
  EXPECT_EQ(Values(Entry(key).record), Strings{"v"});
  EXPECT_GT(Entry(key).sequence, store_.durable());
  EXPECT_EQ(OnDisk(key), Entry(key).record);
  EXPECT_LE(Entry(key).sequence, store_.durable());
}

TEST_F(StripeTest, WhatTheDiskHoldsIsFoundAgain) {
  const std::string key = Key("k");
  const Record record = RecordOf(StringAt({kMe, 1}, "v"));
  stripe_.Write(Entry(key), record);
  store_.Sync();
  Stripe later(store_, budget_, expiry_);
  ASSERT_NE(later.Find(key), nullptr);
  EXPECT_EQ(later.Find(key)->record, record);
}

TEST_F(StripeTest, ARecordThatNeedsTheDiskHasToBeLoaded) {
  const std::string key = Key("k");
  const Record record = RecordOf(StringAt({kMe, 1}, "v"));
  stripe_.Write(Entry(key), record);
  store_.Sync();
  Stripe later(store_, budget_, expiry_);
  store_.set_not_in_memory_chance(1);
  ASSERT_EQ(later.Find(key), nullptr);
  std::string bytes;
  const Found found = store_.Load(Column::kRecords, key, &bytes);
  later.OnLoaded(key, found, bytes);
  ASSERT_NE(later.Find(key), nullptr);
  EXPECT_EQ(later.Find(key)->record, record);
  later.Write(*later.Find(key), RecordOf(StringAt({kMe, 2}, "w")));
  later.OnLoaded(key, found, bytes);
  EXPECT_EQ(Values(later.Find(key)->record), Strings{"w"}) << "a late load brings nothing back";
}

TEST_F(StripeTest, LogDoesNotShow) {
  const std::string key = Key("k");
  const Record old = RecordOf(StringAt({kMe, 1}, "old"));
  const Record next = RecordOf(StringAt({kMe, 2}, "new"));
  stripe_.Write(Entry(key), old);
  Log(Entry(key), next);
  EXPECT_EQ(Entry(key).record, old);
  EXPECT_EQ(OnDisk(key), next);
  EXPECT_FALSE(Entry(key).Evictable(store_.durable())) << "it would show what is only logged";
}

TEST_F(StripeTest, ShowOfWhatWasLoggedWritesNothing) {
  const std::string key = Key("k");
  const Record next = RecordOf(StringAt({kMe, 1}, "v"));
  Log(Entry(key), next);
  const uint64_t logged = store_.last_sequence();
  EXPECT_TRUE(stripe_.ShowLogged(Entry(key)));
  EXPECT_EQ(Entry(key).record, next);
  EXPECT_EQ(store_.last_sequence(), logged);
  EXPECT_EQ(Entry(key).sequence, logged) << "who reads it waits for the log";
}

TEST_F(StripeTest, WhatIsWrittenTakesThePlaceOfWhatWasLogged) {
  const std::string key = Key("k");
  Log(Entry(key), RecordOf(StringAt({kMe, 1}, "logged")));
  const Record merged = RecordOf(StringAt({kMe, 2}, "merged"));
  stripe_.Write(Entry(key), merged);
  EXPECT_FALSE(stripe_.ShowLogged(Entry(key)));
  EXPECT_EQ(OnDisk(key), merged);
  EXPECT_EQ(CountOf(), (Counts::Number{1, 0})) << "the key was counted once";
}

TEST_F(StripeTest, RevertPutsBackWhatShows) {
  const std::string key = Key("k");
  const Record old = RecordOf(StringAt({kMe, 1}, "old", 5000));
  stripe_.Write(Entry(key), old);
  Log(Entry(key), RecordOf(TombstoneAt({kMe, 2})));
  EXPECT_EQ(CountOf(), (Counts::Number{0, 0}));
  stripe_.Revert(Entry(key));
  EXPECT_EQ(OnDisk(key), old);
  EXPECT_EQ(CountOf(), (Counts::Number{1, 1, 0, 5000}));
  EXPECT_EQ(ExpiryEntries(), 1u);
  EXPECT_TRUE(Entry(key).Evictable(store_.durable()));
}

TEST_F(StripeTest, ALoggedCopyIsUncommittedUntilItShowsOrGoes) {
  const auto uncommitted = [this] { return stripe_.UncommittedCounts().Of(kSlot, 0).keys; };
  for (const char* name : {"shown", "reverted", "replaced", "flushed"})
    Log(Entry(Key(name)), RecordOf(StringAt({kMe, 1}, "v")));
  EXPECT_EQ(uncommitted(), 4);
  stripe_.ShowLogged(Entry(Key("shown")));
  EXPECT_EQ(uncommitted(), 3);
  stripe_.Revert(Entry(Key("reverted")));
  EXPECT_EQ(uncommitted(), 2);
  stripe_.Write(Entry(Key("replaced")), RecordOf(StringAt({kMe, 2}, "v")));
  EXPECT_EQ(uncommitted(), 1);
  stripe_.Flush(0, 1);
  EXPECT_EQ(uncommitted(), 0);
  Log(Entry(Key("replaced")), RecordOf(TombstoneAt({kMe, 3})));
  EXPECT_EQ(uncommitted(), -1);
}

TEST_F(StripeTest, RevertOfANewKeyLeavesNothing) {
  const std::string key = Key("k");
  Log(Entry(key), RecordOf(StringAt({kMe, 1}, "v", 5000)));
  stripe_.Revert(Entry(key));
  std::string bytes;
  store_.Sync();
  EXPECT_EQ(store_.Load(Column::kRecords, key, &bytes), Found::kMissing);
  EXPECT_EQ(CountOf(), (Counts::Number{0, 0}));
  EXPECT_EQ(ExpiryEntries(), 0u);
}

TEST_F(StripeTest, CountsFollowTheNewestVersion) {
  const std::string key = Key("k", 3);
  stripe_.Write(Entry(key), RecordOf(StringAt({kMe, 1}, "v")));
  EXPECT_EQ(CountOf(3), (Counts::Number{1, 0}));
  EXPECT_EQ(CountOf(0), (Counts::Number{0, 0}));
  stripe_.Write(Entry(key), RecordOf(StringAt({kMe, 2}, "v", 9000)));
  EXPECT_EQ(CountOf(3), (Counts::Number{1, 1, 0, 9000}));
  stripe_.Write(Entry(key), RecordOf(TombstoneAt({kMe, 3})));
  EXPECT_EQ(CountOf(3), (Counts::Number{0, 0}));
  stripe_.Write(Entry(key),
                Merge(RecordOf(TombstoneAt({kMe, 3})), RecordOf(StringAt({kOther, 4}, "sibling"))));
  EXPECT_EQ(CountOf(3), (Counts::Number{1, 0}));
  store_.Sync();
  EXPECT_EQ(store_.LoadCounts().Of(kSlot, 3), (Counts::Number{1, 0}));
}

TEST_F(StripeTest, ExpiryEntriesStandForTheVersionsThatExpire) {
  const std::string key = Key("k");
  stripe_.Write(Entry(key), RecordOf(StringAt({kMe, 1}, "v", 5000)));
  EXPECT_EQ(ExpiryEntries(), 1u);
  stripe_.Write(Entry(key), RecordOf(StringAt({kMe, 2}, "w", 5000)));
  EXPECT_EQ(ExpiryEntries(), 1u) << "the same moment, the same entry";
  stripe_.Write(Entry(key), Merge(Entry(key).record, RecordOf(StringAt({kOther, 3}, "x", 7000))));
  EXPECT_EQ(ExpiryEntries(), 2u) << "siblings expire each for itself";
  stripe_.Write(Entry(key), RecordOf(StringAt({kMe, 4}, "y")));
  EXPECT_EQ(ExpiryEntries(), 0u);
}

TEST_F(StripeTest, WhereNobodyElseHoldsAKeyWhatIsDeadGoesFromTheStore) {
  const std::string deleted = Key("deleted"), expired = Key("expired");
  stripe_.SetAlone(true);
  stripe_.Write(Entry(deleted), RecordOf(StringAt({kMe, 1}, "v")));
  stripe_.Write(Entry(expired), RecordOf(StringAt({kMe, 2}, "v", 5000)));
  EXPECT_FALSE(OnDisk(deleted).empty());
  EXPECT_FALSE(OnDisk(expired).empty());
  stripe_.Write(Entry(deleted), RecordOf(TombstoneAt({kMe, 3})));
  EXPECT_TRUE(stripe_.BuryExpired(Entry(expired), 5000));
  EXPECT_TRUE(OnDisk(deleted).empty());
  EXPECT_TRUE(OnDisk(expired).empty());
  EXPECT_FALSE(Entry(deleted).record.empty());
  stripe_.SetAlone(false);
  EXPECT_TRUE(Entry(deleted).record.empty()) << "what replicas compare is what the store has";
  stripe_.Write(Entry(deleted), RecordOf(TombstoneAt({kMe, 4})));
  EXPECT_FALSE(OnDisk(deleted).empty()) << "others have to hear of it now";
}

TEST_F(StripeTest, WhatWasReadOfTheStoreCountsIfItCannotHaveChangedSince) {
  const std::string key = Key("k");
  std::string old;
  stripe_.Write(Entry(key), RecordOf(StringAt({kMe, 1}, "old")));
  store_.Sync();
  ASSERT_EQ(store_.Load(Column::kRecords, key, &old), Found::kFound);
  const uint64_t sequence = store_.durable();
  Stripe later(store_, budget_, expiry_);
  ASSERT_NE(later.FindAsOf(sequence, key, old), nullptr);
  EXPECT_EQ(Values(later.FindAsOf(sequence, key, old)->record), Strings{"old"});
  later.Write(*later.Find(key), RecordOf(StringAt({kMe, 2}, "new")));
  EXPECT_EQ(Values(later.FindAsOf(sequence, key, old)->record), Strings{"new"});
}

TEST_F(StripeTest, WhatWasReadOfTheStoreDoesNotCountIfALaterWriteMayBeForgotten) {
  const std::string key = Key("k");
  const uint64_t sequence = store_.durable();
  CacheBudget none(0, 1);
  Stripe later(store_, none, expiry_);
  later.Write(*later.Find(key), RecordOf(StringAt({kMe, 1}, "new")));
  store_.Sync();
  for (int i = 0; i < 2; ++i) later.TrimCache();
  ASSERT_EQ(later.cache().size(), 0u);
  EXPECT_EQ(later.FindAsOf(sequence, key, ""), nullptr);
}

TEST_F(StripeTest, BuryingTurnsAnExpiredVersionIntoATombstoneOfTheSameDot) {
  const std::string key = Key("k");
  stripe_.Write(Entry(key), RecordOf(StringAt({kMe, 1}, "v", 5000)));
  const uint64_t digest = Entry(key).record.Digest();
  EXPECT_FALSE(stripe_.BuryExpired(Entry(key), 4999));
  EXPECT_TRUE(stripe_.BuryExpired(Entry(key), 5000));
  EXPECT_FALSE(stripe_.BuryExpired(Entry(key), 5000));
  EXPECT_EQ(Entry(key).record.versions[0].kind, Kind::kTombstone);
  EXPECT_EQ(Entry(key).record.Digest(), digest) << "nobody has to hear of it";
  EXPECT_EQ(ExpiryEntries(), 0u);
  EXPECT_EQ(CountOf(), (Counts::Number{0, 0}));
}

TEST_F(StripeTest, AFlushKillsWhatIsUpToItsTime) {
  stripe_.Write(Entry(Key("old")), RecordOf(StringAt({kMe, 10}, "v", 5000)));
  stripe_.Write(Entry(Key("new")), RecordOf(StringAt({kMe, 11}, "v")));
  stripe_.Write(Entry(Key("elsewhere", 1)), RecordOf(StringAt({kMe, 9}, "v")));
  EXPECT_NE(stripe_.Flush(0, 10), 0u);
  EXPECT_EQ(stripe_.flushed(0), 10u);
  EXPECT_TRUE(Entry(Key("old")).record.empty());
  EXPECT_EQ(Values(Entry(Key("new")).record), Strings{"v"});
  EXPECT_EQ(Values(Entry(Key("elsewhere", 1)).record), Strings{"v"});
  EXPECT_EQ(CountOf(1), (Counts::Number{1, 0}));
}

TEST_F(StripeTest, AFlushOnlyGrows) {
  stripe_.Flush(0, 10);
  EXPECT_EQ(stripe_.Flush(0, 9), 0u);
  EXPECT_EQ(stripe_.Flush(0, 10), 0u);
  EXPECT_EQ(stripe_.flushed(0), 10u);
}

TEST_F(StripeTest, AFlushedRecordThatComesFromTheDiskIsDeadToo) {
  const std::string key = Key("k");
  stripe_.Write(Entry(key), RecordOf(StringAt({kMe, 10}, "v")));
  store_.Sync();
  Stripe later(store_, budget_, expiry_);
  later.RestoreFlushed(0, 10);
  ASSERT_NE(later.Find(key), nullptr);
  EXPECT_TRUE(later.Find(key)->record.empty());
}

TEST_F(StripeTest, AKeyWrittenAfterAFlushCountsOnce) {
  const std::string key = Key("k");
  stripe_.Write(Entry(key), RecordOf(StringAt({kMe, 10}, "v")));
  stripe_.Flush(0, 10);
  stripe_.Write(Entry(key), RecordOf(StringAt({kMe, 11}, "w")));
  EXPECT_EQ(CountOf(), (Counts::Number{1, 0}));
}

TEST_F(StripeTest, AFlushReachesTheEntriesThatSomebodyHolds) {
  CachedRecord& held = Entry(Key("k"));
  held.pins = 1;
  stripe_.Write(held, RecordOf(StringAt({kMe, 10}, "v")));
  stripe_.Flush(0, 10);
  EXPECT_TRUE(held.record.empty()) << "a command would be run on what is dead";
  stripe_.Write(held, RecordOf(StringAt({kMe, 11}, "w")));
  EXPECT_EQ(CountOf(), (Counts::Number{1, 0}));
}

TEST_F(StripeTest, AFlushReachesWhatIsLoggedAndNotYetShown) {
  const Record first = RecordOf(StringAt({kMe, 10}, "v"));
  CachedRecord& entry = Entry(Key("k"));
  Log(entry, first);
  stripe_.Flush(0, 10);
  EXPECT_EQ(CountOf(), (Counts::Number{0, 0}));
  EXPECT_TRUE(stripe_.ShowLogged(entry));
  EXPECT_TRUE(entry.record.empty());
  EXPECT_EQ(CountOf(), (Counts::Number{0, 0}));
}

TEST_F(StripeTest, WhatALateWriteBringsFromBelowTheFlushIsDropped) {
  stripe_.Flush(0, 10);
  stripe_.Write(Entry(Key("k")), Merge(RecordOf(StringAt({kOther, 9}, "dead")),
                                       RecordOf(StringAt({kMe, 11}, "alive"))));
  EXPECT_EQ(Values(Entry(Key("k")).record), Strings{"alive"});
}

TEST_F(StripeTest, TheSumOfExpiryTimesFollowsTheKeys) {
  const std::string a = Key("a"), b = Key("b");
  stripe_.Write(Entry(a), RecordOf(StringAt({kMe, 1}, "v", 5000)));
  stripe_.Write(Entry(b), RecordOf(StringAt({kMe, 2}, "v", 7000)));
  EXPECT_EQ(CountOf().MeanExpiryMs(), 6000u);
  stripe_.Write(Entry(a), RecordOf(StringAt({kMe, 3}, "v", 6000)));
  EXPECT_EQ(CountOf(), (Counts::Number{2, 2, 0, 13'000}));
  stripe_.Write(Entry(b), RecordOf(StringAt({kMe, 4}, "v")));
  EXPECT_EQ(CountOf(), (Counts::Number{2, 1, 0, 6000}));
  stripe_.BuryExpired(Entry(a), 6000);
  EXPECT_EQ(CountOf(), (Counts::Number{1, 0}));
  store_.Sync();
  EXPECT_EQ(store_.LoadCounts().all(), stripe_.counts().all());
}

TEST_F(StripeTest, ACountOfASlotSetsItsNumbersRight) {
  stripe_.RestoreCounts({kSlot, 0, 7, 3, false, 0, 3});
  stripe_.RestoreCounts({kSlot, 2, 1, 0, false});
  stripe_.Write(Entry(Key("a")), RecordOf(StringAt({kMe, 1}, "v", 5000)));
  stripe_.Write(Entry(Key("dead")), RecordOf(TombstoneAt({kMe, 2})));
  const uint64_t count = stripe_.digests().BeginCount(kSlot);
  for (const char* key : {"a", "dead"}) {
    stripe_.digests().Count(count, kSlot, Key(key), DigestItemOf(Key(key), Entry(Key(key)).record));
  }
  stripe_.Write(Entry(Key("b", 1)), RecordOf(StringAt({kMe, 3}, "v")));
  stripe_.EndCount(count, kSlot);
  EXPECT_EQ(CountOf(0), (Counts::Number{1, 1, 0, 5000}));
  EXPECT_EQ(CountOf(1), (Counts::Number{1, 0}));
  EXPECT_EQ(CountOf(2), (Counts::Number{0, 0}));
  store_.Sync();
  EXPECT_EQ(store_.LoadCounts().all(), stripe_.counts().all());
}

TEST_F(StripeTest, WhatIsLaterThanAFlushGoesOnToCount) {
  stripe_.Write(Entry(Key("old")), RecordOf(StringAt({kMe, 10}, "v")));
  stripe_.Write(Entry(Key("new")), RecordOf(StringAt({kMe, 12}, "v", 9000)));
  stripe_.Flush(0, 11);
  EXPECT_EQ(CountOf(), (Counts::Number{1, 1, 0, 9000}));
  stripe_.Write(Entry(Key("new")), RecordOf(TombstoneAt({kMe, 13})));
  EXPECT_EQ(CountOf(), (Counts::Number{0, 0}));
}

TEST_F(StripeTest, ARevertAfterAFlushCountsNothing) {
  CachedRecord& held = Entry(Key("k"));
  held.pins = 1;
  Log(held, RecordOf(StringAt({kMe, 10}, "v")));
  stripe_.Flush(0, 10);
  stripe_.Revert(held);
  EXPECT_EQ(CountOf(), (Counts::Number{0, 0}));
}

TEST_F(StripeTest, GrantsAreStoredBeforeTheAnswerLeaves) {
  EXPECT_TRUE(stripe_.OnPrepare(7, kMe, 100, 200).granted);
  EXPECT_EQ(stripe_.grants_sequence(), store_.last_sequence());
  store_.Sync();
  std::string bytes;
  ASSERT_EQ(store_.Load(Column::kMeta, Grants::MetaKey(7), &bytes), Found::kFound);
  Grant grant;
  ASSERT_TRUE(Grant::Decode(bytes, &grant));
  EXPECT_EQ(grant, (Grant{kMe, 100, 200}));
}

TEST_F(StripeTest, ARefusalStoresNothing) {
  stripe_.OnPrepare(7, kMe, 100, 200);
  const uint64_t stored = store_.last_sequence();
  EXPECT_FALSE(stripe_.OnPrepare(7, kOther, 150, 300).granted);
  EXPECT_EQ(store_.last_sequence(), stored);
}

TEST(RecordOf, AGuardedWriteReplacesItsBaseButForWhatItKeeps) {
  Guarded::Item item;
  item.base.Add({kMe, 5});
  item.base.Add({kOther, 6});
  item.dot = {kMe, 7};
  item.change = Change::Put({Kind::kString, kNever, "new"});
  item.kept = {StringAt({kOther, 6}, "kept")};
  const Record record = RecordOf(item);
  EXPECT_EQ(Values(record), (Strings{"new", "kept"}));
  EXPECT_EQ(record.context.TimeOf(kMe), 7u);
  EXPECT_EQ(record.context.TimeOf(kOther), 6u);
}

class StripeGroupsTest : public StripeTest {
 protected:
  UndecidedGroup GroupAt(uint64_t time, const Strings& keys, const Context& base = Context()) {
    auto group = std::make_shared<Guarded>();
    for (const std::string& key : keys) {
      Guarded::Item item;
      item.key = Key(key);
      item.base = base;
      item.dot = {kOther, time++};
      item.change = Change::Put({Kind::kString, kNever, "of the group"});
      group->items.push_back(std::move(item));
    }
    return group;
  }
  std::vector<CachedRecord*> EntriesOf(const Guarded& group) {
    std::vector<CachedRecord*> entries;
    for (const Guarded::Item& item : group.items) entries.push_back(&Entry(item.key));
    return entries;
  }
  void Keep(const UndecidedGroup& group) { stripe_.Keep(EntriesOf(*group), group); }
  size_t StoredGroups() {
    store_.Sync();
    const std::string prefix(kUndecidedGroupPrefix);
    return store_.Scan({Column::kMeta, prefix, prefix + '\xff'}).size();
  }
};

TEST_F(StripeGroupsTest, AGroupIsKeptWithoutShowingAndShownInOneBatch) {
  CachedRecord &a = Entry(Key("a")), &b = Entry(Key("b"));
  stripe_.Write(b, RecordOf(StringAt({kMe, 1}, "old")));
  const UndecidedGroup group = GroupAt(7, {"a", "b"}, b.record.context);
  const uint64_t before = store_.last_sequence();
  Keep(group);
  EXPECT_EQ(store_.last_sequence(), before + 1) << "one batch";
  EXPECT_EQ(stripe_.groups_sequence(), before + 1);
  EXPECT_TRUE(a.record.empty());
  EXPECT_EQ(Values(OnDisk(b.key())), Strings{"old"});
  EXPECT_EQ(Values(stripe_.Latest(b)), Strings{"of the group"});
  EXPECT_EQ(StoredGroups(), 1u);
  stripe_.ShowGroup(EntriesOf(*group), *group);
  EXPECT_EQ(store_.last_sequence(), before + 2);
  EXPECT_EQ(a.sequence, before + 2);
  EXPECT_EQ(Values(b.record), Strings{"of the group"});
  EXPECT_EQ(Values(OnDisk(a.key())), Strings{"of the group"});
  EXPECT_EQ(CountOf().keys, 2);
  EXPECT_EQ(StoredGroups(), 0u);
  EXPECT_TRUE(stripe_.undecided().empty());
}

TEST_F(StripeGroupsTest, WhatKeepsAGroupIsNotInStep) {
  CachedRecord& a = Entry(Key("a"));
  a.generation = 3;
  Keep(GroupAt(7, {"a"}));
  EXPECT_EQ(a.generation, 0u);
}

class StripePartsTest : public StripeGroupsTest {
 protected:
  // It changes only the expiry of a value of 2 KiB.
  void KeepPart() {
    CachedRecord& a = Entry(Key("a"));
    stripe_.Write(a, RecordOf(StringAt({kMe, 1}, value_)));
    Guarded group = *GroupAt(7, {"a"}, a.record.context);
    const Change patches[] = {{Change::What::kDelta, Kind::kString, 9000, {}}};
    group.items[0].change = Change::Put({Kind::kString, 9000, value_});
    stripe_.Keep(EntriesOf(group), std::make_shared<const Guarded>(group), patches);
  }
  std::string Logged() {
    store_.Sync();
    const std::string prefix(kUndecidedGroupPrefix);
    return store_.Scan({Column::kMeta, prefix, prefix + '\xff'}).at(0).value;
  }
  Change KeptAfterRestart() {
    Guarded stored;
    EXPECT_TRUE(DecodeGroup(Logged(), &stored));
    CacheBudget budget(1 << 20, 1);
    Stripe later(store_, budget, expiry_);
    later.RestoreStoredGroup(stored);
    return later.undecided().All().at(0)->items.at(0).change;
  }

  const std::string value_ = std::string(2048, 'v');
};

TEST_F(StripePartsTest, AChangeIsLoggedAsTheChangeAndIsWholeAfterARestart) {
  KeepPart();
  EXPECT_LT(Logged().size(), 100u);
  EXPECT_EQ(KeptAfterRestart(), Change::Put({Kind::kString, 9000, value_}));
}

TEST_F(StripePartsTest, ItIsLoggedWholeWhenItsRecordChanges) {
  KeepPart();
  stripe_.Write(Entry(Key("a")), RecordOf(StringAt({kMe, 2}, "another")));
  EXPECT_EQ(KeptAfterRestart(), Change::Put({Kind::kString, 9000, value_}));
}

TEST_F(StripeGroupsTest, AMarkerAddsItsDotOnlyToARecordThatHasItsActorsEarlierWrites) {
  const Record base = RecordOf(StringAt({kOther, 3}, "v"));
  Guarded::Item marker = GroupAt(7, {"a"}, base.context)->items[0];
  marker.change = Change::None();
  EXPECT_EQ(Applied(base, marker).versions, base.versions);
  EXPECT_TRUE(Applied(base, marker).context.Covers(marker.dot));
  EXPECT_TRUE(Applied(Record(), marker).empty());
}

TEST_F(StripeGroupsTest, AGroupThatIsOnlyLoggedIsToldToNobody) {
  const UndecidedGroup group = GroupAt(7, {"a"});
  stripe_.LogEntry(std::array{&Entry(Key("a"))}, group, {}, nullptr);
  EXPECT_TRUE(stripe_.UndecidedOf(Entry(Key("a"))).empty());
  EXPECT_EQ(StoredGroups(), 1u) << "but a crash finds it";
  stripe_.RestoreGroup(group);
  EXPECT_EQ(stripe_.UndecidedOf(Entry(Key("a"))).size(), 1u);
}

TEST_F(StripeGroupsTest, ADroppedGroupLeavesNothing) {
  const UndecidedGroup group = GroupAt(7, {"a", "b"});
  Keep(group);
  stripe_.DropGroup(*group);
  EXPECT_TRUE(stripe_.undecided().empty());
  EXPECT_EQ(StoredGroups(), 0u);
}

TEST_F(StripeGroupsTest, ALaterGroupTakesThePlaceOfWhatItConcludesOnceItIsDecided) {
  Keep(GroupAt(7, {"a", "b"}));
  Keep(GroupAt(9, {"b", "c"}));
  auto conclusion = std::make_shared<Guarded>(*GroupAt(20, {"a", "b", "c"}));
  conclusion->concluded = {{kOther, 7}, {kOther, 9}};
  Keep(conclusion);
  EXPECT_EQ(stripe_.UndecidedOf(Entry(Key("b"))).size(), 3u) << "it may yet be dropped";
  stripe_.ShowGroup(EntriesOf(*conclusion), *conclusion);
  EXPECT_EQ(StoredGroups(), 0u);
}

TEST_F(StripeGroupsTest, ADecidedGroupTakesThePlaceOfWhatItWasComputedFromIfItWritesAllOfIt) {
  Context base;
  base.Add({kOther, 8});
  Keep(GroupAt(7, {"a", "b"}));
  const UndecidedGroup part = GroupAt(20, {"b"}, base), all = GroupAt(30, {"a", "b"}, base);
  Keep(part);
  Keep(all);
  EXPECT_EQ(StoredGroups(), 3u);
  stripe_.ShowGroup(EntriesOf(*part), *part);
  EXPECT_EQ(stripe_.UndecidedOf(Entry(Key("a"))).size(), 2u)
      << "the first one's other key is still to be shown";
  stripe_.ShowGroup(EntriesOf(*all), *all);
  EXPECT_EQ(StoredGroups(), 0u);
}

TEST_F(StripeGroupsTest, WhatIsShownInAnotherWayIsNotUndecided) {
  Keep(GroupAt(7, {"a", "b"}));
  stripe_.Write(Entry(Key("a")), RecordOf(StringAt({kOther, 7}, "of the group")));
  EXPECT_TRUE(stripe_.UndecidedOf(Entry(Key("a"))).empty());
  EXPECT_EQ(stripe_.UndecidedOf(Entry(Key("b"))).size(), 1u);
}

TEST_F(StripeGroupsTest, AGroupIsOverWhenAllOfItsKeysHaveGoneOn) {
  const UndecidedGroup group = GroupAt(7, {"a", "b"});
  Keep(group);
  stripe_.Write(Entry(Key("a")), RecordOf(StringAt({kOther, 7}, "of the group")));
  EXPECT_FALSE(stripe_.IsOver(*group));
  stripe_.Write(Entry(Key("b")), RecordOf(StringAt({kOther, 9}, "later")));
  EXPECT_TRUE(stripe_.IsOver(*group));
}

TEST_F(StripeGroupsTest, AFlushEndsWhatIsKept) {
  Keep(GroupAt(7, {"a", "b"}));
  stripe_.Flush(0, 7);
  EXPECT_TRUE(stripe_.UndecidedOf(Entry(Key("a"))).empty()) << "dead";
  EXPECT_EQ(StoredGroups(), 1u);
  stripe_.Flush(0, 8);
  EXPECT_TRUE(stripe_.undecided().empty());
  EXPECT_EQ(StoredGroups(), 0u);
}

TEST_F(StripeTest, SmallChangesOfALargeValueArePatchesButNowAndThen) {
  const std::string key = Key("k");
  std::string value(16'000, '.');  // its length comes to take another byte
  stripe_.Write(Entry(key), RecordOf(StringAt({kMe, 1}, value)));
  int patches = 0;
  for (uint64_t time = 2; time < 502; ++time) {
    value[time * 29] = 'x';
    value += 'y';
    const Record next = RecordOf(StringAt({kMe, time}, value, time % 3 == 0 ? kNever : time));
    const auto patch = PatchBetween(Entry(key).record, next);
    patches += patch.has_value() && patch->size() < 150 ? 1 : 0;
    stripe_.Write(Entry(key), next);
    ASSERT_EQ(OnDisk(key), next);
  }
  EXPECT_GT(patches, 450);
  EXPECT_LT(patches, 500);
}

TEST_F(StripeTest, SoAreChangesThatMoveThePartsOfADocument) {
  const std::string key = Key("k");
  std::string value;
  for (int i = 0; i < 20'000; ++i) value += std::to_string(i);
  int patches = 0;
  for (uint64_t time = 1; time < 502; ++time) {
    value[1] = static_cast<char>(time);
    value.replace(time * 97, time % 5, "new");
    Record next = RecordOf(StringAt({kMe, time}, value));
    next.versions.front().kind = Kind::kJson;
    const auto patch = PatchBetween(Entry(key).record, next);
    patches += patch.has_value() && patch->size() < 150 ? 1 : 0;
    stripe_.Write(Entry(key), next);
    ASSERT_EQ(OnDisk(key), next);
  }
  EXPECT_GT(patches, 450);
  EXPECT_LT(patches, 495);
}

TEST_F(StripeTest, ASmallValueGetsPatchesOnlyWhileItIsBusy) {
  constexpr uint64_t kSecond = uint64_t{1000} << 16;
  uint64_t time = 0;
  const auto count_patches = [&](Kind kind, uint64_t step) {
    const std::string key = Key("k");
    std::string value;
    for (int i = 0; i < 700; ++i) value += std::to_string(i);
    int patches = 0;
    for (size_t i = 0; i < 200; ++i) {
      value.replace(i * 7, kind == Kind::kPage ? i % 5 : 3, "new");
      Record next = RecordOf(StringAt({kMe, time += step}, value));
      next.versions.front().kind = kind;
      patches += PatchBetween(Entry(key).record, next).has_value() ? 1 : 0;
      stripe_.Write(Entry(key), next);
      EXPECT_EQ(OnDisk(key), next);
    }
    return patches;
  };
  for (const Kind kind : {Kind::kString, Kind::kPage}) {
    const int patches = count_patches(kind, kSecond);
    EXPECT_GT(patches, 170);
    EXPECT_LT(patches, 198);
    EXPECT_EQ(count_patches(kind, 60 * kSecond), 0);
  }
}

TEST_F(StripeTest, AMarkerDoesNotLogTheValueAgainButNowAndThen) {
  const std::string key = Key("k"), value(100, '.');
  Record record = RecordOf(StringAt({kMe, 1}, value));
  stripe_.Write(Entry(key), record);
  int patches = 0;
  for (uint64_t time = 2; time < 502; ++time) {
    record.context.Add({kMe, time});
    const auto patch = PatchBetween(Entry(key).record, record);
    patches += patch.has_value() && patch->find(value) == std::string::npos ? 1 : 0;
    stripe_.Write(Entry(key), record);
    ASSERT_EQ(OnDisk(key), record);
  }
  EXPECT_GT(patches, 450);
  EXPECT_LT(patches, 500);
}

TEST_F(StripeTest, WhatAFlushHasChangedInMemoryOnlyIsWrittenWhole) {
  const std::string key = Key("k"), value(1'000'000, '.');
  Record record = RecordOf(StringAt({kMe, 9}, value));
  record.context.Add({kMe + 1, 2});
  stripe_.Write(Entry(key), record);
  stripe_.Flush(0, 5);
  const Record next = RecordOf(StringAt({kMe, 10}, value + "x"));
  stripe_.Write(Entry(key), next);
  EXPECT_EQ(OnDisk(key), next);
}

TEST_F(StripeTest, AFullCacheAdmitsAKeyAtItsSecondRead) {
  stripe_.Write(Entry(Key("k")), RecordOf(StringAt({kMe, 1}, "v")));
  store_.Sync();
  CacheBudget full(0, 1);
  Stripe later(store_, full, expiry_);
  for (const size_t cached : {0u, 1u}) {
    EXPECT_EQ(Values(later.FindToRead(Key("k"))->record), Strings{"v"});
    EXPECT_TRUE(later.FindToRead(Key("absent"))->record.empty());
    EXPECT_EQ(later.cache().size(), cached);
  }
}

TEST_F(StripeTest, ARecordThatIsNotAdmittedHeedsFlushesAndInheritsNothing) {
  stripe_.Write(Entry(Key("old")), RecordOf(StringAt({kMe, 1}, "v")));
  stripe_.Write(Entry(Key("new")), RecordOf(StringAt({kMe, 3}, "v")));
  store_.Sync();
  CacheBudget full(0, 1);
  Stripe later(store_, full, expiry_);
  later.RestoreFlushed(0, 2);
  CachedRecord& old = *later.FindToRead(Key("old"));
  EXPECT_TRUE(old.record.empty());
  old.settled = true;
  EXPECT_FALSE(later.FindToRead(Key("new"))->settled);
  EXPECT_EQ(later.cache().size(), 0u);
}

// Lets another loop act between a lookup and its return.
struct OvertakenStore : MemoryStore {
  Found Get(Column column, std::string_view key, std::string* value) override {
    const Found found = MemoryStore::Get(column, key, value);
    if (meanwhile) std::exchange(meanwhile, nullptr)();
    return found;
  }
  std::function<void()> meanwhile;
};

TEST_F(StripeTest, ALookupWithoutTheLockSeesAWriteThatOvertookIt) {
  for (const bool is_evicted : {false, true}) {
    OvertakenStore store;
    Stripe stripe(store, budget_, expiry_);
    store.meanwhile = [&] {
      std::lock_guard other(stripe.mutex());
      stripe.Write(*stripe.Find(Key("k")), RecordOf(StringAt({kMe, 1}, "new")));
      store.Sync();
      if (is_evicted) stripe.Uncache(Key("k"), store.durable());
    };
    std::lock_guard lock(stripe.mutex());
    EXPECT_EQ(Values(stripe.FindUnlocking(Key("k"), Stripe::Access::kRead)->record),
              Strings{"new"});
  }
}

}  // namespace
}  // namespace kindred
