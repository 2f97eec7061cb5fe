#include "tests/unit/commands/types/streams/stream_test.h"

namespace kindred {
namespace {

using StreamGroups = StreamTest;

TEST_F(StreamGroups, AreCreatedOnce) {
  EXPECT_EQ(Do("xgroup create s g $ mkstream"), "+OK");
  EXPECT_EQ(events, "new:s xgroup-create:s");
  EXPECT_EQ(Do("xgroup create s g $"), "-BUSYGROUP Consumer Group name already exists");
  EXPECT_EQ(Do("xgroup setid s h 0"), "-NOGROUP No such consumer group 'h' for key name 's'");
}

TEST_F(StreamGroups, TrimmedEntriesAreNoLag) {
  Fill(10);
  Do("xgroup create s g 1 entriesread 1");
  Do("xtrim s maxlen 4");
  EXPECT_TRUE(Do("xinfo groups s").ends_with("entries-read :1 lag :4"));
  Do("xreadgroup group g alice count 1 streams s >");
  EXPECT_TRUE(Do("xinfo groups s").ends_with("entries-read :7 lag :3"));
  Do("xtrim s maxlen 0");
  EXPECT_TRUE(Do("xinfo groups s").ends_with("lag :0"));
}

TEST_F(StreamGroups, NoMoreEntriesAreReadThanWereAdded) {
  Fill(3);
  Do("xgroup create s g $ entriesread 9");
  EXPECT_TRUE(Do("xinfo groups s").ends_with("entries-read :3 lag :0"));
}

TEST_F(StreamGroups, LagIsUnknownBeforeAGap) {
  Fill(5);
  Do("xgroup create s g 1 entriesread 1");
  EXPECT_TRUE(Do("xinfo groups s").ends_with("lag :4"));
  Do("xdel s 3");
  EXPECT_TRUE(Do("xinfo groups s").ends_with("lag $-1"));
  Do("xreadgroup group g alice streams s >");
  EXPECT_TRUE(Do("xinfo groups s").ends_with("entries-read :5 lag :0"));
}

TEST_F(StreamGroups, LongNamesStayApartAndInOrder) {
  Fill(3);
  Do("xgroup create s g 0");
  const std::string stem(400, 'n');
  for (const char* end : {"b", "", "a"})
    Do("xreadgroup group g " + stem + end + " count 1 streams s >");
  EXPECT_EQ(Do("xpending s g"),
            "*4 :3 1-0 3-0 *3 *2 " + stem + " 1 *2 " + stem + "a 1 *2 " + stem + "b 1");
}

TEST_F(StreamGroups, DestroyingOneFreesItsPagesAndSparesTheOthers) {
  FillPending(40);
  Do("xgroup create s h 0");
  Do("xreadgroup group h alice streams s >");
  EXPECT_EQ(Do("xgroup destroy s g"), ":1");
  EXPECT_EQ(Do("xpending s h"), "*4 :40 1-0 40-0 *1 *2 alice 40");
  Do("xgroup destroy s h");
  Do("xtrim s maxlen 0");
  EXPECT_TRUE(pages.stored.empty());
}

TEST_F(StreamGroups, AConsumerTakesItsPendingEntriesWithIt) {
  FillPending(30);
  EXPECT_EQ(Do("xclaim s g bob 0 7 9 justid"), "*2 7-0 9-0");
  EXPECT_EQ(Do("xgroup delconsumer s g alice"), ":28");
  EXPECT_EQ(Do("xpending s g"), "*4 :2 7-0 9-0 *1 *2 bob 2");
  EXPECT_EQ(Do("xack s g 7 8 9 9"), ":2");
  EXPECT_EQ(Do("xpending s g"), "*4 :0 $-1 $-1 *-1");
}

TEST_F(StreamGroups, XclaimTakesOnlyIdleEntries) {
  FillPending(30);
  EXPECT_EQ(Do("xclaim s g bob 10 1"), "*0");
  EXPECT_EQ(Do("xclaim s g bob 0 25 idle 500 retrycount 7"), "*1 *2 25-0 *2 f v");
  EXPECT_EQ(Do("xpending s g idle 100 - + 1"), "*1 *4 25-0 bob :500 :7");
}

TEST_F(StreamGroups, XautoclaimDropsDeletedEntriesAndBoundsItsSearch) {
  FillPending(30);
  Do("xdel s 2");
  EXPECT_EQ(Do("xautoclaim s g bob 0 - count 3 justid"), "*3 4-0 *2 1-0 3-0 *1 2-0");
  EXPECT_EQ(Do("xautoclaim s g bob 1000 4 count 2"), "*3 24-0 *0 *0");
  EXPECT_EQ(Do("xautoclaim s g bob 1000 24 count 2"), "*3 0-0 *0 *0");
}

TEST_F(StreamGroups, ACommandOnOneEntryMissesFewPages) {
  pages.bytes_of_page = 512;
  FillPending(1000);
  for (const char* line : {"xack s g 500", "xclaim s g bob 0 300", "xpending s g 700 + 1 alice",
                           "xreadgroup group g alice count 1 streams s 600"}) {
    EXPECT_FALSE(Do(line).starts_with('-')) << line;
    EXPECT_LE(runs, 16U) << line;
  }
}

}  // namespace
}  // namespace kindred
