#include <gtest/gtest.h>

#include "tests/fixtures/session_world.h"

namespace kindred {
namespace {

class RepairCommandsTest : public testing::Test, protected World {};

TEST_F(RepairCommandsTest, ANodeThatIsAloneHasNobodyToCompareWith) {
  const std::string reply = Say("KINDRED REPAIR\r\n");
  EXPECT_TRUE(reply.starts_with("-ERR no other node holds copies of this one's keys")) << reply;
  EXPECT_EQ(shared_.requested_repair().report().number, 0u);
}

TEST_F(RepairCommandsTest, StatusTellsHowFarTheLastOneIs) {
  RepairReport report = shared_.requested_repair().Request();
  report.vnodes = 2048;
  report.vnodes_left = 1000;
  shared_.requested_repair().Tell(report);
  const std::string reply = Say("kindred repair Status\r\n");
  EXPECT_TRUE(reply.starts_with("*26\r\n$6\r\nnumber\r\n:1\r\n$7\r\nrunning\r\n:1\r\n")) << reply;
  EXPECT_NE(reply.find("$11\r\nvnodes-left\r\n:1000\r\n"), std::string::npos) << reply;
}

TEST_F(RepairCommandsTest, OtherWordsAreRefused) {
  EXPECT_TRUE(Say("KINDRED REPAIR NOW\r\n").starts_with("-ERR unknown subcommand or wrong number"));
  EXPECT_TRUE(Say("KINDRED NOSUCH\r\n").starts_with("-ERR unknown subcommand"));
}

}  // namespace
}  // namespace kindred
