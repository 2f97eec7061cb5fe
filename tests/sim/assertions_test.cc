// The protocol's assertions, and the check for leftovers, notice what they are there for.
#include <gtest/gtest.h>

#include <set>
#include <string>

#include "base/excused.h"
#include "tests/sim/operator.h"
#include "tests/sim/rest.h"
#include "tests/sim/run.h"
#include "tests/sim/sabotage.h"
#include "tests/sim/variants.h"

namespace kindred {
namespace {

class AssertionSabotage : public testing::TestWithParam<std::string> {};

TEST_P(AssertionSabotage, FailsAnAssertion) {
  WorldOptions options;
  options.duels = GetParam() == "Guard";
  ASSERT_TRUE(LeaveOut(GetParam(), &options));
  EXPECT_TRUE(IsCaughtWithin(200, [&](uint64_t seed, bool has_rule) {
    excused_assertions = 0;
    RunSeed(seed, has_rule ? PutBack(GetParam(), options) : options);
    return excused_assertions == 0 ? "" : "an assertion has failed";
  }));
}

INSTANTIATE_TEST_SUITE_P(Protocol, AssertionSabotage,
                         testing::Values("Grants", "QuorumBase", "Guard", "OwnCopyLast",
                                         "SpreadDecidedOnly", "PrepareAll", "QueueInOrder",
                                         "BatchInOrder"),
                         [](const auto& rule) { return rule.param; });

TEST(Rest, ATransactionShowsAsLeftoversUntilItHasEnded) {
  Operator op(1, Operator::Servers(3));
  World& world = op.world();
  world.Command(0, {"mset", "a", "1", "b", "1", "c", "1"}, {}, 1000, [](const std::string&) {});
  std::set<std::string> seen;
  for (int step = 0; step < 5000; ++step) {
    for (size_t i = 0; i < world.size(); ++i) seen.insert(LeftoverOf(world.node(i)));
    world.RunUntil(world.now_us() + 100);
  }
  EXPECT_TRUE(seen.contains("a lock of the transaction queue"));
  EXPECT_TRUE(seen.contains("a key lock or a pending write"));
  EXPECT_TRUE(seen.contains("a prepared share or an undecided group"));
  EXPECT_EQ(AwaitRest(world), "");
}

TEST(Rest, DoesNotComeWhileAShareLacksItsDecision) {
  Operator op(1, Operator::Servers(3));
  World& world = op.world();
  world.Command(0, {"mset", "a", "1", "b", "1", "c", "1"}, {}, 1000, [](const std::string&) {});
  for (int step = 0; step < 5000 && !LeftoverOf(world.node(2)).starts_with("a prepared"); ++step)
    world.RunUntil(world.now_us() + 100);
  for (size_t node : {0, 1}) world.CrashNode(node);
  EXPECT_EQ(AwaitRest(world), "node 2 is left with a prepared share or an undecided group");
  for (size_t node : {0, 1}) world.StartNode(node);
  EXPECT_EQ(AwaitRest(world), "");
}

}  // namespace
}  // namespace kindred
