#include "replica/record_header.h"

#include <gtest/gtest.h>

#include <string>

#include "base/random.h"
#include "causal/collection_head.h"
#include "replica/stored_entries.h"
#include "store/header.h"
#include "tests/unit/replication/replica/stripe_fixture.h"

namespace kindred {
namespace {

Record DrawSiblings(Random& random) {
  Record record;
  for (uint64_t actor = 1 + random.Below(3); actor > 0; --actor) {
    Version version = StringAt({actor, 1 + random.Below(100)}, "", random.Below(3));
    version.kind = static_cast<Kind>(random.Below(9));
    std::string payload;
    ByteWriter out(&payload);
    CollectionHead{.tree = {1, random.Below(50)}, .pages = 3, .ancestor = random.Below(2)}.Encode(
        out);
    version.payload = payload.append(random.Below(5000), 'v');
    record = Put(record, {}, version);
  }
  return record;
}

std::string BodyOf(const Record& record) {
  std::string bytes;
  ByteWriter out(&bytes);
  record.Encode(out);
  return bytes;
}

TEST(RecordHeader, TellsWalksWhatTheRecordWouldAlsoAfterAFlush) {
  Random random(1);
  const std::string key = RecordKeyOf({1, 1, 0, "k"});
  for (int i = 0; i < 2000; ++i) {
    const Record stored = DrawSiblings(random);
    const uint64_t flushed = random.Below(60);
    const std::string bytes = RecordHeader::Encode(stored);
    ASSERT_LT(bytes.size(), 64 * stored.versions.size());
    const RecordHeader header = HeaderOfEntry({key, bytes}, flushed);
    const Record record = DropUpTo(stored, flushed);
    ASSERT_EQ(header.outline().Digest(), record.Digest());
    ASSERT_EQ(KeptBytesOf(key, header), KeptBytesOf(key, record));
    ASSERT_EQ(NewestLive(header.outline(), 1) == nullptr, NewestLive(record, 1) == nullptr);
    ASSERT_EQ(IsMergeDue(header.outline()), IsMergeDue(record));
  }
}

TEST(RecordHeader, FitsOnlyItsOwnBody) {
  Random random(2);
  for (int i = 0; i < 2000; ++i) {
    const Record record = DrawSiblings(random);
    std::string header = RecordHeader::Encode(record);
    ASSERT_EQ(DecodeStoredRecord(header + BodyOf(record)), record);
    ASSERT_FALSE(DecodeStoredRecord(header).has_value());
    ASSERT_FALSE(
        RecordHeader::Decode(header.substr(0, 1 + random.Below(header.size() - 1))).has_value());
    ++header[random.Below(header.size())];
    ASSERT_FALSE(DecodeStoredRecord(header + BodyOf(record)).has_value());
  }
}

class StripeHeaders : public StripeFixture {
 protected:
  void Set(const std::string& value) {
    CachedRecord& entry = Entry(Key("k"));
    stripe_.Write(entry, RecordOf(StringAt({kMe, ++time_}, value), entry.record.context));
    Unload();
  }
  void Unload() {
    store_.Sync();
    stripe_.Uncache(Key("k"), store_.durable());
  }
  CachedRecord* Outline() {
    return stripe_.Find(Key("k"), [](const Record*) { return true; });
  }
  size_t Bodies() { return store_.Scan({Column::kBodies, {}, {}}).size(); }

