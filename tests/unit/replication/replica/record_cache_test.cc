#include "cache/record_cache.h"

#include <gtest/gtest.h>

#include <string>

#include "tests/unit/replication/replica/stripe_fixture.h"

namespace kindred {
namespace {

constexpr uint64_t kAllDurable = 1'000'000;

std::string KeyOf(int number) { return "key" + std::to_string(number); }

// So large that its entry is never packed.
Record Large() { return RecordOf(StringAt({kMe, 1}, std::string(2000, 'v'))); }

void InsertUpTo(int end, RecordCache* cache) {
  for (int i = 0; i < end; ++i) cache->Insert(KeyOf(i), Large());
}

// What a cache takes that holds so many of them.
size_t BytesOf(int entries) {
  CacheBudget budget(1 << 20, 1);
  RecordCache cache(budget);
  InsertUpTo(entries, &cache);
  return cache.bytes();
}

bool Has(const RecordCache& cache, int number) { return cache.Has(KeyOf(number)); }

TEST(RecordCache, FindsWhatWasInserted) {
  CacheBudget budget(1 << 20, 1);
  RecordCache cache(budget);
  EXPECT_EQ(cache.Find("k"), nullptr);
  CachedRecord* entry = cache.Insert("k", RecordOf(StringAt({kMe, 1}, "v")));
  EXPECT_EQ(cache.Find("k"), entry);
  EXPECT_EQ(entry->key(), "k");
  EXPECT_EQ(cache.size(), 1u);
}

TEST(RecordCache, CollectedKeysLeaveACacheThatHasRoomOnceTheyAreDurable) {
  CacheBudget budget(1 << 20, 1, /*open_bytes_max=*/0);
  RecordCache cache(budget);
  for (int i = 0; i < 100; ++i) cache.Insert(KeyOf(i), Record())->sequence = i + 1;
  for (int i = 0; i < 100; ++i) cache.Trim(60, nullptr);
  EXPECT_EQ(cache.size(), 40u);
  EXPECT_EQ(cache.evicted(), 60u);
}

TEST(RecordCache, WhatWasUsedIsSparedOnce) {
  CacheBudget budget(BytesOf(3), 1);
  RecordCache cache(budget);
  InsertUpTo(5, &cache);
  cache.Find(KeyOf(0));
  cache.Trim(kAllDurable, nullptr);
  EXPECT_EQ(cache.size(), 3u);
  EXPECT_TRUE(Has(cache, 0));
  for (int i = 5; i < 15; ++i) {
    cache.Insert(KeyOf(i), Large());
    cache.Trim(kAllDurable, nullptr);
  }
  EXPECT_EQ(cache.size(), 3u);
  EXPECT_FALSE(Has(cache, 0)) << "nobody has used it since";
}

TEST(RecordCache, ABudgetIsKeptAlsoWhenAllIsInUse) {
  CacheBudget budget(BytesOf(100), 1);
  RecordCache cache(budget);
  for (int i = 0; i < 1000; ++i) {
    cache.Insert(KeyOf(i), Large());
    for (int used = 0; used <= i; ++used) cache.Find(KeyOf(used));
    cache.Trim(kAllDurable, nullptr);
    ASSERT_LE(cache.bytes(), BytesOf(101));
  }
}

TEST(RecordCache, OneMayHaveWhatTheOthersDoNotUse) {
  constexpr size_t kBytes = 400'000;
  CacheBudget budget(kBytes, 4);
  RecordCache busy(budget), other(budget);
  const auto insert = [](RecordCache& cache, int from, int until) {
    for (int i = from; i < until; ++i) {
      cache.Insert(KeyOf(i), Record());
      cache.Trim(kAllDurable, nullptr);
    }
  };
  insert(busy, 0, 10'000);
  EXPECT_GT(busy.bytes(), kBytes * 9 / 10);
  insert(other, 0, 300);
  EXPECT_EQ(other.size(), 300u) << "it does not give way, as it has but its share";
  for (int i = 0; i < 1000; ++i) busy.Trim(kAllDurable, nullptr);
  EXPECT_LE(busy.bytes() + other.bytes(), kBytes);
  insert(other, 300, 10'000);
  EXPECT_LE(other.bytes(), kBytes / 4 + 1000);
  EXPECT_EQ(budget.used(), busy.bytes() + other.bytes());
}

TEST(RecordCache, TrimWithinTheBudgetDropsNothing) {
  CacheBudget budget(BytesOf(3), 1);
  RecordCache cache(budget);
  InsertUpTo(3, &cache);
  cache.Trim(kAllDurable, nullptr);
  EXPECT_EQ(cache.size(), 3u);
}

TEST(RecordCache, WhatIsNotDurableStays) {
  CacheBudget budget(0, 1);
  RecordCache cache(budget);
  cache.Insert("shown", Record())->sequence = 8;
  cache.Insert("logged", Record())->logged_sequence = 9;
  cache.Trim(7, nullptr);
  EXPECT_EQ(cache.size(), 2u);
  cache.Trim(8, nullptr);
  EXPECT_EQ(cache.Find("shown"), nullptr);
  EXPECT_NE(cache.Find("logged"), nullptr);
  cache.Trim(9, nullptr);
  EXPECT_EQ(cache.size(), 0u);
  EXPECT_EQ(cache.bytes(), BytesOf(0));
}

TEST(RecordCache, WhatSomebodyHoldsStays) {
  CacheBudget budget(0, 1);
  RecordCache cache(budget);
  CachedRecord* pinned = cache.Insert("pinned", Record());
  pinned->pins = 1;
  CachedRecord* logged = cache.Insert("logged", Record());
  Record next;
  logged->logged = &next;
  CachedRecord* kept = cache.Insert("kept", Record());
  cache.Insert("free", Record());
  cache.Trim(kAllDurable, kept);
  EXPECT_EQ(cache.Find("pinned"), pinned);
  EXPECT_EQ(cache.Find("logged"), logged);
  EXPECT_EQ(cache.Find("kept"), kept);
  EXPECT_EQ(cache.Find("free"), nullptr);
}

TEST(RecordCache, OneTrimLooksAtABoundedNumberOfEntries) {
  CacheBudget budget(0, 1);
  RecordCache cache(budget);
  for (int i = 0; i < 1000; ++i) cache.Insert(KeyOf(i), Record())->pins = 1;
  cache.Insert("free", Record());
  cache.Trim(kAllDurable, nullptr);
  EXPECT_EQ(cache.size(), 1001u) << "it would have had to pass a thousand that are held";
  for (int i = 0; i < 100; ++i) cache.Trim(kAllDurable, nullptr);
  EXPECT_EQ(cache.Find("free"), nullptr) << "many calls come to it";
}

TEST(RecordCache, AGrownRecordIsCharged) {
  CacheBudget budget(1 << 20, 1);
  RecordCache cache(budget);
  CachedRecord* entry = cache.Insert("k", RecordOf(StringAt({kMe, 1}, "v")));
  const size_t before = cache.bytes();
  entry->record = RecordOf(StringAt({kMe, 2}, std::string(10'000, 'x')));
  cache.Resized(*entry);
  EXPECT_GE(cache.bytes(), before + 9'000);
  entry->record = Record();
  cache.Resized(*entry);
  EXPECT_LE(cache.bytes(), before);
}

TEST(RecordCache, WhoFetchesAnEntryDoesNotUseIt) {
  CacheBudget budget(1 << 20, 1);
  RecordCache cache(budget);
  EXPECT_EQ(cache.FetchEntry(RecordCache::GlanceOf("k")), nullptr);
  const CachedRecord* entry = cache.Insert("k", Record());
  cache.FetchTable(RecordCache::GlanceOf("k"));
  EXPECT_EQ(cache.FetchEntry(RecordCache::GlanceOf("k")), entry);
  EXPECT_FALSE(entry->used);
}

}  // namespace
}  // namespace kindred
