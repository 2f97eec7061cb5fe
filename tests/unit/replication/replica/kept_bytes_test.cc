#include "replica/kept_bytes.h"

#include <string>

#include "tests/unit/replication/replica/stripe_fixture.h"

namespace kindred {
namespace {

class KeptBytesTest : public StripeFixture {
 protected:
  KeptBytesTest() {
    stripe_.kept().Begin();
    stripe_.kept().Pass({});
  }
  void Set(const std::string& key, size_t bytes, uint8_t db = 0) {
    const Version version = StringAt({kMe, ++time_}, std::string(bytes, 'v'));
    stripe_.Write(Entry(Key(key, db)), RecordOf(version));
  }
  uint64_t kept() { return stripe_.kept().total(); }

  uint64_t time_ = 0;
};

TEST_F(KeptBytesTest, FollowWhatIsWrittenAndDeleted) {
  Set("a", 1000);
  const uint64_t one = kept();
  EXPECT_GT(one, 1000u);
  EXPECT_LT(one, 1100u);
  Set("a", 3000);
  EXPECT_EQ(kept(), one + 2000);
  Set("b", 1000);
  EXPECT_EQ(kept(), 2 * one + 2000);
  stripe_.Write(Entry(Key("a")), RecordOf(TombstoneAt({kMe, ++time_})));
  EXPECT_EQ(kept(), one);
}

TEST_F(KeptBytesTest, AWriteThatIsTakenBackDoesNotCount) {
  Set("a", 1000);
  const uint64_t before = kept();
  Log(Entry(Key("a")), RecordOf(StringAt({kMe, ++time_}, std::string(5000, 'v'))));
  EXPECT_EQ(kept(), before + 4000);
  stripe_.Revert(Entry(Key("a")));
  EXPECT_EQ(kept(), before);
}

TEST_F(KeptBytesTest, AFlushTakesThoseOfItsDatabaseButForWhatIsLater) {
  Set("a", 1000, 0);
  Set("b", 1000, 1);
  const uint64_t two = kept();
  const uint64_t flush = time_;
  Set("later", 1000, 0);
  const uint64_t three = kept();
  stripe_.Flush(0, flush);
  EXPECT_EQ(kept(), three - two / 2);
}

TEST(KeptBytes, KnowsOnlyKeysThatTheWalkHasPassed) {
  KeptBytes kept;
  Batch batch;
  EXPECT_FALSE(kept.follows());
  kept.Begin();
  kept.OnChange("b", 0, 0, 100, &batch);  // the walk will find it
  EXPECT_EQ(kept.total(), 0);
  kept.Count(0, 10);
  kept.Pass("b");
  kept.OnChange("a", 0, 10, 30, &batch);
  kept.OnChange("b", 0, 100, 200, &batch);
  EXPECT_EQ(kept.total(), 30);
  EXPECT_TRUE(kept.HasChanged("b"));  // so the walk does not count what it has read
  kept.Pass({});
  kept.OnChange("b", 0, 200, 0, &batch);
  EXPECT_EQ(kept.total(), 30);
  EXPECT_EQ(batch.kept.at(0).bytes, -200) << "only changes after the walk are stored";
  kept.Stop();
  EXPECT_EQ(kept.total(), 0);
}

TEST(KeptBytes, WhatChangesWhileAPageIsReadCountsAsItIsThen) {
  KeptBytes kept;
  Batch batch;
  kept.Begin();
  kept.OnChange("deleted", 0, 1000, 0, &batch);
  kept.OnChange("flushed", 1, 0, 100, &batch);
  kept.OnChange("new", 0, 0, 10, &batch);
  kept.OnChange("on the next page", 0, 0, 1, &batch);
  kept.Flush(1);
  EXPECT_TRUE(kept.HasChanged("deleted"));
  kept.Pass("o");
  EXPECT_EQ(kept.total(), 10);
  EXPECT_FALSE(kept.HasChanged("on the next page"));
}

}  // namespace
}  // namespace kindred
