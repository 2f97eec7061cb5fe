// Entries of the cache that are packed: what comes back, and what they take.
#include "cache/packed_record.h"

#include <gtest/gtest.h>
#include <malloc.h>

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/random.h"
#include "cache/record_cache.h"
#include "tests/unit/replication/replica/stripe_fixture.h"

namespace kindred {
namespace {

constexpr uint64_t kDurable = uint64_t{1} << 50;
constexpr size_t kAllOpen = size_t{1} << 40;

std::string PackedKey(uint64_t number) { return "key" + std::to_string(number); }

// Records of all forms: with one version or several, dead, expiring, and with a past.
Record AnyRecord(Random& random, uint64_t time) {
  Record record;
  for (uint64_t left = random.Below(8) / 3; left > 0; --left) {
    Version version = StringAt({10 + random.Below(4), time * 10 - left},
                               std::string(random.Below(8) == 0 ? 2000 : random.Below(200), 'v'),
                               random.Below(3) == 0 ? time + 5000 : kNever);
    version.guarded = random.Chance(0.5);
    version.renamed = random.Chance(0.1);
    if (random.Chance(0.1)) version.written = time;
    if (random.Chance(0.2)) version.Bury();
    record = Put(record, random.Chance(0.5) ? record.context : Context(), std::move(version));
  }
  return record;
}

using Told = std::tuple<Record, uint64_t, bool, uint64_t, uint64_t>;
Told FieldsOf(const CachedRecord& entry) {
  return {entry.record, std::max(entry.sequence, entry.logged_sequence), entry.settled,
          entry.generation, entry.fresh_since};
}

// A cache that packs all that it can, and its twin, which never does. Keys are few, and the sizes
// of records such that some are packed and some are not.
class Twins {
 public:
  explicit Twins(uint64_t seed) : random_(seed) {}

  void Step() {
    DropCollected();
    const std::string key = PackedKey(random_.Below(60));
    const uint64_t what = random_.Below(20);
    if (what == 0) return Flush();
    if (what < 8) return Write(key);
    Both([&](RecordCache& cache) { return what < 14 ? cache.Borrow(key) : cache.Find(key); });
  }
  size_t open() const { return packing_.open(); }

 private:
  // An emptied record is dropped instead of being packed, and no other.
  void DropCollected() {
    for (uint64_t i = 0; i < 60; ++i) {
      const std::string key = PackedKey(i);
      if (packing_.Has(key) || !plain_.Has(key)) continue;
      ASSERT_TRUE(plain_.Borrow(key)->record.empty());
      plain_.Drop(key, kDurable);
    }
  }

  // What one finds the other finds.
  template <typename Find>
  void Both(const Find& find) {
    CachedRecord *a = find(packing_), *b = find(plain_);
    ASSERT_EQ(a == nullptr, b == nullptr);
    if (a == nullptr) return;
    ASSERT_EQ(a->key(), b->key());
    ASSERT_EQ(FieldsOf(*a), FieldsOf(*b));
    a->settled = b->settled = random_.Chance(0.5);
  }

  void Write(const std::string& key) {
    ++time_;
    const Record next = AnyRecord(random_, time_);
    const uint64_t generation = random_.Below(3) * 1000, grant = random_.Below(4) << 60;
    for (RecordCache* cache : {&packing_, &plain_}) {
      CachedRecord* entry = cache->Find(key);
      if (entry == nullptr) entry = cache->Insert(key, Record());
      entry->record = next;
      entry->sequence = entry->logged_sequence = time_;
      entry->generation = generation;
      entry->fresh_since = grant;
      cache->Resized(*entry);
      cache->Trim(kDurable, entry);
    }
  }

