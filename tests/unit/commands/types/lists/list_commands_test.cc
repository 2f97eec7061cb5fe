#include <gtest/gtest.h>

#include <deque>
#include <string>
#include <vector>

#include "command/argument_docs.h"
#include "lists/list_families.h"
#include "resp/errors.h"
#include "tests/fixtures/fake_keyspace.h"

namespace kindred {
namespace {

class ListCommands : public KeyspaceTest {
 protected:
  // Key "l" gets the numbers below `count`, in tiny pages that have to be loaded.
  void MakeLongList(int count) {
    pages.bytes_of_page = 64;
    pages.is_cold = true;
    std::vector<std::string> command = {"rpush", "l"};
    for (int i = 0; i < count; ++i) command.push_back(std::to_string(i));
    RunWords(command);
  }
  std::string All(std::string_view key) { return Run({"lrange", key, "0", "-1"}); }

  const std::string wrong_type_ = "-" + std::string(kWrongType);
};

TEST_F(ListCommands, PushesAndPopsAtBothEnds) {
  EXPECT_EQ(Run({"lpush", "l", "b", "a"}), ":2");
  EXPECT_EQ(events, "new:l lpush:l");
  EXPECT_EQ(Run({"rpushx", "l", "c", "d"}), ":4");
  EXPECT_EQ(Run({"lpop", "l"}), "$1 a");
  EXPECT_EQ(Run({"rpop", "l", "9"}), "*3 $1 d $1 c $1 b");
  EXPECT_EQ(events, "rpop:l del:l");
  EXPECT_EQ(Run({"lpushx", "l", "a"}), ":0");
  EXPECT_TRUE(keys.empty());
}

TEST_F(ListCommands, PopWithCountAnswersWithAnArray) {
  EXPECT_EQ(Run({"lpop", "l"}), "$-1");
  EXPECT_EQ(Run({"lpop", "l", "1"}), "*-1");
  Run({"rpush", "l", "a"});
  EXPECT_EQ(Run({"lpop", "l", "0"}), "*0");
  EXPECT_EQ(events, "");
  EXPECT_EQ(Run({"lpop", "l", "-1"}), "-ERR value is out of range, must be positive");
  EXPECT_EQ(Run({"lpop", "l", "1", "1"}), "-" + WrongArity("lpop"));
}

TEST_F(ListCommands, NegativeIndexesCountFromTheTail) {
  Run({"rpush", "l", "a", "b", "c"});
  EXPECT_EQ(Run({"lset", "l", "-1", "z"}), "+OK");
  EXPECT_EQ(Run({"lset", "l", "3", "z"}), "-ERR index out of range");
  EXPECT_EQ(Run({"lindex", "l", "-3"}), "$1 a");
  EXPECT_EQ(Run({"lindex", "l", "-4"}), "$-1");
  EXPECT_EQ(Run({"lrange", "l", "-2", "99"}), "*2 $1 b $1 z");
  EXPECT_EQ(Run({"ltrim", "l", "2", "1"}), "+OK");
  EXPECT_EQ(events, "ltrim:l del:l");
}

TEST_F(ListCommands, SearchesFromEitherEnd) {
  Run({"rpush", "l", "a", "b", "a", "a", "c"});
  EXPECT_EQ(Run({"lpos", "l", "a", "rank", "-2", "count", "0"}), "*2 :2 :0");
  EXPECT_EQ(Run({"lpos", "l", "c", "maxlen", "4"}), "$-1");
  EXPECT_EQ(Run({"lrem", "l", "-2", "a"}), ":2");
  EXPECT_EQ(Run({"linsert", "l", "after", "b", "x"}), ":4");
  EXPECT_EQ(Run({"linsert", "l", "before", "y", "x"}), ":-1");
  EXPECT_EQ(All("l"), "*4 $1 a $1 b $1 x $1 c");
}

TEST_F(ListCommands, MoveTellsThePushBeforeThePop) {
  Run({"rpush", "l", "a"});
  EXPECT_EQ(Run({"lmove", "l", "m", "left", "right"}), "$1 a");
  EXPECT_EQ(events, "new:m rpush:m lpop:l del:l");
}

TEST_F(ListCommands, MoveToAnotherTypeLeavesTheSource) {
  Run({"rpush", "l", "a"});
  Run({"set", "s", "v"});
  EXPECT_EQ(Run({"rpoplpush", "l", "s"}), wrong_type_);
  EXPECT_EQ(All("l"), "*1 $1 a");
}

TEST_F(ListCommands, RotatingOneElementKeepsTheExpiry) {
  Run({"rpush", "l", "a"});
  Run({"expire", "l", "10"});
  EXPECT_EQ(Run({"rpoplpush", "l", "l"}), "$1 a");
  EXPECT_EQ(events, "lpush:l rpop:l");
  EXPECT_EQ(Run({"ttl", "l"}), ":10");
}

TEST_F(ListCommands, PopsFromTheFirstKeyThatExists) {
  Run({"rpush", "m", "a", "b", "c"});
  EXPECT_EQ(Run({"blpop", "l", "m", "0"}), "*2 $1 m $1 a");
  EXPECT_EQ(Run({"lmpop", "2", "l", "m", "right", "count", "5"}), "*2 $1 m *2 $1 c $1 b");
  EXPECT_EQ(Run({"lmpop", "0", "l", "left"}), "-ERR numkeys should be greater than 0");
  EXPECT_EQ(Run({"lmpop", "9", "l", "left"}), "-ERR syntax error");
}

TEST_F(ListCommands, BlocksOnlyWhereItMay) {
  EXPECT_EQ(Run({"brpop", "l", "0"}), "*-1");
  EXPECT_EQ(Run({"brpoplpush", "l", "m", "0"}), "$-1");
  may_block = true;
  EXPECT_EQ(Run({"brpop", "l", "0.5"}), "-BLOCKED 500");
  EXPECT_EQ(Run({"blmpop", "2", "1", "l", "left"}), "-BLOCKED 2000");
  EXPECT_EQ(Run({"blmove", "l", "m", "left", "left", "0"}), "-BLOCKED 0");
}

TEST_F(ListCommands, OnlyReadsCountAsHitsAndMisses) {
  Run({"llen", "l"});
  Run({"rpush", "l", "a", "b"});
  Run({"lpop", "l"});
  Run({"lpos", "l", "b"});
  EXPECT_EQ(lookups, (Lookups{.hits = 1, .misses = 1}));
}

TEST_F(ListCommands, TrimToAFewElementsKeepsTheExpiry) {
  MakeLongList(4200);
  Run({"expire", "l", "10"});
  EXPECT_EQ(Run({"ltrim", "l", "2000", "2001"}), "+OK");
  EXPECT_EQ(events, "ltrim:l");
  EXPECT_EQ(All("l"), "*2 $4 2000 $4 2001");
  EXPECT_EQ(Run({"ttl", "l"}), ":10");
}

TEST_F(ListCommands, LongSearchIsRepeatedOnlyAFewTimes) {
  MakeLongList(1000);
  EXPECT_EQ(Run({"lpos", "l", "3", "rank", "-1"}), ":3");
  EXPECT_LT(runs, 30u);
}

TEST_F(ListCommands, LongListAgreesWithADeque) {
  MakeLongList(200);
  std::deque<std::string> twin;
  for (int i = 0; i < 200; ++i) twin.push_back(std::to_string(i));
  for (size_t i = 0; i < 60; ++i) {
    const std::string element(i * 7 % 50, 'x');
    const size_t rank = i * 37 % twin.size();
    RunWords({"lset", "l", std::to_string(rank), element});
    twin[rank] = element;
    Run({"rpoplpush", "l", "l"});
    twin.push_front(twin.back());
    twin.pop_back();
    if (i % 5 != 0) continue;
    EXPECT_EQ(RunWords({"lrem", "l", "0", element}),
              ":" + std::to_string(std::erase(twin, element)));
  }
  std::string expected = "*" + std::to_string(twin.size());
  for (const std::string& one : twin) expected += " $" + std::to_string(one.size()) + " " + one;
  EXPECT_EQ(All("l"), expected);
}

TEST(ListFamilies, ArgumentDocsFollowTheGrammar) {
  for (const auto family : ListFamilies()) {
    for (const CommandRow& row : family) EXPECT_FALSE(ParseArgumentDocs(row.arguments).empty());
  }
}

}  // namespace
}  // namespace kindred
