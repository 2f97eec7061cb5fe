#include "tests/unit/commands/types/streams/stream_test.h"

namespace kindred {
namespace {

using StreamReads = StreamTest;

TEST_F(StreamReads, XreadTellsOnlyTheStreamsThatHaveSomething) {
  Fill(3);
  EXPECT_EQ(Do("xread count 1 streams none s 0 1"), "*1 *2 s *1 *2 2-0 *2 f v");
  protocol = 3;
  EXPECT_EQ(Do("xread streams s +"), "%1 s *1 *2 3-0 *2 f v");
  EXPECT_EQ(Do("xread streams s $"), "_");
}

TEST_F(StreamReads, ABlockedXreadFixesItsIds) {
  Fill(3);
  EXPECT_EQ(Do("xread block 50 streams s $"), "*-1");
  may_block = true;
  EXPECT_EQ(Do("xread block 50 streams s t u $ + 7"), "-BLOCKED 50 7 3-0 8 0-0");
}

TEST_F(StreamReads, AGroupDeliversEachEntryOnce) {
  Fill(2);
  Do("xgroup create s g 0");
  EXPECT_EQ(Do("xreadgroup group g streams count 1 streams s s > >"),
            "*2 *2 s *1 *2 1-0 *2 f v *2 s *1 *2 2-0 *2 f v");
  EXPECT_EQ(events, "xgroup-createconsumer:s");
  EXPECT_EQ(Do("xreadgroup group g bob streams s >"), "*-1");
}

TEST_F(StreamReads, HistoryCountsDeliveriesAndShowsDeletedEntries) {
  FillPending(2);
  Do("xdel s 1");
  now_ms += 5;
  EXPECT_EQ(Do("xreadgroup group g alice streams s 0"), "*1 *2 s *2 *2 1-0 *-1 *2 2-0 *2 f v");
  EXPECT_EQ(Do("xpending s g - + 9"), "*2 *4 1-0 alice :5 :1 *4 2-0 alice :0 :2");
}

TEST_F(StreamReads, AWaitingConsumerIsRarelyWritten) {
  FillPending(20);
  may_block = true;
  const std::string before = keys.at("s").payload;
  now_ms += 1000;
  EXPECT_EQ(Do("xreadgroup group g alice block 0 streams s >"), "-BLOCKED 0");
  EXPECT_EQ(keys.at("s").payload, before);
  now_ms += 9000;
  EXPECT_EQ(Do("xreadgroup group g alice block 0 streams s >"), "-BLOCKED 0");
  EXPECT_EQ(Do("xinfo consumers s g"), "*1 *8 name alice pending :20 idle :0 inactive :10000");
}

TEST_F(StreamReads, NoackLeavesNothingPending) {
  Fill(3);
  Do("xgroup create s g 0");
  Do("xreadgroup group g alice noack count 1 streams s >");
  EXPECT_EQ(Do("xinfo groups s"),
            "*1 *12 name g consumers :1 pending :0 last-delivered-id 1-0 entries-read :1 lag :2");
}

TEST_F(StreamReads, AScriptMayNotUseBlock) {
  is_in_script = true;
  EXPECT_EQ(FakeKeyspace::Run({"XREAD", "block", "0", "streams", "s", "$"}),
            "-ERR XREAD command is not allowed with BLOCK option from scripts");
  EXPECT_EQ(FakeKeyspace::Run({"xread", "streams", "s", "$"}), "*-1");
}

}  // namespace
}  // namespace kindred
