#include "cache/key_feed.h"

#include <gtest/gtest.h>

#include "store/keys.h"

namespace kindred {
namespace {

class KeyFeedTest : public testing::Test {
 protected:
  void Change(const std::string& name, uint8_t db = 0) {
    Record record;
    record.versions.emplace_back().dot = {1, ++time_};
    record.versions.back().kind = Kind::kString;
    feed_.OnRecord(RecordKeyOf({0, 0, db, name}), {}, record);
  }
  KeyFeed::Page Read(KeyFeed::Position from, uint64_t now_ms = 0) {
    return feed_.Read(
        from, false, [](const Dot&) { return true; }, ++time_, now_ms);
  }

  KeyFeed feed_;
  uint64_t time_ = 0;
};

TEST_F(KeyFeedTest, BeginsWithTheFirstReadAndEndsWithoutReads) {
  Change("before");
  const KeyFeed::Page first = Read({});
  EXPECT_TRUE(first.has_gap);
  Change("after");
  Change("page", kPageFlag);
  feed_.EndIfUnread(KeyFeed::kUnreadMsMax - 1);
  for (int reader = 0; reader < 2; ++reader) {
    const KeyFeed::Page page = Read(first.next);
    EXPECT_FALSE(page.has_gap);
    EXPECT_EQ(page.record_keys, std::vector{RecordKeyOf({0, 0, 0, "after"})});
  }
  feed_.EndIfUnread(KeyFeed::kUnreadMsMax);
  EXPECT_TRUE(Read(first.next).has_gap);
}

TEST_F(KeyFeedTest, ComesInPagesAndTellsWhatItHasForgotten) {
  const KeyFeed::Position begin = Read({}).next;
  for (size_t i = 0; i <= KeyFeed::kPageEntriesMax; ++i) Change("k");
  const KeyFeed::Page page = Read(begin);
  EXPECT_TRUE(page.has_more);
  EXPECT_EQ(Read(page.next).record_keys.size(), 1u);
  for (int i = 0; i < 32; ++i) Change(std::string(KeyFeed::kBytesMax / 32, 'k'));
  EXPECT_TRUE(Read(page.next).has_gap);
}

}  // namespace
}  // namespace kindred
