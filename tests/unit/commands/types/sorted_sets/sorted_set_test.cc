#include "sorted_sets/sorted_set.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "base/random.h"
#include "fmt/format.h"
#include "tests/fixtures/fake_keyspace.h"

namespace kindred {
namespace {

class SortedSetPages : public KeyspaceTest {
 protected:
  SortedSetPages() {
    pages.bytes_of_page = 64;
    pages.is_cold = true;
  }

  // Members "m0", "m1", ... with their numbers as scores.
  void AddNumbered(int count) {
    std::vector<std::string> command = {"zadd", "z"};
    for (int i = 0; i < count; ++i)
      command.insert(command.end(), {std::to_string(i), fmt::format("m{}", i)});
    RunWords(command);
  }

  static std::string RangeReply(const std::map<std::string, int>& scores) {
    std::vector<ScoredMember> members;
    members.reserve(scores.size());
    for (const auto& [member, score] : scores)
      members.push_back({member, static_cast<double>(score)});
    std::sort(members.begin(), members.end());
    std::string reply = fmt::format("*{}", members.size());
    for (const auto& [member, score] : members)
      reply += fmt::format(" ${} {}", member.size(), member);
    return reply;
  }
};

TEST_F(SortedSetPages, AgreesWithAMapAlsoForMembersLongerThanAKey) {
  Random random(1);
  std::map<std::string, int> scores;
  for (int step = 0; step < 200; ++step) {
    const std::string member(random.Chance(0.3) ? random.Below(5) : 253 + random.Below(12), 'x');
    if (random.Chance(0.7)) {
      scores[member] = static_cast<int>(random.Between(-1, 1));
      Run({"zadd", "z", std::to_string(scores[member]), member});
    } else {
      ASSERT_EQ(Run({"zrem", "z", member}), fmt::format(":{}", scores.erase(member)));
    }
    ASSERT_EQ(Run({"zrange", "z", "0", "-1"}), RangeReply(scores));
  }
}

TEST_F(SortedSetPages, LexRangeComparesTheTailsOfLongMembers) {
  const std::string head(300, 'x');
  Run({"zadd", "z", "0", head + "c", "0", head + "a", "0", head, "0", head + "b", "0", "y"});
  EXPECT_EQ(Run({"zlexcount", "z", "(" + head, "[" + head + "b"}), ":2");
  EXPECT_EQ(Run({"zrank", "z", head + "c"}), ":3");
}

TEST_F(SortedSetPages, ScoresAreOrderedAsNumbersWithOneZero) {
  Run({"zadd", "z", "inf", "f", "-0", "d", "0", "c", "-1e-300", "b", "-inf", "a", "5e-324", "e"});
  EXPECT_EQ(Run({"zrange", "z", "0", "-1"}), "*6 $1 a $1 b $1 c $1 d $1 e $1 f");
  EXPECT_EQ(Run({"zcount", "z", "-0", "0"}), ":2");
  EXPECT_EQ(Run({"zcount", "z", "(-inf", "(inf"}), ":4");
}

TEST_F(SortedSetPages, IsScannedInStepsOnceItHasBeenLarge) {
  AddNumbered(128);
  EXPECT_TRUE(Run({"zscan", "z", "0"}).starts_with("*2 $1 0 *256 $2 m0 "));
  Run({"zadd", "z", "0", "more"});
  Run({"zremrangebyrank", "z", "50", "-1"});
  const std::string step = Run({"zscan", "z", "0"});
  EXPECT_TRUE(step.starts_with("*2 ") && !step.starts_with("*2 $1 0 ")) << step;
}

TEST_F(SortedSetPages, RemovingEverythingReadsNoPage) {
  AddNumbered(100);
  EXPECT_EQ(Run({"zremrangebyrank", "z", "0", "-1"}), ":100");
  EXPECT_EQ(runs, 1u);
}

TEST_F(SortedSetPages, PagesOfManyMembersAreLoadedTogether) {
  pages.bytes_of_page = 256;
  AddNumbered(500);
  EXPECT_EQ(Run({"zremrangebyscore", "z", "100", "(300"}), ":200");
  EXPECT_LT(runs, 30u);
}

}  // namespace
}  // namespace kindred
