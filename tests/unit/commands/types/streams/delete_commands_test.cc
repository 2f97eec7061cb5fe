#include "tests/unit/commands/types/streams/stream_test.h"

namespace kindred {
namespace {

using StreamDeletions = StreamTest;

TEST_F(StreamDeletions, KeepOrDropPendingEntries) {
  FillPending(3);
  EXPECT_EQ(Do("xdelex s ids 2 1 9"), "*2 :1 :-1");
  EXPECT_EQ(events, "xdel:s");
  EXPECT_EQ(Do("xdelex s delref ids 1 2"), "*1 :1");
  EXPECT_EQ(Do("xpending s g"), "*4 :2 1-0 3-0 *1 *2 alice 2");
}

TEST_F(StreamDeletions, WaitForEveryGroup) {
  FillPending(2);
  Do("xgroup create s h 1");
  EXPECT_EQ(Do("xdelex s acked ids 1 1"), "*1 :2");
  EXPECT_EQ(Do("xackdel s g acked ids 3 1 2 2"), "*3 :1 :2 :-1");
  Do("xreadgroup group h bob streams s >");
  EXPECT_EQ(Do("xackdel s h acked ids 1 2"), "*1 :1");
  EXPECT_EQ(Do("xlen s"), ":0");
}

TEST_F(StreamDeletions, AMalformedIdDeletesNothing) {
  Fill(1);
  EXPECT_EQ(Do("xdelex s ids 2 1 x"),
            "-ERR Invalid stream ID specified as stream command argument");
  EXPECT_EQ(Do("xdelex s ids 2 1"),
            "-ERR The `numids` parameter must match the number of arguments");
  EXPECT_EQ(Do("xlen s"), ":1");
}

TEST_F(StreamDeletions, TrimmingPassesOverWhatAGroupNeeds) {
  Fill(6);
  Do("xgroup create s g 0");
  Do("xreadgroup group g alice count 5 streams s >");
  Do("xack s g 1 3 4");
  EXPECT_EQ(Do("xtrim s acked maxlen 4"), ":2");
  EXPECT_EQ(Do("xtrim s acked maxlen 0"), ":1");
  EXPECT_EQ(Do("xrange s - + count 2"), "*2 *2 2-0 *2 f v *2 5-0 *2 f v");
  EXPECT_EQ(Do("xadd s delref maxlen 3 7 f v"), "7-0");
  EXPECT_EQ(Do("xpending s g"), "*4 :1 5-0 5-0 *1 *2 alice 1");
}

TEST_F(StreamDeletions, ATrimBehindManyPendingEntriesLoadsTheirPagesTogether) {
  FillPending(1000);
  Do("xack s g 900");
  EXPECT_EQ(Do("xtrim s acked maxlen 0"), ":1");
  EXPECT_LT(runs, 20u);
}

}  // namespace
}  // namespace kindred
