#include <gtest/gtest.h>

#include "tests/fixtures/fake_keyspace.h"

namespace kindred {
namespace {

using ConditionalCommandsTest = KeyspaceTest;

TEST_F(ConditionalCommandsTest, DelexWithoutAConditionDeletesAnyType) {
  Run({"rpush", "k", "a"});
  EXPECT_EQ(Run({"delex", "k", "ifeq", "a"}),
            "-ERR Key should be of string type if conditions are specified");
  EXPECT_EQ(Run({"delex", "k"}), ":1");
  EXPECT_EQ(Run({"delex", "k"}), ":0");
}

TEST_F(ConditionalCommandsTest, DelexComparesTheValueOrItsDigest) {
  const auto deletes = [this](std::string_view condition, std::string_view operand) {
    Run({"set", "k", "v"});
    const std::string reply = Run({"delex", "k", condition, operand});
    EXPECT_EQ(reply, keys.empty() ? ":1" : ":0");
    return keys.empty();
  };
  EXPECT_TRUE(deletes("IFEQ", "v"));
  EXPECT_FALSE(deletes("ifeq", "w"));
  EXPECT_FALSE(deletes("ifne", "v"));
  EXPECT_TRUE(deletes("ifne", "w"));
  EXPECT_TRUE(deletes("ifdeq", "F7042be43fb80714"));  // what Redis's DIGEST gives
  EXPECT_FALSE(deletes("ifdeq", "0000000000000000"));
  EXPECT_FALSE(deletes("ifdne", "f7042be43fb80714"));
  EXPECT_TRUE(deletes("ifdne", "0000000000000000"));
}

TEST_F(ConditionalCommandsTest, DelexRefusesAMalformedCondition) {
  EXPECT_EQ(Run({"delex", "k", "what", "v"}), ":0");
  Run({"set", "k", "v"});
  EXPECT_EQ(Run({"delex", "k", "ifeq"}), "-ERR wrong number of arguments for 'delex' command");
  EXPECT_EQ(Run({"delex", "k", "what", "v"}),
            "-ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE");
  EXPECT_EQ(Run({"delex", "k", "ifdne", "abc"}), "-ERR must be exactly 16 hexadecimal characters");
  EXPECT_EQ(Run({"get", "k"}), "$1 v");
}

TEST_F(ConditionalCommandsTest, DelifeqDeletesOnlyAnEqualString) {
  Run({"set", "k", "v"});
  EXPECT_EQ(Run({"delifeq", "k", "w"}), ":0");
  EXPECT_EQ(Run({"delifeq", "k", "v"}), ":1");
  EXPECT_EQ(Run({"delifeq", "k", "v"}), ":0");
  Run({"rpush", "k", "v"});
  EXPECT_TRUE(Run({"delifeq", "k", "v"}).starts_with("-WRONGTYPE"));
}

TEST_F(ConditionalCommandsTest, MsetexGivesAllKeysOneExpiryOrKeepsTheirOwn) {
  EXPECT_EQ(Run({"msetex", "2", "a", "1", "b", "2", "px", "50"}), ":1");
  EXPECT_EQ(Run({"msetex", "2", "b", "3", "c", "4", "keepttl"}), ":1");
  EXPECT_EQ(Run({"mget", "a", "b", "c"}), "*3 $1 1 $1 3 $1 4");
  EXPECT_EQ(Run({"pttl", "a"}) + Run({"pttl", "b"}) + Run({"pttl", "c"}), ":50:50:-1");
}

TEST_F(ConditionalCommandsTest, MsetexSetsAllKeysOrNone) {
  Run({"set", "b", "old"});
  EXPECT_EQ(Run({"msetex", "2", "a", "1", "b", "2", "nx"}), ":0");
  EXPECT_EQ(Run({"msetex", "2", "b", "2", "a", "1", "xx"}), ":0");
  EXPECT_EQ(Run({"mget", "a", "b"}), "*2 $-1 $3 old");
  EXPECT_EQ(Run({"msetex", "1", "b", "2", "xx"}), ":1");
}

TEST_F(ConditionalCommandsTest, MsetexRefusesMalformedArguments) {
  EXPECT_EQ(Run({"msetex", "0", "a", "1"}), "-ERR invalid numkeys value");
  EXPECT_EQ(Run({"msetex", "2", "a", "1", "b"}), "-ERR wrong number of key-value pairs");
  EXPECT_EQ(Run({"msetex", "1", "a", "1", "get"}), "-ERR syntax error");
  EXPECT_EQ(Run({"msetex", "1", "a", "1", "ex", "0"}),
            "-ERR invalid expire time in 'msetex' command");
  EXPECT_TRUE(keys.empty());
}

TEST_F(ConditionalCommandsTest, SetComparesTheValueOrItsDigest) {
  EXPECT_EQ(Run({"digest", "k"}), "$-1");
  EXPECT_EQ(Run({"set", "k", "v", "ifdeq", "f7042be43fb80714"}), "$-1");
  EXPECT_EQ(Run({"set", "k", "v", "ifne", "v"}), "+OK");
  EXPECT_EQ(Run({"digest", "k"}), "$16 f7042be43fb80714");
  EXPECT_EQ(Run({"set", "k", "w", "ifne", "v"}), "$-1");
  EXPECT_EQ(Run({"set", "k", "w", "ifdne", "f7042be43fb80714"}), "$-1");
  EXPECT_EQ(Run({"set", "k", "w", "ifdne", "f7"}),
            "-ERR must be exactly 16 hexadecimal characters");
  EXPECT_EQ(Run({"set", "k", "w", "ifne", "x", "nx"}), "-ERR syntax error");
  EXPECT_EQ(Run({"set", "k", "w", "ifdeq", "F7042be43fb80714", "get"}), "$1 v");
  EXPECT_EQ(Run({"get", "k"}), "$1 w");
}

}  // namespace
}  // namespace kindred
