#include "command/argument_docs.h"
#include "streams/stream.h"
#include "streams/stream_families.h"
#include "tests/unit/commands/types/streams/stream_test.h"

namespace kindred {
namespace {

using StreamEntries = StreamTest;

TEST_F(StreamEntries, GeneratedIdsFollowTheWallClockAndNeverGoBack) {
  now_ms = 5000;
  epoch_ms = 1000;
  EXPECT_EQ(Do("xadd s * f v"), "4000-0");
  EXPECT_EQ(events, "new:s xadd:s");
  epoch_ms = 2000;
  EXPECT_EQ(Do("xadd s * f v"), "4000-1");
  EXPECT_EQ(Do("xadd s 4000-* f v"), "4000-2");
  EXPECT_EQ(Do("xadd s 4001-* f v"), "4001-0");
}

TEST_F(StreamEntries, ARefusedXaddCreatesNothing) {
  EXPECT_EQ(Do("xadd s 0-0 f v"), "-ERR The ID specified in XADD must be greater than 0-0");
  EXPECT_EQ(Do("xadd s nomkstream * f v"), "$-1");
  EXPECT_EQ(Do("xadd s * f v f"), "-ERR wrong number of arguments for 'xadd' command");
  EXPECT_TRUE(keys.empty());
}

TEST_F(StreamEntries, RangesHaveInclusiveAndExclusiveEnds) {
  Fill(50);
  EXPECT_EQ(Do("xrange s (20 22"), "*2 *2 21-0 *2 f v *2 22-0 *2 f v");
  EXPECT_EQ(Do("xrevrange s (50-0 - count 1"), "*1 *2 49-0 *2 f v");
  EXPECT_EQ(Do("xrange s 30 20"), "*0");
  EXPECT_EQ(Do("xrange s - + count 0"), "*-1");
}

TEST_F(StreamEntries, AnEmptiedStreamKeepsItsLastIdAndNoPages) {
  Fill(50);
  EXPECT_EQ(Do("xdel s 50 50 7 99"), ":2");
  EXPECT_EQ(Do("xtrim s minid 100"), ":48");
  EXPECT_EQ(events, "xtrim:s");
  EXPECT_TRUE(pages.stored.empty());
  EXPECT_EQ(Do("xadd s 50-* f v"), "50-1");
}

TEST_F(StreamEntries, ApproximateTrimmingRemovesWholeBlocks) {
  Fill(350);
  EXPECT_EQ(Do("xtrim s maxlen 320"), ":30");
  EXPECT_EQ(Do("xtrim s maxlen ~ 251"), ":0");
  EXPECT_EQ(Do("xtrim s maxlen ~ 0 limit 169"), ":70");
  EXPECT_EQ(Do("xtrim s minid ~ 300"), ":100");
  EXPECT_EQ(Do("xtrim s maxlen ~ 0"), ":150");
}

TEST_F(StreamEntries, ALargeEntryIsABlockOfItsOwn) {
  for (int i = 0; i < 30; ++i) Do("xadd s maxlen ~ 10 * f " + std::string(5000, 'x'));
  EXPECT_EQ(Do("xlen s"), ":10");
}

TEST_F(StreamEntries, EntriesThatAnEarlierReleaseHasChangedAreTrimmedOneByOne) {
  const PageChanges none;
  Collection collection(Kind::kStream, nullptr, pages, "s", 0, none);
  Stream stream(collection);
  const std::string_view words[] = {"f", "v"};
  for (uint64_t ms = 1; ms <= 250; ++ms) stream.Append({ms, 0}, words);
  stream.tree(StreamTree::kEntries).Erase(0, 30);  // without a look at the blocks
  for (uint64_t ms = 251; ms <= 400; ++ms) stream.Append({ms, 0}, words);
  EXPECT_TRUE(stream.Delete({100, 0}));
  EXPECT_EQ(stream.Trim({9, std::nullopt, /*is_approximate=*/true}), 9u);
  EXPECT_EQ(stream.Trim({340, std::nullopt, /*is_approximate=*/true}), 310u);
  EXPECT_EQ(stream.BlockCount(), 1u);
}

TEST_F(StreamEntries, XsetidKeepsTheCountersConsistent) {
  Fill(3);
  EXPECT_EQ(Do("xsetid s 2"),
            "-ERR The ID specified in XSETID is smaller than the target stream top item");
  EXPECT_EQ(Do("xsetid s 9 entriesadded 7 maxdeletedid 8"), "+OK");
  EXPECT_EQ(Do("xinfo stream s"),
            "*20 length :3 radix-tree-keys :1 radix-tree-nodes :2 last-generated-id 9-0 "
            "max-deleted-entry-id 8-0 entries-added :7 recorded-first-entry-id 1-0 groups :0 "
            "first-entry *2 1-0 *2 f v last-entry *2 3-0 *2 f v");
}

TEST(StreamRows, AreNewAndDocumented) {
  for (const auto family : StreamFamilies()) {
    for (const CommandRow& row : family) {
      EXPECT_NE(row.flags & kFlagCollection, 0U) << row.name;
      EXPECT_EQ(ParseArgumentDocs(row.arguments).empty(), row.kind == RowKind::kContainer);
    }
  }
}

}  // namespace
}  // namespace kindred