  uint64_t time_ = 0;
};

TEST_F(StripeHeaders, ARecordMovesBetweenTheColumnsAndIsPatchedWhereItIs) {
  std::string value(100'000, 'v');
  Set(value);
  EXPECT_EQ(Bodies(), 0u);
  stripe_.StartSplitting({1000});
  for (int i = 0; i < 3; ++i) {
    Set(value += "more");
    EXPECT_EQ(Bodies(), 1u);
    EXPECT_EQ(Values(Entry(Key("k")).record), Strings{value});
  }
  Set("small");
  EXPECT_EQ(Bodies(), 0u);
}

TEST_F(StripeHeaders, AnOutlineIsLentButNeverCached) {
  stripe_.StartSplitting({4});
  Set("large");
  EXPECT_EQ(Values(stripe_.FindOutline(Key("k"))->record), Strings{""});
  EXPECT_EQ(store_.bodies_read(), 0u);
  EXPECT_EQ(Values(stripe_.FindToRead(Key("k"))->record), Strings{"large"});
}

TEST_F(StripeHeaders, AnOutlineIsHiddenFromReadersUntilItsBodyIsLoadedIntoIt) {
  stripe_.StartSplitting({4});
  Set("large");
  CachedRecord* const outline = Outline();
  ASSERT_TRUE(outline->is_outline);
  ++outline->pins;
  EXPECT_EQ(stripe_.FindOutline(Key("k")), outline) << "which tells that it is being written";
  store_.set_not_in_memory_chance(1);
  EXPECT_EQ(stripe_.Borrow(Key("k")), nullptr);
  EXPECT_EQ(stripe_.Find(Key("k")), nullptr);
  EXPECT_EQ(stripe_.FindToRead(Key("k")), nullptr);
  EXPECT_EQ(stripe_.FindUnlocking(Key("k"), Stripe::Access::kRead), nullptr);
  EXPECT_EQ(stripe_.FindUnlocking(Key("k"), Stripe::Access::kWrite), nullptr);
  EXPECT_EQ(store_.bodies_read(), 0u);
  const Page page = store_.Scan({});
  EXPECT_EQ(stripe_.FindAsOf(store_.durable(), Key("k"), page.front().value), outline);
  EXPECT_EQ(Values(stripe_.Borrow(Key("k"))->record), Strings{"large"});
}

TEST_F(StripeHeaders, AnOutlineCountsWithItsBodyAlsoAfterAFlushThatSparesIt) {
  stripe_.kept().Begin();
  stripe_.kept().Pass({});
  stripe_.StartSplitting({4});
  time_ = 10;
  Set("large");
  const int64_t kept = stripe_.kept().total();
  CachedRecord& entry = *Outline();
  stripe_.Flush(0, 5);
  EXPECT_EQ(stripe_.kept().total(), kept);
  stripe_.Write(entry, RecordOf(StringAt({kMe, 20}, "abc"), entry.record.context));
  store_.Sync();
  EXPECT_EQ(stripe_.kept().total(), kept - 2);
  EXPECT_EQ(Bodies(), 0u);
  EXPECT_EQ(store_.bodies_read(), 0u);
}

TEST_F(StripeHeaders, AFlushLeavesNoOutline) {
  stripe_.StartSplitting({4});
  Set("large");
  CachedRecord& entry = *Outline();
  stripe_.Flush(0, time_);
  EXPECT_EQ(stripe_.Borrow(Key("k")), &entry);
  EXPECT_EQ(KeptBytesOf(entry), 0u);
}

TEST_F(StripeHeaders, SiblingsAreLoadedWhole) {
  stripe_.StartSplitting({4});
  Set("large");
  CachedRecord& entry = Entry(Key("k"));
  stripe_.Write(entry, Put(entry.record, {}, StringAt({kMe + 1, 9}, "sibling")));
  Unload();
  EXPECT_EQ(Values(Outline()->record), (Strings{"sibling", "large"}));
}

TEST_F(StripeHeaders, AnUnloadedRecordIsDeletedOnlyIfItHasNotChanged) {
  stripe_.kept().Begin();
  stripe_.kept().Pass({});
  stripe_.StartSplitting({4});
  Set("large");
  const uint64_t before = store_.durable();
  Set("larger");
  EXPECT_EQ(store_.LoadKept().by_db[0], stripe_.kept().total());
  const RecordHeader header = HeaderOfEntry(store_.Scan({}).front());
  EXPECT_FALSE(stripe_.WriteUnloaded(before, Key("k"), header, {}));
  EXPECT_TRUE(stripe_.WriteUnloaded(store_.durable(), Key("k"), header, {}));
  store_.Sync();
  EXPECT_EQ(Bodies(), 0u);
  EXPECT_EQ(CountOf().keys, 0);
  EXPECT_EQ(stripe_.kept().total(), 0);
  EXPECT_EQ(store_.LoadKept().by_db[0], 0);
}

TEST_F(StripeHeaders, ASplitVoidsALoadThatHasReadTheOldForm) {
  Set("large");
  stripe_.StartSplitting({4});
  const uint64_t ticket = stripe_.loads().Begin(Key("k"));
  EXPECT_TRUE(stripe_.Split(Entry(Key("k"))));
  EXPECT_FALSE(stripe_.loads().End(Key("k"), ticket));
}

}  // namespace
}  // namespace kindred
