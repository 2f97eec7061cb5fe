// The protocol's assertions, and the check for leftovers, notice what they are there for.
#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "base/excused.h"
#include "tests/sim/invariants.h"
#include "tests/sim/operator.h"
#include "tests/sim/rest.h"
#include "tests/sim/run.h"
#include "tests/sim/sabotage.h"
#include "tests/sim/transactions.h"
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

BrokenInvariants UnderRandomFaults(uint64_t seed, const WorldOptions& options) {
  return RunSeed(seed, options).broken;
}

// The reply to a write is lost, another write follows it, and then the primary dies.
BrokenInvariants RetryBehindALaterWrite(uint64_t seed, const WorldOptions& sabotaged) {
  WorldOptions options = Operator::Servers(3, sabotaged.rules);
  options.groups = true;
  Operator op(seed, options);
  World& world = op.world();
  const std::vector<Op> no_history;
  InvariantMonitor monitor(world, no_history);
  const std::string key = Transactions::Keys().front();
  EXPECT_EQ(op.Ask(0, {"set", key, "0,"}), "+OK\r\n");
  size_t primary = 0;
  while (world.node(primary).node().RouteOf(key) != kSelf) ++primary;
  const size_t client = (primary + 1) % 3;
  world.SetLinkFault(primary, client, {.drops = true});
  for (const size_t node : {client, primary}) {
    world.Command(node, {"append", key, node == client ? "1," : "2,"}, {}, 1000,
                  [](const std::string&) {});
    op.Wait(0.06);
  }
  world.CrashNode(primary);
  op.Wait(2);
  return monitor.Finish();
}

// All links are cut when a transaction has just committed.
BrokenInvariants LoseAllVerdicts(uint64_t seed, const WorldOptions& sabotaged) {
  WorldOptions options;
  options.rules = sabotaged.rules;
  options.calm = true;
  options.nodes = 5;
  Operator op(seed, options);
  World& world = op.world();
  world.on_message = [&op](const Message& message) {
    if (!message.Is<Verdict>()) return;
    for (const size_t node : op.AllBut({})) op.SetCut({node}, op.AllBut({node}), true);
  };
  const std::vector<Op> no_history;
  InvariantMonitor monitor(world, no_history);
  std::vector<std::string> mset = {"mset"};
  for (int key = 0; key < 20; ++key) mset.insert(mset.end(), {std::to_string(key), "v"});
  op.Ask(0, mset);
  op.Wait(3);
  return monitor.Finish();
}

struct Breach {
  int invariant;
  std::string rule;
  BrokenInvariants (*run)(uint64_t seed, const WorldOptions&) = UnderRandomFaults;
};

class InvariantSabotage : public testing::TestWithParam<Breach> {};

TEST_P(InvariantSabotage, FailsItsAssertion) {
  const Breach& breach = GetParam();
  WorldOptions options;
  ASSERT_TRUE(LeaveOut(breach.rule, &options));
  EXPECT_TRUE(IsCaughtWithin(1000, [&](uint64_t seed, bool has_rule) {
    BrokenInvariants broken = breach.run(seed, has_rule ? PutBack(breach.rule, options) : options);
    return broken[static_cast<Invariant>(breach.invariant)];
  }));
}

INSTANTIATE_TEST_SUITE_P(Protocol, InvariantSabotage,
                         testing::Values(Breach{8, "LeasesHoldWrites"}, Breach{8, "LeasesEnd"},
                                         Breach{9, "InheritCompletions", RetryBehindALaterWrite},
                                         Breach{10, "WholeGroups"}, Breach{11, "KeepUnchanged"},
                                         Breach{14, "KeepDecisions", LoseAllVerdicts},
                                         Breach{15, "FillFirst"}, Breach{15, "FillMoved"},
                                         Breach{16, "SettleWithAll"},
                                         Breach{16, "HintsHoldFloors"}),
                         [](const auto& breach) { return breach.param.rule; });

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
