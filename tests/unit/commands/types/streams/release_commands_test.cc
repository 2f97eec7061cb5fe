#include "tests/unit/commands/types/streams/stream_test.h"

namespace kindred {
namespace {

using StreamRelease = StreamTest;

TEST_F(StreamRelease, EachModeCountsDeliveriesItsOwnWay) {
  FillPending(4);
  EXPECT_EQ(Do("xnack s g silent ids 2 1 9"), ":1");
  Do("xnack s g fail ids 1 2");
  Do("xnack s g fatal ids 1 3");
  EXPECT_EQ(Do("xpending s g - + 9"),
            "*4 *4 1-0  :-1 :0 *4 2-0  :-1 :1 *4 3-0  :-1 :9223372036854775807 *4 4-0 alice :0 :1");
  EXPECT_EQ(Do("xpending s g"), "*4 :4 1-0 4-0 *1 *2 alice 1");
  Do("xack s g 4");
  EXPECT_EQ(Do("xnack s g fail ids 1 4"), ":0");
  EXPECT_EQ(Do("xnack s g fail ids 2 4 9 force retrycount 7"), ":1");
  Do("xclaim s g bob 99999 3 4");
  EXPECT_EQ(Do("xpending s g 3 + 9"), "*2 *4 3-0 bob :0 :9223372036854775807 *4 4-0 bob :0 :8");
}

TEST_F(StreamRelease, ClaimTakesReleasedThenIdleThenNewEntries) {
  FillPending(4);
  now_ms += 50;
  Do("xclaim s g alice 0 1");
  now_ms += 50;
  Do("xnack s g fail ids 2 4 3");
  Do("xadd s 5 f v");
  const std::string since_1970 = " :" + std::to_string(now_ms);
  EXPECT_EQ(Do("xreadgroup group g bob count 1 claim 100 streams s >"),
            "*1 *2 s *1 *4 4-0 *2 f v" + since_1970 + " :1");
  Do("xdel s 3");
  EXPECT_EQ(Do("xreadgroup group g bob claim 100 streams s >"),
            "*1 *2 s *2 *4 2-0 *2 f v :100 :1 *4 5-0 *2 f v :0 :0");
  EXPECT_EQ(Do("xreadgroup group g bob claim 51 streams s >"), "*-1");
  EXPECT_EQ(Do("xreadgroup group g bob claim 50 streams s >"), "*1 *2 s *1 *4 1-0 *2 f v :50 :2");
}

TEST_F(StreamRelease, WhatIsNoLongerPendingIsNotClaimed) {
  FillPending(30);
  Do("xreadgroup group g bob count 10 claim 0 streams s >");
  Do("xack s g 11 12");
  EXPECT_EQ(Do("xgroup delconsumer s g alice"), ":18");
  EXPECT_TRUE(Do("xreadgroup group g eve claim 0 streams s >").starts_with("*1 *2 s *10 "));
  Do("xgroup destroy s g");
  Do("xtrim s maxlen 0");
  EXPECT_TRUE(pages.stored.empty());
}

using StreamProducers = StreamTest;

TEST_F(StreamProducers, ARepeatedMessageGetsItsFirstIdUntilItIsForgotten) {
  const std::string first = Do("xadd s idmp p a * f v");
  Do("xcfgset s idmp-maxsize 100");
  now_ms += 99'999;
  EXPECT_EQ(Do("xadd s idmp p a maxlen 0 * other fields"), first);
  EXPECT_EQ(events, "");
  EXPECT_NE(Do("xadd s idmp q a * f v"), first);
  now_ms += 1;
  EXPECT_NE(Do("xadd s idmp p a * f v"), first);
  EXPECT_EQ(Do("xlen s"), ":3");
  EXPECT_NE(
      Do("xinfo stream s").find("pids-tracked :2 iids-tracked :2 iids-added :3 iids-duplicates :1"),
      std::string::npos);
}

TEST_F(StreamProducers, OnlyTheNewestMessagesOfAProducerAreKept) {
  Fill(1);
  EXPECT_EQ(Do("xinfo stream s").find("idmp"), std::string::npos);
  Do("xcfgset s idmp-maxsize 2");
  const std::string first = Do("xadd s idmpauto p * a 1 b 2");
  const std::string second = Do("xadd s idmpauto p * a1 b 2 ");
  EXPECT_EQ(Do("xadd s idmpauto p * b 2 a 1"), first);
  Do("xadd s idmpauto p * c 3");
  EXPECT_EQ(Do("xadd s idmpauto p * a1 b 2 "), second);
  EXPECT_NE(Do("xadd s idmpauto p * a 1 b 2"), first);
  Do("xcfgset s idmp-duration 5");
  EXPECT_NE(Do("xinfo stream s").find("pids-tracked :0 iids-tracked :0"), std::string::npos);
}

TEST_F(StreamProducers, ProducersThatHaveGoneTakeNoRoom) {
  pages.is_cold = false;
  int producer = 0;
  const auto pages_after = [&](int more) {
    for (; more > 0; --more, now_ms += 10'000)
      Do("xadd s idmp producer" + std::to_string(++producer) + " a maxlen 1 * f v");
    return pages.stored.size();
  };
  const size_t early = pages_after(200);
  EXPECT_LT(pages_after(1800), 2 * early);
}

}  // namespace

}  // namespace kindred
