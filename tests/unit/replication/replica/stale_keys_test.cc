#include "replica/stale_keys.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "base/random.h"
#include "store/keys.h"

namespace kindred {

namespace {

TEST(IndexedPrefixes, CoverWhatAnyOfThemBegins) {
  Random random(1);
  const auto draw = [&random](uint64_t size_max) {
    std::string text(random.Below(size_max + 1), 'a');
    for (char& letter : text) letter = "ab\xff"[random.Below(3)];
    return std::pair(static_cast<uint8_t>(random.Below(2)), text);
  };
  for (int round = 0; round < 5000; ++round) {
    const auto [db, key] = draw(4);
    IndexedPrefixes prefixes;
    bool is_covered = false;
    for (uint64_t left = random.Below(6); left > 0; --left) {
      const auto [its_db, prefix] = draw(3);
      prefixes.Add(its_db, prefix);
      is_covered = is_covered || (its_db == db && key.starts_with(prefix));
    }
    EXPECT_EQ(prefixes.Cover(RecordKeyOf({1, 2, db, key})), is_covered);
    EXPECT_FALSE(prefixes.Cover(RecordKeyOf({1, 2, static_cast<uint8_t>(db | kPageFlag), key})));
  }
}

TEST(StaleKeys, AMarkIsStoredOnceAndStaysUntilItsLastChangeIsIndexed) {
  IndexBacklog backlog;
  StaleKeys stale;
  stale.set_backlog(&backlog);
  Batch batch;
  std::vector<std::string> taken;
  stale.Add("k", &batch);
  stale.Take(10, &taken);
  stale.Add("k", &batch);
  stale.OnIndexed("k", 1, &batch);
  EXPECT_TRUE(stale.Has("k"));
  stale.ForEachUpTo(
      0, [](const std::string&) { ADD_FAILURE() << "an earlier query need not test it"; });
  stale.Take(10, &taken);
  stale.OnIndexed("k", 2, &batch);
  ASSERT_EQ(batch.size(), 2u);
  EXPECT_EQ(batch[1].what, Batch::What::kDelete);
  EXPECT_EQ(batch[1].key, batch[0].key);
  EXPECT_EQ(backlog.marked + backlog.queued, 0u);
}

}  // namespace

}  // namespace kindred
