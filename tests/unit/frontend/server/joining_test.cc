#include "server/joining.h"

#include <gtest/gtest.h>

#include "tests/fixtures/session_world.h"
#include "topology/planner.h"

namespace kindred {
namespace {

using Asked = std::pair<std::string, std::string>;

class JoiningTest : public testing::Test, protected World {
 protected:
  // Of a cluster of two, whose other node is at 127.0.0.1:7202.
  void BeMember() {
    NodeInfo other = shared_.cluster().view()->topology().nodes().front();
    other.id = std::string(40, 'f');
    other.peer_port = 7202;
    shared_.cluster().Install(*PlanJoin(shared_.cluster().view()->topology(), other));
    now_ += 1;
    node_.OnTick(now_);
  }
};

TEST_F(JoiningTest, AnEmptyNodeThatIsAloneJoins) {
  EXPECT_EQ(Say("KINDRED JOIN 127.0.0.1:7202\r\n"), "+OK\r\n");
  EXPECT_EQ(host_.joins, Asked("127.0.0.1:7202", ""));
  EXPECT_EQ(Say("kindred replace ABCD 127.0.0.1:7202\r\n"), "+OK\r\n");
  EXPECT_EQ(host_.joins, Asked("127.0.0.1:7202", "abcd"));
}

TEST_F(JoiningTest, OneThatHoldsKeysSaysWhatToDo) {
  Say("SET k v\r\n");
  EXPECT_EQ(Say("KINDRED JOIN 127.0.0.1:7202\r\n"),
            "-ERR this node holds 1 keys, and only an empty one can join others: let them join "
            "this node, or back it up before you empty "
            "it\r\n");
  EXPECT_EQ(host_.joins, Asked());
}

TEST_F(JoiningTest, WhatIsNoAddressOrNoNodeIsRefused) {
  EXPECT_TRUE(Say("KINDRED JOIN nowhere:x\r\n").starts_with("-ERR join is 'nowhere:x'"));
  EXPECT_TRUE(Say("KINDRED REPLACE me 127.0.0.1:7202\r\n").starts_with("-ERR replace is 'me'"));
  EXPECT_TRUE(Say("KINDRED JOIN 127.0.0.1:7201\r\n").starts_with("-ERR that is this node itself"));
  EXPECT_EQ(host_.joins, Asked());
}

TEST_F(JoiningTest, AMemberSaysOkAgainAndJoinsNobodyElse) {
  BeMember();
  EXPECT_EQ(Say("KINDRED JOIN 127.0.0.1:7202\r\n"), "+OK\r\n");
  EXPECT_EQ(Say("KINDRED REPLACE 0123456789abcdef0 127.0.0.1:7202\r\n"), "+OK\r\n");
  EXPECT_TRUE(Say("KINDRED JOIN 127.0.0.1:9999\r\n")
                  .starts_with("-ERR this node is a member of a cluster of 2 already"));
  EXPECT_TRUE(Say("KINDRED REPLACE ffff 127.0.0.1:7202\r\n")
                  .starts_with("-ERR this node is a member already, and only an empty node"));
  EXPECT_EQ(host_.joins, Asked());
}

TEST_F(JoiningTest, ClusterMeetIsTheSameInTheWordsOfRedis) {
  Open(Face::kCluster);
  EXPECT_EQ(Say("CLUSTER MEET 127.0.0.1 7102 7202\r\n"), "+OK\r\n");
  EXPECT_EQ(host_.joins, Asked("127.0.0.1:7202", ""));
  EXPECT_EQ(Say("CLUSTER MEET ::1 7102\r\n"), "+OK\r\n");  // ports are as far apart as here
  EXPECT_EQ(host_.joins, Asked("[::1]:7202", ""));
  for (const auto& [arguments, error] : {
           std::pair("foo 7000", "Invalid node address specified: foo:7000"),
           std::pair("127.0.0.1 99999", "Invalid node address specified: 127.0.0.1:99999"),
           std::pair("127.0.0.1 0", "Invalid node address specified: 127.0.0.1:0"),
           std::pair("127.0.0.1 x", "Invalid TCP base port specified: x"),
           std::pair("127.0.0.1 7000 y", "Invalid TCP bus port specified: y"),
           std::pair(
               "127.0.0.1 7000 8000 9000",
               "unknown subcommand or wrong number of arguments for 'MEET'. Try CLUSTER HELP."),
       }) {
    EXPECT_EQ(Say(std::string("CLUSTER MEET ") + arguments + "\r\n"),
              std::string("-ERR ") + error + "\r\n");
  }
}

TEST_F(JoiningTest, InfoTellsWhyNothingHasComeOfIt) {
  host_.join_trouble = "nobody answers there";
  EXPECT_NE(Say("INFO kindred\r\n").find("\r\njoin_trouble:nobody answers there\r\n"),
            std::string::npos);
}

}  // namespace
}  // namespace kindred
