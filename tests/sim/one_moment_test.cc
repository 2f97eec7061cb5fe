// Flushes, swaps and commands on several keys each take effect at one moment
// (docs/internals/holds.md).
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "store/keys.h"
#include "tests/sim/moment_story.h"
#include "tests/sim/sabotage.h"
#include "tests/sim/store_history.h"

namespace kindred {
namespace {

std::string FlushesWhileHealthy(uint64_t seed, const Rules& rules) {
  MomentStory story(seed, Operator::Servers(seed % 2 == 0 ? 3 : 5, rules));
  story.DelayLinks();
  AddMixedClients(story, story.world.size());
  story.AddClient(0, &MomentStory::Flush, 200'000);
  story.AddClient(1, &MomentStory::Flush, 400'000);
  return story.RunFor(1.5);
}

std::string FlushesWhileOneIsDown(uint64_t seed, const Rules& rules) {
  MomentStory story(seed, Operator::Servers(seed % 2 == 0 ? 3 : 5, rules));
  story.DelayLinks();
  story.world.CrashNode(story.world.size() - 1);
  story.op.Wait(1);
  AddMixedClients(story, story.world.size() - 1);
  story.AddClient(0, &MomentStory::Flush, 50'000);
  return story.RunFor(1.5);
}

std::string SwapsAndFlushes(uint64_t seed, const Rules& rules) {
  MomentStory story(seed, Operator::Servers(seed % 2 == 0 ? 3 : 5, rules));
  story.DelayLinks();
  AddMixedClients(story, story.world.size());
  story.AddClient(story.Below(3), &MomentStory::Swap, 100'000);
  story.AddClient(story.Below(3), &MomentStory::Flush, 800'000);
  return story.RunFor(1.5);
}

std::string ScriptsFlushAndSwap(uint64_t seed, const Rules& rules) {
  const size_t nodes = seed % 4 == 3 ? 1 : seed % 2 == 0 ? 3 : 5;
  MomentStory story(seed, Operator::Servers(nodes, rules));
  story.DelayLinks();
  AddMixedClients(story, nodes);
  for (int i = 0; i < 3; ++i)
    story.AddClient(story.Below(nodes), &MomentStory::ScriptedFlushOrSwap, 60'000);
  story.AddClient(story.Below(nodes), &MomentStory::Flush, 800'000);
  return story.RunFor(1.5);
}

std::string ScriptsFlushWhileOneIsDown(uint64_t seed, const Rules& rules) {
  MomentStory story(seed, Operator::Servers(3, rules));
  story.DelayLinks();
  story.world.CrashNode(2);
  story.op.Wait(1);
  AddMixedClients(story, 2);
  for (const size_t node : {0, 1}) story.AddClient(node, &MomentStory::ScriptedFlushOrSwap, 60'000);
  return story.RunFor(1);
}

// Only the key of the last one is left.
std::string ScriptsFlushAtOnce(uint64_t seed, const Rules& rules) {
  MomentStory story(seed, Operator::Servers(3, rules));
  for (const size_t from : {0, 1, 2}) {
    for (const size_t to : story.op.AllBut({from}))
      story.world.SetLinkFault(from, to, {.delay_us = 20'000});
  }
  std::vector<std::string> mget = {"mget"};
  for (const size_t node : {0, 1, 2})
    story.Send(node,
               {ScriptedFlush(), {0, {"incr", mget.emplace_back(story.KeyWithPrimary(node))}}});
  story.op.Wait(2);
  story.Send(0, {{0, mget}});
  return story.RunFor(0);
}

std::string ScriptFlushesBetweenShares(uint64_t seed, const Rules& rules) {
  MomentStory story(seed, Operator::Servers(3, rules));
  const std::string early = story.KeyWithPrimary(1), late = story.KeyWithPrimary(2);
  story.world.SetLinkFault(1, 2, {.delay_us = 120'000});
  story.Send(1, {{0, {"mset", early, "1", late, "1"}}});
  story.op.Wait(0.04);
  story.Send(0, {ScriptedFlush()});
  story.op.Wait(1);
  story.Send(0, {{0, {"mget", early, late}}});
  return story.RunFor(0);
}

// Node 0 has a barrier, and a peer has read a page of its listing.
bool BeginScriptedFlush(MomentStory& story) {
  story.Send(0, {{0, {"set", "a", "1"}}});
  story.op.Wait(0.05);
  story.Send(0, {ScriptedFlush()});
  return story.RunUntilSent<ScanTell>([](const ScanTell&) { return true; });
}

std::string ScriptStallsWithTheLock(uint64_t seed, const Rules& rules) {
  MomentStory story(seed, Operator::Servers(3, rules));
  if (!BeginScriptedFlush(story)) return "nothing is listed";
  story.world.PauseNode(0, 2'500'000);
  const size_t mset = story.Send(1, {{0, {"mset", "a", "2", "b", "2"}}});
  story.op.Wait(2.4);
  if (story.calls[mset].reply.empty()) return "the lock has not lapsed";
  story.op.Wait(3);
  story.Send(1, {{0, {"mget", "a", "b"}}});
  return story.RunFor(0);
}

// A DEL is prepared, and will be aborted because its coordinator has died.
std::string ScriptFlushesBehindADeleteInDoubt(uint64_t seed, const Rules& rules) {
  Rules trusts_shares = rules;
  trusts_shares.scan_outcomes = false;  // That rule alone would have the keys listed, too.
  MomentStory story(seed, Operator::Servers(3, trusts_shares));
  const std::string one = story.KeyWithPrimary(0), other = story.KeyWithPrimary(1);
  story.op.Ask(2, {"mset", one, "1", other, "1"});
  story.op.Wait(0.05);
  story.Send(2, {{0, {"del", one, other}}});
  if (!story.RunUntilSent<Guarded>([](const Guarded& write) { return !write.decision.empty(); }))
    return "nothing is prepared";
  story.world.CrashNode(2);
  const size_t flush = story.Send(0, {ScriptedFlush()});
  story.op.Wait(3);
  if (story.calls[flush].reply.empty()) return "the flush has failed";
  return story.op.Ask(0, {"exists", one, other}) == ":0\r\n" ? "" : "a key is left";
}

// The flush does not reach node 2, which goes on writing. Node 1 gets the watermark late.
std::string FlushPastAPrimary(uint64_t seed, const Rules& rules) {
  Rules stays_primary = rules;
  stays_primary.route_around = false;
  MomentStory story(seed, Operator::Servers(3, stays_primary));
  const std::string key = story.KeyWithPrimary(2);
  const std::string witness = story.KeyWithPrimary(1);  // shows each flush
  story.op.SetCut({0}, {2}, true);
  story.op.Wait(1);
  story.world.SetLinkFault(0, 1, {.delay_us = 60'000});
  story.Send(0, {{0, {"flushall"}}});
  for (int i = 0; i < 30; ++i) {
    story.Send(2, {{0, {"incr", key}}});
    story.Send(1, {{0, {"incr", witness}}});
    story.op.Wait(0.02);
  }
  return story.RunFor(0);
}

// Each round takes 60 ms to reach the other nodes.
void BeginSlowFlush(MomentStory& story) {
  for (const size_t node : {1, 2}) story.world.SetLinkFault(0, node, {.delay_us = 60'000});
  story.Send(0, {{0, {"flushall"}}});
}

// They reach their primary when the watermark is named, and not yet installed there.
std::string WritesDuringAHold(uint64_t seed, const Rules& rules) {
  MomentStory story(seed, Operator::Servers(3, rules));
  const std::string key = story.KeyWithPrimary(2);
  story.Send(2, {{0, {"incr", key}}});
  story.op.Wait(0.05);
  const std::string witness = story.KeyWithPrimary(1);  // shows each flush
  story.world.SetLinkFault(1, 2, {.delay_us = 40'000});
  BeginSlowFlush(story);
  for (int i = 0; i < 40; ++i) {
    story.Send(i < 12 ? 1 : 2, {{0, {"incr", key}}});
    if (i % 2 == 0) story.Send(1, {{0, {"incr", witness}}});
    story.op.Wait(0.01);
  }
  return story.RunFor(0);
}

std::string ReadsDuringAHold(uint64_t seed, const Rules& rules) {
  MomentStory story(seed, Operator::Servers(3, rules));
  story.Send(0, {{0, {"set", "a", "1"}}});
  story.op.Wait(0.05);
  BeginSlowFlush(story);
  for (size_t i = 0; i < 45; ++i) {
    story.op.Wait(0.011);
    story.Send(i % 3, {{0, {"get", "a"}}});
  }
  return story.RunFor(0);
}

// One share is prepared before a FLUSHDB. The other is of database `kLateDb`, and comes after it.
template <uint8_t kLateDb>
std::string FlushBetweenShares(uint64_t seed, const Rules& rules) {
  MomentStory story(seed, Operator::Servers(3, rules));
  const std::string early = story.KeyWithPrimary(1), late = story.KeyWithPrimary(2);
  story.world.SetLinkFault(1, 2, {.delay_us = 120'000});
  story.Send(1, {{0, {"set", early, "5"}}, {kLateDb, {"set", late, "5"}}});
  story.op.Wait(0.04);
  story.Send(0, {{0, {"flushdb"}}});
  story.op.Wait(0.04);
  story.Send(2, {{kLateDb, {"incr", late}}});
  story.op.Wait(0.7);
  story.Send(0, {{0, {"get", early}}, {kLateDb, {"get", late}}});
  return story.RunFor(0);
}

// A transaction on one vnode makes a hash with pages. A flush overtakes one of its messages.
std::string FlushBehindANewTree(uint64_t seed, const Rules& rules) {
  MomentStory story(seed, Operator::Servers(3, rules));
  const auto vnode_of = [&](const std::string& key) {
    const Topology& topology = story.op.view(0).topology();
    return topology.VnodeOf(topology.SlotOf(key));
  };
  const std::string hash = story.KeyWithPrimary(2);
  story.protocol = 2;
  std::string other = "o";
  while (vnode_of(other) != vnode_of(hash)) other += "o";
  story.world.SetLinkFault(1, 2, {.delay_us = 120'000});
  story.Send(1, {{0, {"hset", hash, "f", std::string(9000, 'v')}}, {0, {"set", other, "1"}}});
  story.op.Wait(0.04 + 0.12 * static_cast<double>(seed % 4));
  story.Send(0, {{0, {"flushdb"}}});
  story.op.Wait(2);
  if (story.calls[0].reply.empty() || story.calls[1].reply.empty()) return "a command has failed";
  const bool has_hash = story.op.Ask(0, {"hget", hash, "f"}).starts_with("$9000");
  return has_hash == (story.op.Ask(0, {"exists", other}) == ":1\r\n") ? "" : "half is left";
}

// The primary dies before the replicas hear that the MOVE is decided.
std::string FlushOfTheSourceOfAMove(uint64_t seed, const Rules& rules) {
  MomentStory story(seed, Operator::Servers(3, rules));
  const std::string key = story.KeyWithPrimary(2);
  story.Send(2, {{0, {"set", key, "1"}}});
  story.op.Wait(0.05);
  story.Send(2, {{0, {"move", key, "1"}}}, [&] {
    story.world.After(1, [&] {
      story.world.CrashNode(2);
      story.Send(0, {{0, {"flushdb"}}});
    });
  });
  story.op.Wait(2);
  story.Send(0, {{1, {"get", key}}});
  return story.RunFor(0);
}

// One replica would get the MOVE before the watermark, and the other after it.
std::string FlushOvertakesAMove(uint64_t seed, const Rules& rules) {
  MomentStory story(seed, Operator::Servers(3, rules));
  const std::string key = story.KeyWithPrimary(2);
  story.world.SetLinkFault(2, 1, {.delay_us = 20'000});
  for (int round = 0; round < 10; ++round) {
    story.Send(2, {{0, {"set", key, std::to_string(round)}}, {1, {"del", key}}});
    story.op.Wait(0.1);
    story.Send(0, {{0, {"flushdb"}}});
    story.world.RunUntil(story.world.now_us() + story.Below(1000));
    story.Send(2, {{0, {"move", key, "1"}}});
    story.op.Wait(0.1);
    story.Send(1, {{1, {"get", key}}});
  }
  return story.RunFor(0);
}

// The primary learns of one watermark from a replica's refusal, and of the other only later.
std::string FlushAllOvertakesAMove(uint64_t seed, const Rules& rules) {
  MomentStory story(seed, Operator::Servers(3, rules));
  const std::string key = story.KeyWithPrimary(2);
  story.world.SetLinkFault(0, 2, {.delay_us = 20'000});
  story.world.SetLinkFault(2, 1, {.delay_us = 5000});
  for (int round = 0; round < 10; ++round) {
    story.Send(2, {{0, {"set", key, std::to_string(round)}}});
    story.op.Wait(0.1);
    story.Send(0, {{0, {"flushall"}}});
    story.world.RunUntil(story.world.now_us() + 30'000 + story.Below(15'000));
    story.Send(2, {{0, {"move", key, "1"}}});
    story.op.Wait(0.2);
  }
  return story.RunFor(0);
}

// The holds of two nodes lapse before the watermark reaches them, and have no commit record.
std::string FlushAfterALapse(uint64_t seed, const Rules& rules) {
  MomentStory story(seed, Operator::Servers(3, rules));
  const std::string key = story.KeyWithPrimary(2);
  story.op.Ask(2, {"set", key, "100"});
  story.UsePreviousRelease();
  for (const size_t node : {1, 2}) story.world.SetLinkFault(0, node, {.delay_us = 200'000});
  story.Send(0, {{0, {"flushall"}}}, [&] {
    story.world.After(1, [&] { story.Send(2, {{0, {"get", key}}}); });
  });
  if (!story.RunUntilSent<Flush>([](const Flush& flush) { return flush.time != 0; }))
    return "no watermark is sent";
  story.op.Wait(0.08);
  for (const size_t node : {1, 2})
    story.world.node(node).shared().holds().Lapse(UINT64_MAX, UINT64_MAX, 0);
  if (story.op.Ask(2, {"incr", key}) != ":101\r\n") return "the hold has not lapsed";
  return story.RunFor(2);
}

std::string NodeJoins(uint64_t seed, const Rules& rules) {
  const size_t members = 1 + seed % 2;
  MomentStory story(seed, Operator::Servers(members, rules, /*joiner=*/true));
  for (size_t client = 0; client < 4; ++client)
    story.AddClient(client % members, &MomentStory::OnAllKeys);
  story.AddClient(0, &MomentStory::Read);
  story.consistency.sloppy = seed % 2 == 0;
  // The members' links to it come up a moment after it has joined.
  for (size_t node = 0; node < members; ++node)
    story.world.SetLinkFault(node, members, {.refuses = true});
  story.lacks_majority = [&] { return members == 1 && !story.world.IsLinked(0, 1); };
  story.op.Join(members, 0);
  if (!story.op.WaitUntil([&] { return story.op.view(0).members().size() > members; }, 2))
    return "it has not joined";
  story.op.Wait(0.03);
  for (size_t node = 0; node < members; ++node) story.world.SetLinkFault(node, members, {});
  return story.RunFor(0.7);
}

std::string DeletesWhileANodeJoins(uint64_t seed, const Rules& rules) {
  MomentStory story(seed, Operator::Servers(1, rules, /*joiner=*/true));
  story.Send(0, {{0, {"mset", "a", "1", "b", "1"}}});
  story.world.SetLinkFault(0, 1, {.refuses = true});
  story.op.Join(1, 0);
  if (!story.op.WaitUntil([&] { return !story.op.view(0).is_alone(); }, 2))
    return "it has not joined";
  story.world.SetLinkFault(0, 1, {});  // the link is up again within 30 ms
  story.consistency.sloppy = true;
  story.Send(0, WideDelete("a", "b"));
  story.consistency.sloppy = false;
  story.Send(0, {{0, {"get", "a"}}});
  for (int i = 0; i < 3; ++i) story.AddClient(0, &MomentStory::Read, 500);
  return story.RunFor(0.1);
}

// Its first and last key are read while it runs.
std::string VeryWideDelete(uint64_t seed, const Rules& rules) {
  MomentStory story(seed, Operator::Servers(seed % 2 == 0 ? 3 : 5, rules));
  story.Send(0, {{0, {"mset", "a", "1", "b", "1", "c", "1"}}});
  story.op.Wait(0.05);
  MomentStory::Multi wide = WideDelete("a", "b");
  for (int i = 0; i < 600; ++i) wide[0].words.push_back("more" + std::to_string(i));
  wide[0].words.emplace_back("c");
  story.Send(0, wide);
  for (const size_t node : {0, 1, 2}) story.AddClient(node, &MomentStory::Read, 500);
  return story.RunFor(0.1);
}

std::string DeletesAKeyTwice(uint64_t seed, const Rules& rules) {
  MomentStory story(seed, Operator::Servers(3, rules));
  story.atomicity = Atomicity::kOff;
  for (int i = 0; i < 40; ++i) {
    story.Send(1, {{0, {"incr", "a"}}});
    if (i == 10) story.Send(0, WideDelete("a", "a"));
    story.op.Wait(0.003);
  }
  return story.RunFor(0);
}

// A reads x under a lease and writes y. B overwrites x before A is decided. So A comes first, and
// no client may see B without it.
std::string LaterWriteOvertakes(uint64_t seed, const Rules& rules) {
  MomentStory story(seed, Operator::Servers(3, rules));
  const std::string x = story.KeyWithPrimary(1), y = story.KeyWithPrimary(2);
  story.Send(0, {{0, {"mset", x, "1", y, "0"}}});
  for (int i = 0; i < 20; ++i) {
    story.op.Wait(0.01);
    for (const size_t node : {0, 1, 2}) story.Send(node, {{0, {"mget", x, y}}});
  }
  const size_t a = story.Send(0, {{0, {"copy", x, y, "replace"}}});
  const auto decides = [](const Guarded& write) {
    return DbOf(write.items[0].key) == kOwnDatabase;
  };
  const auto prepares = [](const Guarded& write) { return !write.decision.empty(); };
  if (!story.RunUntilSent<Guarded>(prepares) || !story.RunUntilSent<Guarded>(decides))
    return "A is not decided";
  story.world.PauseNode(0, 250'000);
  const size_t b = story.Send(1, {{0, {"set", x, "2"}}});
  story.op.WaitUntil([&] { return !story.calls[b].reply.empty(); }, 1);
  if (!story.calls[a].reply.empty()) return "B has not overtaken A";
  for (const size_t node : {1, 2}) {
    story.Send(node, {{0, {"get", y}}});
    story.Send(node, {{0, {"mget", x, y}}});
    story.Send(node, {{0, {"get", x}}, {0, {"get", y}}});
  }
  return story.RunFor(0);
}

TEST(OneMoment, FlushesInAHealthyCluster) { ExpectOneMoment(FlushesWhileHealthy); }
TEST(OneMoment, FlushesWhileANodeIsDown) { ExpectOneMoment(FlushesWhileOneIsDown); }
TEST(OneMoment, AFlushThatMissesAPrimary) { ExpectOneMoment(FlushPastAPrimary); }
TEST(OneMoment, ALapsedHoldCarriesNoValueOver) { ExpectOneMoment(FlushAfterALapse); }
TEST(OneMoment, WritesWaitForTheWatermark) { ExpectOneMoment(WritesDuringAHold); }
TEST(OneMoment, ReadsWaitForTheWatermark) { ExpectOneMoment(ReadsDuringAHold); }
TEST(OneMoment, AFlushBetweenTwoShares) { ExpectOneMoment(FlushBetweenShares<0>); }
TEST(OneMoment, AFlushOfOneOfTwoDatabases) { ExpectOneMoment(FlushBetweenShares<1>); }
TEST(OneMoment, AFlushBehindANewTree) { ExpectOneMoment(FlushBehindANewTree); }
TEST(OneMoment, AMovedKeyOutlivesAFlushOfItsSource) { ExpectOneMoment(FlushOfTheSourceOfAMove); }
TEST(OneMoment, AFlushWaitsForAMoveInFlight) { ExpectOneMoment(FlushOvertakesAMove); }
TEST(OneMoment, SoDoesAFlushOfBothItsDatabases) { ExpectOneMoment(FlushAllOvertakesAMove); }
TEST(OneMoment, Swaps) { ExpectOneMoment(SwapsAndFlushes); }
TEST(OneMoment, FlushesAndSwapsInScripts) { ExpectOneMoment(ScriptsFlushAndSwap); }
TEST(OneMoment, ScriptsFlushWhileANodeIsDown) { ExpectOneMoment(ScriptsFlushWhileOneIsDown); }
TEST(OneMoment, ScriptsThatFlushTakeTurns) { ExpectOneMoment(ScriptsFlushAtOnce); }
TEST(OneMoment, AScriptFlushesBetweenTwoShares) { ExpectOneMoment(ScriptFlushesBetweenShares); }
TEST(OneMoment, AScriptFlushesKeysInDoubt) { ExpectOneMoment(ScriptFlushesBehindADeleteInDoubt); }
TEST(OneMoment, AScriptWhoseLockHasLapsedListsAgain) { ExpectOneMoment(ScriptStallsWithTheLock); }
TEST(OneMoment, CommandsOnSeveralKeysWhileANodeJoins) { ExpectOneMoment(NodeJoins); }
TEST(OneMoment, AWideCommandWhileANodeJoins) { ExpectOneMoment(DeletesWhileANodeJoins); }
TEST(OneMoment, ACommandOnMoreThanAThousandKeys) { ExpectOneMoment(VeryWideDelete); }
TEST(OneMoment, NoClientSeesAWriteWithoutTheTransactionBeforeIt) {
  ExpectOneMoment(LaterWriteOvertakes);
}

TEST(OneMoment, TheLockOfADeadNodeLapses) {
  MomentStory story(1, Operator::Servers(3, {}));
  ASSERT_TRUE(BeginScriptedFlush(story));
  story.world.CrashNode(0);
  const size_t incr = story.Send(1, {{0, {"incr", "a"}}});
  story.op.Wait(0.5);
  EXPECT_EQ(story.calls[incr].reply, "");
  story.op.Wait(1.5);
  EXPECT_EQ(story.calls[incr].reply, ":2\r\n");
}

TEST(OneMoment, ASeriesOfScriptsStarvesNoClient) {
  MomentStory story(1, Operator::Servers(3, {}));
  for (int i = 0; i < 3; ++i) story.AddClient(0, &MomentStory::ScriptedFlushOrSwap, 1);
  story.op.Wait(0.1);
  const size_t incr = story.Send(1, {{0, {"incr", "a"}}});
  story.op.Wait(1);
  EXPECT_NE(story.calls[incr].reply, "");
  EXPECT_EQ(story.RunFor(0), "");
}

TEST(OneMoment, TheCheckFindsHalfATransactionAndASecondFlush) {
  const StoreCall flush{{{0, {"flushall"}}}, 1, 9, "+OK\r\n"};
  const auto incr = [](uint64_t at) {
    return StoreCall{{{0, {"incr", "a"}}}, at, at + 1, ":1\r\n"};
  };
  EXPECT_EQ(CheckStoreHistory({flush, incr(2), incr(4)}), "");
  EXPECT_NE(CheckStoreHistory({flush, incr(2), incr(4), incr(6)}), "");
  EXPECT_NE(CheckStoreHistory({flush,
                               {{{0, {"mset", "a", "1", "b", "1"}}}, 2, 3, "+OK\r\n"},
                               {{{0, {"del", "a", "b"}}}, 10, 11, ":1\r\n"}}),
            "");
}

TEST(OneMomentSabotage, OfFlushes) {
  EXPECT_TRUE(IsCaughtWithin(20, &Rules::hold_writes, WritesDuringAHold));
  EXPECT_TRUE(IsCaughtWithin(20, &Rules::hold_clients, ReadsDuringAHold));
  EXPECT_TRUE(IsCaughtWithin(20, &Rules::flush_shares, FlushBetweenShares<0>));
  EXPECT_TRUE(IsCaughtWithin(20, &Rules::flush_reads, FlushBetweenShares<1>));
  EXPECT_TRUE(IsCaughtWithin(20, &Rules::refuse_absent, FlushPastAPrimary));
  EXPECT_TRUE(IsCaughtWithin(20, &Rules::repeat_lapsed, FlushAfterALapse));
  EXPECT_TRUE(IsCaughtWithin(20, &Rules::date_new_trees, FlushBehindANewTree));
  EXPECT_TRUE(IsCaughtWithin(20, &Rules::outlive_flush, FlushOfTheSourceOfAMove));
  EXPECT_TRUE(IsCaughtWithin(20, &Rules::drain_groups, FlushOvertakesAMove));
  EXPECT_TRUE(IsCaughtWithin(20, &Rules::drain_groups, FlushAllOvertakesAMove));
}

TEST(OneMomentSabotage, OfCommandsOnSeveralKeys) {
  EXPECT_TRUE(IsCaughtWithin(60, &Rules::await_joiner, DeletesWhileANodeJoins));
  EXPECT_TRUE(IsCaughtWithin(20, &Rules::split_key_once, DeletesAKeyTwice));
}

TEST(OneMomentSabotage, OfSwaps) {
  EXPECT_TRUE(IsCaughtWithin(30, &Rules::hold_clients, SwapsAndFlushes));
  EXPECT_TRUE(IsCaughtWithin(30, &Rules::drain_commands, SwapsAndFlushes));
}

TEST(OneMomentSabotage, OfScripts) {
  EXPECT_TRUE(IsCaughtWithin(30, &Rules::lock_to_flush, ScriptFlushesBetweenShares));
  EXPECT_TRUE(IsCaughtWithin(30, &Rules::drain_commands, ScriptFlushesBetweenShares));
  EXPECT_TRUE(IsCaughtWithin(30, &Rules::lock_in_order, ScriptsFlushAtOnce));
  EXPECT_TRUE(IsCaughtWithin(30, &Rules::list_anew, ScriptsFlushAndSwap));
  EXPECT_TRUE(IsCaughtWithin(20, &Rules::list_doubtful, ScriptFlushesBehindADeleteInDoubt));
  EXPECT_TRUE(IsCaughtWithin(20, &Rules::decide_barriers, ScriptStallsWithTheLock));
}

TEST(OneMomentSabotage, OfReadsBehindATransaction) {
  EXPECT_TRUE(IsCaughtWithin(20, &Rules::confirm_undecided, LaterWriteOvertakes));
}

}  // namespace
}  // namespace kindred