  // All records lose what is older.
  void Flush() {
    const uint64_t until = (time_ - std::min(time_, random_.Below(60))) * 10;
    std::map<std::string, Told> found[2];
    for (size_t i = 0; i < 2; ++i) {
      RecordCache& cache = i == 0 ? packing_ : plain_;
      cache.ForEach([&](CachedRecord& entry) {
        if (entry.record.context.empty()) return;
        entry.record = DropUpTo(std::move(entry.record), until);
        cache.Resized(entry);
      });
      CachedRecord opened{std::string_view()};
      for (size_t place = 0; place < cache.places(); ++place) {
        const CachedRecord* entry = cache.At(place, &opened);
        if (entry != nullptr) found[i].emplace(entry->key(), FieldsOf(*entry));
      }
    }
    ASSERT_EQ(found[0], found[1]);
  }

  Random random_;
  uint64_t time_ = 0;
  CacheBudget little_{1 << 30, 1, 0}, all_{kAllOpen, 1, kAllOpen};
  RecordCache packing_{little_}, plain_{all_};
};

TEST(PackedRecord, ACacheAnswersAsIfItPackedNothing) {
  for (uint64_t seed = 1; seed <= 20 && !testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    Twins twins(seed);
    for (int i = 0; i < 2000 && !testing::Test::HasFailure(); ++i) twins.Step();
    EXPECT_LT(twins.open(), 20u) << "or nothing was tried";
  }
}

TEST(PackedRecord, WhatIsBorrowedOpensNothing) {
  CacheBudget budget(1 << 20, 1, 0);
  RecordCache cache(budget);
  for (uint64_t i = 0; i < 100; ++i) cache.Insert(PackedKey(i), RecordOf(StringAt({kMe, 1}, "v")));
  for (int i = 0; i < 100; ++i) cache.Trim(kDurable, nullptr);
  const size_t open = cache.open(), bytes = cache.bytes();
  ASSERT_LT(open, 10u);
  for (uint64_t i = 0; i < 100; ++i)
    EXPECT_EQ(Values(cache.Borrow(PackedKey(i))->record), Strings{"v"});
  EXPECT_EQ(cache.open(), open);
  EXPECT_EQ(cache.bytes(), bytes);
}

TEST(PackedRecord, WhatSomebodyHoldsStaysWhereItIs) {
  CacheBudget budget(1 << 20, 1, 0);
  RecordCache cache(budget);
  CachedRecord* held = cache.Insert("held", Record());
  held->pins = 1;
  cache.Insert("late", Record())->sequence = 7;
  for (uint64_t i = 0; i < 100; ++i) {
    cache.Insert(PackedKey(i), Record());
    cache.Trim(6, nullptr);
  }
  EXPECT_EQ(cache.Find("held"), held);
  EXPECT_EQ(cache.Find("late")->sequence, 7u);
}

// A key of 16 bytes with a value of 100, as a node that is alone among 32 stripes holds it.
TEST(PackedRecord, TakesAtMost200BytesAllCounted) {
  constexpr size_t kRecords = 2'000'000 / 32;
  const auto taken = [] {
    const struct mallinfo2 info = mallinfo2();
    return info.uordblks + info.hblkhd;
  };
  CacheBudget budget(size_t{4} << 30, 32);
  RecordCache cache(budget);
  const size_t before = taken();
  std::string key = RecordKeyOf({kSlot, 1, 0, "0123456789abcdef"});
  for (size_t i = 0; i < kRecords; ++i) {
    std::copy_n(reinterpret_cast<const char*>(&i), sizeof(i), key.end() - sizeof(i));
    CachedRecord* entry =
        cache.Insert(key, RecordOf(StringAt({kMe, i + 1}, std::string(100, 'v'))));
    cache.Trim(kDurable, entry);
  }
  EXPECT_LE(cache.bytes() / kRecords, 200u);
  if (before == 0) GTEST_SKIP() << "this allocator does not tell";
  const size_t bytes = taken() - before;
  EXPECT_LE(bytes / kRecords, 220u) << "this allocator adds 8 bytes, and rounds up to 16";
  EXPECT_NEAR(static_cast<double>(cache.bytes()), static_cast<double>(bytes),
              static_cast<double>(bytes) / 8);
}

}  // namespace
}  // namespace kindred
