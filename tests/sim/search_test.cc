// Searches under all faults of the swarm (searches.h). SEARCH_FROM, SEARCH_SEEDS and SEARCH_TRACE
// in the environment choose the seeds, and print their events.
#include <gtest/gtest.h>

#include <iostream>
#include <string>

#include "indexing/indexes.h"
#include "message/search_messages.h"
#include "tests/sim/operator.h"
#include "tests/sim/rest.h"
#include "tests/sim/sabotage.h"
#include "tests/sim/searches.h"
#include "tests/sim/seeds.h"
#include "tests/sim/swarm.h"

namespace kindred {

namespace {

WorldOptions SearchWorld(uint64_t seed) {
  WorldOptions options = DrawOptions(seed, {});
  // Under all faults at once hardly any search is answered, so most worlds keep half of theirs.
  options.mild = seed % 7 != 0;
  Random random(seed);
  for (const WorldFeature& feature : WorldFeatures()) {
    if (options.mild && random.Chance(0.5)) options.*feature.option = false;
  }
  options.collections = true;
  options.trace = FromEnvironment("SEARCH_TRACE", 0) != 0;
  return options;
}

std::string RunSearches(uint64_t seed, const Rules& rules, size_t* answered_in_faults) {
  WorldOptions options = SearchWorld(seed);
  options.rules = rules;
  World world(seed, options);
  Searches searches(world, {.flushes = seed % 5 == 0, .sweeps = seed % 3 != 0});
  world.RunUntil(2'000'000);
  *answered_in_faults += searches.answered();
  searches.Finish();
  return searches.wrong().empty() ? AwaitRest(world) : searches.wrong();
}

TEST(Search, FindsEveryAcknowledgedWriteAndNoneThatIsLost) {
  const uint64_t first = FromEnvironment("SEARCH_FROM", 1),
                 seeds = FromEnvironment("SEARCH_SEEDS", 30);
  size_t answered = 0;
  for (uint64_t seed = first; seed < first + seeds; ++seed)
    EXPECT_EQ(RunSearches(seed, {}, &answered), "")
        << "seed " << seed << Describe(SearchWorld(seed));
  std::cout << answered << " searches were answered amid faults\n";
  EXPECT_GT(answered, 15 * seeds);
}

// A mark that stays would only show that the rule is missing, and not what it is for.
testing::AssertionResult SearchesFailWithout(Rule Rules::*rule) {
  return IsCaughtWithin(2000, rule, [rule](uint64_t seed, const Rules& rules) {
    size_t answered = 0;
    const std::string wrong = RunSearches(seed, rules, &answered);
    return Sabotaged(rules.*rule) && wrong.starts_with("a mark") ? "" : wrong;
  });
}

TEST(SearchSabotage, RestoreMarks) { EXPECT_TRUE(SearchesFailWithout(&Rules::restore_marks)); }
TEST(SearchSabotage, IndexShown) { EXPECT_TRUE(SearchesFailWithout(&Rules::index_shown)); }
TEST(SearchSabotage, KeepMarks) { EXPECT_TRUE(SearchesFailWithout(&Rules::keep_marks)); }
TEST(SearchSabotage, AwaitPages) { EXPECT_TRUE(SearchesFailWithout(&Rules::await_pages)); }
TEST(SearchSabotage, CompareVnodes) { EXPECT_TRUE(SearchesFailWithout(&Rules::compare_vnodes)); }
TEST(SearchSabotage, ConfirmStamps) { EXPECT_TRUE(SearchesFailWithout(&Rules::confirm_stamps)); }
TEST(SearchSabotage, ReadMarked) { EXPECT_TRUE(SearchesFailWithout(&Rules::read_marked)); }
TEST(SearchSabotage, ReadUndecided) { EXPECT_TRUE(SearchesFailWithout(&Rules::read_undecided)); }
TEST(SearchSabotage, SearchExpiry) { EXPECT_TRUE(SearchesFailWithout(&Rules::search_expiry)); }
TEST(SearchSabotage, SearchFlushes) { EXPECT_TRUE(SearchesFailWithout(&Rules::search_flushes)); }
TEST(SearchSabotage, SearchAll) { EXPECT_TRUE(SearchesFailWithout(&Rules::search_all)); }
TEST(SearchSabotage, AwaitBuild) { EXPECT_TRUE(SearchesFailWithout(&Rules::await_build)); }

// Without this rule answers come late, but are not wrong.
bool JoinEndsWhileItsIndexerIsBehind(const Rules& rules) {
  Operator op(1, Operator::Servers(3, rules, true));
  op.Wait(1);
  std::string created;
  SubmitSearch(op.world(), 0, {"ft.create", "i", "schema", "n", "numeric"},
               [&created](const std::string& reply) { created = reply; });
  op.Wait(1);
  EXPECT_EQ(created, "+OK\r\n");
  op.Join(3, 0);
  EXPECT_TRUE(op.WaitUntil([&] { return op.IsMember(3) && op.view(3).has_to_fill(); }, 5));
  auto& queued = op.world().node(3).shared().stripes().index_backlog().queued;
  const auto has_ended = [&] { return op.IsHealthy(0, 4); };
  queued += 100'000;
  const bool ends_early = op.WaitUntil(has_ended, 10);
  queued -= 100'000;
  EXPECT_TRUE(op.WaitUntil(has_ended, 10));
  return ends_early;
}

TEST(SearchSabotage, IndexFirst) {
  EXPECT_FALSE(JoinEndsWhileItsIndexerIsBehind({}));
  EXPECT_TRUE(JoinEndsWhileItsIndexerIsBehind({.index_first = false}));
}

// Each search for the three oldest of 60 documents meets writes that close the 30 oldest, or make
// them the newest.
std::string SearchAQueue(uint64_t seed, const Rules& rules) {
  Operator op(seed, Operator::Servers(3, rules));
  World& world = op.world();
  const auto ignore = [](const std::string&) {};
  const auto put = [&](int key, int number) {
    world.Command(key % 3, {"hset", std::to_string(key), "n", std::to_string(number)}, {}, 1000,
                  ignore);
  };
  op.Wait(1);
  SubmitSearch(world, 0, {"ft.create", "i", "schema", "n", "numeric"}, ignore);
  for (int step = 0; step < 20; ++step) {
    for (int key = 0; key < 60; ++key) put(key, key);
    op.Wait(0.3);
    world.After(1 + world.random().Below(3000), [&put, step] {
      for (int key = 0; key < 30; ++key) put(key, step % 2 == 0 ? -1 : 100 - key);
    });
    op.Wait(0.001);
    std::string bytes;
    SubmitSearch(world, step % 3,
                 {"ft.search", "i", "@n:[0 inf]", "sortby", "n", "limit", "0", "3"},
                 [&bytes](const std::string& its) { bytes = its; });
    op.Wait(0.3);
    ReplyNode reply;
    if (!ParseReply(bytes, &reply).ok() || reply.items.size() != 7) return "a short page: " + bytes;
    const auto number = [&](size_t rank) {
      return std::stoi(reply.items[2 * rank].items.at(1).text);
    };
    if (number(1) > number(2) || number(2) > number(3) || number(3) > 32)
      return "not the oldest: " + bytes;
  }
  return "";
}

TEST(Search, APageIsFullAndSortedBesideWriters) {
  for (uint64_t seed = 1; seed <= 3; ++seed) EXPECT_EQ(SearchAQueue(seed, {}), "") << seed;
}

TEST(SearchSabotage, RankFetched) {
  EXPECT_TRUE(IsCaughtWithin(20, &Rules::rank_fetched, SearchAQueue));
}
TEST(SearchSabotage, FillPages) {
  EXPECT_TRUE(IsCaughtWithin(20, &Rules::fill_pages, SearchAQueue));
}

// Node 2 takes its vnodes back from node 1, whose last writes have only reached node 0. It compares
// the vnodes while the acks of these writes are still on their way.
std::string SearchAfterALateAck(uint64_t seed, const Rules& rules) {
  Operator op(seed, Operator::Servers(3, rules));
  World& world = op.world();
  const auto ignore = [](const std::string&) {};
  const std::vector<std::string> count = {"ft.search", "i", "@n:[1 1]", "limit", "0", "0"};
  op.Wait(1);
  SubmitSearch(world, 0, {"ft.create", "i", "schema", "n", "numeric"}, ignore);
  world.node(2).shared().cluster().SetStandsDown(true);
  op.Wait(1);
  for (int key = 0; key < 60; ++key) op.Ask(0, {"hset", std::to_string(key), "n", "0"});

  world.SetLinkFault(1, 2, {.drops_requests = true});
  world.SetLinkFault(0, 1, {.delay_us = 50'000 + world.random().Below(800'000)});
  int64_t acknowledged = 0;
  for (int key = 0; key < 60; ++key) {
    world.Command(1, {"hset", std::to_string(key), "n", "1"}, {}, 5000,
                  [&acknowledged](const std::string& reply) { acknowledged += reply == ":0\r\n"; });
  }
  world.node(2).shared().cluster().SetStandsDown(false);
  std::string wrong;
  bool has_found_some = false;
  for (int step = 0; step < 150; ++step) {
    SubmitSearch(world, 2, count, [&, before = acknowledged](const std::string& bytes) {
      ReplyNode reply;
      if (!ParseReply(bytes, &reply).ok() || reply.items.empty()) return;
      has_found_some = has_found_some || before > 0;
      if (reply.items[0].integer < before)
        wrong = std::to_string(reply.items[0].integer) + " found of " + std::to_string(before);
    });
    op.Wait(0.02);
  }
  return has_found_some ? wrong : "no search was answered after a write";
}

TEST(Search, FindsAWriteThatCommitsAfterItsVnodeWasCompared) {
  for (uint64_t seed = 1; seed <= 10; ++seed) EXPECT_EQ(SearchAfterALateAck(seed, {}), "") << seed;
}

TEST(SearchSabotage, ReadCompared) {
  EXPECT_TRUE(IsCaughtWithin(40, &Rules::read_compared, SearchAfterALateAck));
}

// Node 2 takes its vnodes back without their last writes, and overwrites those. Its writes reach
// node 1, but stay open while they are on their way to node 0, which has a read lease.
std::string SearchAtAnOutdatedPrimary(uint64_t seed, Rules rules) {
  rules.mend_differences = false;  // repair has not come to these keys yet
  Operator op(seed, Operator::Servers(3, rules));
  World& world = op.world();
  const auto ignore = [](const std::string&) {};
  op.Wait(1);
  SubmitSearch(world, 0, {"ft.create", "i", "schema", "n", "numeric"}, ignore);
  world.node(2).shared().cluster().SetStandsDown(true);
  op.Wait(1);
  for (int key = 0; key < 20; ++key) op.Ask(0, {"hset", std::to_string(key), "n", "0"});
  for (const size_t node : {0, 1}) world.SetLinkFault(node, 2, {.drops_requests = true});
  for (int key = 0; key < 20; ++key)
    EXPECT_EQ(op.Ask(0, {"hset", std::to_string(key), "n", "1"}), ":0\r\n");

  for (const size_t node : {0, 1}) world.SetLinkFault(node, 2, {});
  world.node(2).shared().cluster().SetStandsDown(false);
  for (int step = 0; step < 100; ++step) {
    world.Command(0, {"get", "other" + std::to_string(step % 10)}, {}, 5000, ignore);
    op.Wait(0.02);
  }
  world.SetLinkFault(2, 0, {.delay_us = 100'000});
  for (int key = 0; key < 20; ++key)
    world.Command(2, {"hset", std::to_string(key), "n", "2"}, {}, 5000, ignore);
  op.Wait(0.002 + 0.02 * world.random().UniformDouble());
  std::string reply;
  SubmitSearch(world, 2, {"ft.search", "i", "@n:[0 0]", "limit", "0", "0"},
               [&reply](const std::string& its) { reply = its; });
  op.Wait(2);
  return reply == "*1\r\n:0\r\n" ? "" : "the reply is '" + reply + "'";
}

TEST(Search, FindsNoReplacedWriteAtAnOutdatedPrimary) {
  for (uint64_t seed = 1; seed <= 20; ++seed)
    EXPECT_EQ(SearchAtAnOutdatedPrimary(seed, {}), "") << seed;
}

TEST(SearchSabotage, LogIfCurrent) {
  EXPECT_TRUE(IsCaughtWithin(100, &Rules::log_if_current, SearchAtAnOutdatedPrimary));
}

// Servers with an index of 40 documents.
class SearchStory : public testing::Test {
 protected:
  SearchStory() {
    op_.Wait(1);
    Write(0, 0, 40);
    EXPECT_EQ(Ask(0, {"ft.create", "i", "schema", "n", "numeric"}), "+OK\r\n");
    EXPECT_EQ(Count(0), "*1\r\n:40\r\n");
  }

  void Write(size_t node, int from, int until) {
    for (int i = from; i < until; ++i)
      EXPECT_EQ(op_.Ask(node, {"hset", "d" + std::to_string(i), "n", "1"}), ":1\r\n");
  }
  std::string Ask(size_t node, const std::vector<std::string>& args) {
    const auto reply = std::make_shared<std::string>();
    SubmitSearch(op_.world(), node, args, [reply](const std::string& its) { *reply = its; });
    op_.WaitUntil([&] { return !reply->empty(); }, 3);
    EXPECT_NE(*reply, "") << "no reply has come";
    return *reply;
  }
  std::string Count(size_t node) {
    return Ask(node, {"ft.search", "i", "@n:[1 1]", "limit", "0", "0"});
  }
  Shared& shared(size_t node) { return op_.world().node(node).shared(); }

  Operator op_{1, Operator::Servers(3)};
};

TEST_F(SearchStory, WritesCauseNoFurtherComparison) {
  op_.Wait(1);
  Count(0);
  const uint64_t compared = shared(1).indexes().counters().compared_vnodes;
  Write(2, 40, 80);
  EXPECT_EQ(Count(0), "*1\r\n:80\r\n");
  EXPECT_EQ(shared(1).indexes().counters().compared_vnodes, compared);
}

TEST_F(SearchStory, AFailoverAndAReturnCauseNoError) {
  op_.world().CrashNode(1);
  EXPECT_EQ(Count(0), "*1\r\n:40\r\n");
  Write(0, 40, 80);
  op_.world().StartNode(1);
  for (int i = 0; i < 50; ++i) EXPECT_EQ(Count(2), "*1\r\n:80\r\n");
}

TEST_F(SearchStory, ASlowSearchOutlastsAFailover) {
  op_.world().node(1).tasks_every_ms = 60'000;
  std::string reply;
  SubmitSearch(op_.world(), 0, {"ft.search", "i", "@n:[1 1]", "limit", "0", "0"},
               [&reply](const std::string& its) { reply = its; });
  op_.Wait(20);
  EXPECT_EQ(reply, "");
  op_.world().CrashNode(1);
  op_.Wait(3);
  EXPECT_EQ(reply, "*1\r\n:40\r\n");
}

TEST_F(SearchStory, ASearchThatIsNeverAnsweredEndsAtTheCeiling) {
  op_.world().node(1).tasks_every_ms = 600'000;
  std::string reply;
  SubmitSearch(op_.world(), 0, {"ft.search", "i", "@n:[1 1]", "limit", "0", "0"},
               [&reply](const std::string& its) { reply = its; });
  op_.Wait(29);
  EXPECT_EQ(reply, "");
  op_.Wait(16);  // its TIMEOUT of 10 s comes on top
  EXPECT_TRUE(reply.starts_with("-NOQUORUM")) << reply;
}

TEST_F(SearchStory, APausedNodeIsPassedOver) {
  op_.world().PauseNode(1, 10 * Operator::kSecondUs);
  EXPECT_EQ(Count(0), "*1\r\n:40\r\n");
}

TEST_F(SearchStory, ABrokenLinkIsRoutedAround) {
  op_.SetCut({0}, {1}, true);
  op_.Wait(3);
  for (size_t node = 0; node < 3; ++node) EXPECT_EQ(Count(node), "*1\r\n:40\r\n") << node;
}

TEST_F(SearchStory, ACursorIsReadAroundABrokenLinkAndEndsWithItsNode) {
  const std::string first = Ask(1, {"ft.aggregate", "i", "*", "withcursor", "count", "1"});
  ReplyNode reply;
  ASSERT_TRUE(ParseReply(first, &reply).ok());
  const std::vector<std::string> read = {"ft.cursor", "read", "i",
                                         std::to_string(reply.items.at(1).integer)};
  op_.SetCut({0}, {1}, true);
  op_.Wait(3);
  for (size_t node = 0; node < 3; ++node) EXPECT_EQ(Ask(node, read), first) << node;
  op_.world().CrashNode(1);
  EXPECT_EQ(Ask(2, read), "-Cursor not found: its node does not answer\r\n");
}

TEST_F(SearchStory, AMinorityRefusesInTime) {
  op_.SetCut({0}, {1, 2}, true);
  EXPECT_TRUE(Count(0).starts_with("-NOQUORUM"));
  EXPECT_EQ(Count(1), "*1\r\n:40\r\n");
}

TEST_F(SearchStory, ADroppedIndexLeavesNoData) {
  EXPECT_EQ(Ask(1, {"ft.dropindex", "i"}), "+OK\r\n");
  Write(0, 40, 50);
  op_.Wait(0.5);
  for (size_t node = 0; node < 3; ++node) {
    const Page left = op_.world().node(node).store().Scan({Column::kSearch, {}, {}});
    ASSERT_EQ(left.size(), 1u);
    EXPECT_EQ(left.front().key, kIndexBuildsKey);
  }
}

TEST_F(SearchStory, AnIndexerThatIsBehindHoldsTheWritersOfAllNodes) {
  Stripe& stripe = shared(1).stripes()[0];
  Batch marks;
  for (int i = 0; i < 50'000; ++i)
    stripe.stale().Add(RecordKeyOf({0, 0, 0, std::to_string(i)}), &marks);
  const auto is_held = [this] { return shared(0).stripes().index_backlog().holds_writers.load(); };
  EXPECT_TRUE(op_.WaitUntil(is_held, 0.1));
  EXPECT_TRUE(shared(1).stripes().index_backlog().holds_background);
  EXPECT_TRUE(op_.WaitUntil([&] { return !is_held(); }, 3));
}

}  // namespace

}  // namespace kindred
