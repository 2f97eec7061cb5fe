// Batches in a cluster of three. The primary of `k` and of keys with the tag {k} is A, that of
// `color` is C.
#include <gtest/gtest.h>

#include <algorithm>
#include <span>
#include <string>
#include <vector>

#include "replica/stored_entries.h"
#include "tests/golden/command_cluster.h"

namespace kindred {
namespace {

using Answers = std::vector<CommandCluster::Answer>;

constexpr size_t kNodeA = 0, kNodeB = 1, kNodeC = 2;
constexpr std::string_view kIncrBoth =
    "redis.call('incr', KEYS[2]) return redis.call('incr', KEYS[1])";
constexpr std::string_view kAddJob =
    "local id = redis.call('incr', KEYS[1]) redis.call('set', ARGV[1] .. id, id) return id";
constexpr std::string_view kCopyLength =
    "return redis.call('set', KEYS[2], #redis.call('get', KEYS[1]))";

Answers StartTimes(CommandCluster& cluster, size_t node, size_t times,
                   const CommandCluster::Words& words) {
  Answers answers(times);
  std::ranges::generate(answers, [&] { return cluster.Start(node, words); });
  return answers;
}

void ExpectCounted(CommandCluster& cluster, const Answers& answers, size_t first) {
  for (const auto& answer : answers)
    EXPECT_EQ(cluster.Await(answer), ":" + std::to_string(first++) + "\r\n");
}

Record RecordAt(CommandCluster& cluster, size_t node, const std::string& key) {
  return DecodeStoredRecord(cluster.nodes.node(node).StoredRecord(key)).value_or(Record());
}

TEST(Batch, ScriptsOnTheSameKeysShareARound) {
  CommandCluster cluster;
  ExpectCounted(cluster, StartTimes(cluster, kNodeB, 20, {"eval", kIncrBoth, "2", "{k}a", "{k}b"}),
                1);
  EXPECT_EQ(cluster.Arrived<Guarded>(kNodeC).size(), 2u) << "the first, and all behind it";
}

TEST(Batch, UndeclaredKeysAreFoundWithoutTheCoordinator) {
  CommandCluster cluster;
  cluster.Run(kNodeA, {"eval", kAddJob, "1", "color", "{color}"});  // for its text
  cluster.arrived.clear();
  cluster.nodes.node(kNodeA).store().set_not_in_memory_chance(1);
  ExpectCounted(cluster, StartTimes(cluster, kNodeB, 20, {"eval", kAddJob, "1", "k", "{k}job"}), 1);
  EXPECT_EQ(cluster.Arrived<Forward>().size(), 20u);
  EXPECT_LE(cluster.Arrived<Guarded>(kNodeC).size(), 2u);
  EXPECT_EQ(cluster.Run(kNodeC, {"get", "{k}job20"}), "$2\r\n20\r\n");
}

TEST(Batch, AScriptWithTooManyKeysToDiscoverStillRunsAtItsPrimary) {
  CommandCluster cluster;
  const std::string_view script = "for i = 1, 1200 do redis.call('incr', '{k}' .. i) end return 1";
  EXPECT_EQ(cluster.Run(kNodeB, {"eval", script, "1", "k"}), ":1\r\n");
  EXPECT_EQ(cluster.Arrived<Guarded>(kNodeC).size(), 1u);
}

TEST(Batch, AScriptThatHasToGoBackChangesNothingForTheOthers) {
  CommandCluster cluster;
  const Answers before = StartTimes(cluster, kNodeB, 2, {"incr", "k"});
  const auto far = cluster.Start(kNodeB, {"eval", kAddJob, "1", "k", "far"});
  const Answers behind = StartTimes(cluster, kNodeB, 2, {"incr", "k"});
  ExpectCounted(cluster, before, 1);
  ExpectCounted(cluster, behind, 3);
  ExpectCounted(cluster, {far}, 5);
  EXPECT_EQ(cluster.Run(kNodeA, {"exists", "far3", "far5"}), ":1\r\n");
}

// Otherwise only the replicas' guard stands between a stale record and the client.
TEST(Batch, ADiscoveredRecordThatIsNotFreshIsReadFromAMajority) {
  for (const bool has_rule : {true, false}) {
    CommandCluster cluster({.rules = {.discover_fresh = has_rule}});
    cluster.nodes.Cut(kNodeA, kNodeB);
    cluster.nodes.Cut(kNodeA, kNodeC);
    cluster.Run(kNodeC, {"set", "{k}b", "new"});
    cluster.nodes.Heal();
    const std::string_view script =
        "return redis.call('set', KEYS[1], redis.call('get', '{k}b') or '')";
    cluster.Run(kNodeA, {"eval", script, "1", "k"});
    EXPECT_EQ(cluster.Arrived<Nack>().empty(), has_rule);
    EXPECT_EQ(cluster.Run(kNodeB, {"get", "k"}), "$3\r\nnew\r\n");
  }
}

TEST(Batch, AKeyThatIsOnlyReadKeepsItsVersionAndIsNotSent) {
  CommandCluster cluster;
  cluster.Run(kNodeA, {"set", "{k}a", std::string(2000, 'v')});
  const Record before = RecordAt(cluster, kNodeB, "{k}a");
  cluster.arrived.clear();
  cluster.Run(kNodeA, {"eval", kCopyLength, "2", "{k}a", "{k}b"});
  EXPECT_TRUE(cluster.Arrived<Guarded>(kNodeB).at(0).items.at(0).is_marker());
  const Record after = RecordAt(cluster, kNodeB, "{k}a");
  EXPECT_EQ(after.versions, before.versions);
  EXPECT_NE(after.context, before.context);
}

TEST(Batch, AReplicaThatLacksWhatWasReadGetsItAheadOfTheMarker) {
  CommandCluster cluster;
  cluster.Run(kNodeA, {"mset", "{k}a", "old", "{k}b", "0"});
  const auto set = cluster.Start(kNodeA, {"set", "{k}a", "new"});
  cluster.nodes.Lose(kNodeA, kNodeB);
  cluster.Await(set);
  cluster.nodes.HoldSync(kNodeC);
  cluster.Run(kNodeA, {"eval", kCopyLength, "2", "{k}a", "{k}b"});
  EXPECT_EQ(RecordAt(cluster, kNodeB, "{k}a"), RecordAt(cluster, kNodeA, "{k}a"));
  EXPECT_EQ(RecordAt(cluster, kNodeB, "{k}b"), RecordAt(cluster, kNodeA, "{k}b"));
}

TEST(Batch, TransactionsOfOneCoordinatorThatMeetShareADecision) {
  CommandCluster cluster;
  ExpectCounted(cluster, StartTimes(cluster, kNodeB, 20, {"eval", kIncrBoth, "2", "k", "color"}),
                1);
  EXPECT_EQ(cluster.Arrived<Verdict>(kNodeA).size(), 2u);
}

Answers StartIndependentInOneTurn(CommandCluster& cluster, std::span<const std::string_view> tags) {
  Answers answers;
  cluster.nodes.HoldTurn(kNodeB);
  for (std::string_view tag : tags) {
    const std::string number = std::to_string(answers.size());
    answers.push_back(
        cluster.Start(kNodeB, {"eval", kIncrBoth, "2", "{k}" + number, std::string(tag) + number}));
  }
  cluster.nodes.EndTurn(kNodeB);
  return answers;
}

TEST(Batch, IndependentTransactionsOfOneTurnShareADecision) {
  CommandCluster cluster;
  const std::vector<std::string_view> tags(10, "{color}");
  for (const auto& answer : StartIndependentInOneTurn(cluster, tags))
    EXPECT_EQ(cluster.Await(answer), ":1\r\n");
  EXPECT_EQ(cluster.Arrived<Verdict>(kNodeA).size(), 1u);
}

TEST(Batch, OneOfThemThatIsRefusedDoesNotTakeTheOthersAlong) {
  CommandCluster cluster;
  cluster.nodes.node(kNodeC).shared().disk().set_full(true);
  const std::vector<std::string_view> tags = {"{city}", "{color}", "{city}"};
  const Answers answers = StartIndependentInOneTurn(cluster, tags);
  EXPECT_EQ(cluster.Await(answers[0]), ":1\r\n");
  EXPECT_TRUE(cluster.Await(answers[1]).ends_with("nothing was done\r\n")) << *answers[1];
  EXPECT_EQ(cluster.Await(answers[2]), ":1\r\n");
}

// Its parts come a few at a time, so a command on all of the keys gets between them. Time stands
// still: nobody is helped by a timeout.
TEST(Batch, ALargeTransactionAndACommandThatWaitsForItsFirstPartsDoNotWaitForEachOther) {
  std::vector<std::string> keys(1500);
  for (size_t i = 0; i < keys.size(); ++i) keys[i] = "{k}" + std::to_string(i);
  CommandCluster::Words near = {"eval", "return 1", "1500"};
  near.insert(near.end(), keys.begin(), keys.end());
  CommandCluster::Words far = near;
  far[1] = "return redis.call('incr', KEYS[1])";
  far[2] = "1501";
  far.push_back("color");
  CommandCluster cluster;
  Answers answers = {cluster.Start(kNodeB, far)};
  for (int round = 0; round < 60; ++round) {
    cluster.DeliverOnce();
    answers.push_back(cluster.Start(kNodeA, near));
  }
  cluster.nodes.RunUntilQuiet();
  for (const auto& answer : answers) EXPECT_TRUE(answer->starts_with(':')) << *answer;
}

TEST(Batch, TransactionsOfAllCoordinatorsQueueForContendedKeys) {
  CommandCluster cluster;
  const auto dropped_in_round = [&] {
    cluster.arrived.clear();
    Answers answers;
    for (size_t node : {kNodeA, kNodeB, kNodeC})
      answers.push_back(cluster.Start(node, {"eval", kIncrBoth, "2", "k", "color"}));
    for (const auto& answer : answers)
      EXPECT_TRUE(cluster.Await(answer).starts_with(':')) << *answer;
    return std::ranges::count(cluster.Arrived<Verdict>(), false, &Verdict::done);
  };
  EXPECT_GT(dropped_in_round(), 0);
  for (int round = 0; round < 3; ++round) dropped_in_round();
  EXPECT_EQ(dropped_in_round(), 0);
  EXPECT_EQ(cluster.Run(kNodeA, {"get", "color"}), "$2\r\n15\r\n");
}

TEST(Batch, ATransactionThatIsRefusedDoesNotTakeItsNeighboursAlong) {
  CommandCluster cluster;
  const auto first = cluster.Start(kNodeB, {"eval", kIncrBoth, "2", "k", "city"});
  const auto refused = cluster.Start(kNodeB, {"eval", kIncrBoth, "2", "k", "color"});
  const auto neighbour = cluster.Start(kNodeB, {"eval", kIncrBoth, "2", "k", "city"});
  cluster.nodes.node(kNodeC).shared().disk().set_full(true);
  ExpectCounted(cluster, {first, neighbour}, 1);
  EXPECT_TRUE(cluster.Await(refused).ends_with("nothing was done\r\n")) << *refused;
}

// Each writes its key only if the other's is 0, and reads that from its own copy. Write skew would
// let both.
TEST(Batch, AKeyThatIsOnlyReadNeedsNoPartButIsCheckedWhenTheOthersAreKept) {
  constexpr std::string_view kIfOtherIsZero =
      "if redis.call('get', KEYS[2]) ~= '0' then return 0 end return redis.call('incr', KEYS[1])";
  for (const bool has_rule : {true, false}) {
    CommandCluster cluster({.lease_ms = 40, .rules = {.check_reads = has_rule}});
    cluster.Run(kNodeA, {"mset", "k", "0", "color", "0"});
    for (int round = 0; round < 10; ++round) {
      cluster.nodes.Tick(10);
      cluster.Run(kNodeA, {"get", "color"});
      cluster.Run(kNodeC, {"get", "k"});
    }
    const auto first = cluster.Start(kNodeA, {"eval", kIfOtherIsZero, "2", "k", "color"});
    const auto second = cluster.Start(kNodeC, {"eval", kIfOtherIsZero, "2", "color", "k"});
    const bool have_both_written = cluster.Await(first) + cluster.Await(second) == ":1\r\n:1\r\n";
    EXPECT_NE(have_both_written, has_rule) << *first << *second;
  }
}

// B alone has taken "lost", and A's disk has not.
TEST(Batch, ATransactionIsNotComputedFromAnUndecidedOwnCopy) {
  for (const bool has_rule : {true, false}) {
    CommandCluster cluster({.rules = {.compute_from_decided = has_rule}});
    cluster.Run(kNodeA, {"set", "k", "old"});
    cluster.Start(kNodeA, {"set", "k", "lost"});
    cluster.nodes.Deliver(kNodeA, kNodeB);
    cluster.arrived.clear();
    cluster.Start(kNodeB, {"copy", "k", "color"});
    cluster.nodes.Deliver(kNodeB, kNodeA);
    const std::vector<Forward> sent = cluster.Arrived<Forward>(kNodeA);
    EXPECT_EQ(sent.at(0).decision.empty(), has_rule) << "a read, not a part";
  }
}

}  // namespace
}  // namespace kindred
