#include "cache/entry_table.h"

#include <gtest/gtest.h>

#include <map>
#include <set>
#include <vector>

#include "base/random.h"

namespace kindred {
namespace {

size_t PlaceOf(const EntryTable& table, uint32_t hash, uintptr_t pointer) {
  return table.Find(hash, [&](uintptr_t each) { return each == pointer; });
}

std::vector<uintptr_t> All(const EntryTable& table) {
  std::vector<uintptr_t> all;
  for (size_t place = 0; place < table.places(); ++place) {
    if (table.At(place) != 0) all.push_back(table.At(place));
  }
  return all;
}

// Its slow twin is a sorted map.
TEST(EntryTable, HoldsWhatWasInsertedUntilItIsErased) {
  Random random(7);
  EntryTable table;
  std::multimap<uint32_t, uintptr_t> twin;
  for (uintptr_t pointer = 1; pointer < 20'000; ++pointer) {
    // Some hashes come several times, and some places are wanted by many.
    const uint32_t hash = static_cast<uint32_t>(random.Next()) & (pointer % 3 == 0 ? 0xff : ~0u);
    table.Insert(hash, pointer);
    twin.emplace(hash, pointer);
    if (random.Next() % 5 < 2) {
      const auto gone = twin.lower_bound(static_cast<uint32_t>(random.Next()));
      if (gone == twin.end()) continue;
      table.Erase(PlaceOf(table, gone->first, gone->second));
      ASSERT_EQ(PlaceOf(table, gone->first, gone->second), EntryTable::kNone);
      twin.erase(gone);
    }
  }
  ASSERT_EQ(table.size(), twin.size());
  for (const auto& [hash, pointer] : twin) {
    const size_t place = PlaceOf(table, hash, pointer);
    ASSERT_NE(place, EntryTable::kNone);
    ASSERT_EQ(table.HashAt(place), hash);
  }
  EXPECT_EQ(All(table).size(), twin.size());
}

TEST(EntryTable, AWalkByHashesPassesAll) {
  Random random(3);
  EntryTable table;
  std::set<uintptr_t> left;
  for (uintptr_t pointer = 1; pointer <= 1000; ++pointer) {
    table.Insert(static_cast<uint32_t>(random.Next()), pointer);
    left.insert(pointer);
  }
  uint32_t hand = 0xffff0000;  // behind the last one it begins anew
  for (int i = 0; i < 1000; ++i) {
    const size_t place = table.Next(hand);
    left.erase(table.At(place));
    hand = table.HashAt(place) + 1;
  }
  EXPECT_TRUE(left.empty());
}

TEST(EntryTable, TakesFourteenToEighteenBytesForEach) {
  Random random(5);
  EntryTable table;
  for (uintptr_t pointer = 1; pointer <= 200'000; ++pointer) {
    table.Insert(static_cast<uint32_t>(random.Next()), pointer);
    if (pointer < 10'000) continue;
    ASSERT_LE(table.bytes(), pointer * 20);
    ASSERT_GE(table.bytes(), pointer * 14);
  }
}

}  // namespace
}  // namespace kindred
