// Holds and barriers while nodes fail (docs/internals/holds.md).
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>

#include "hold/client_pause.h"
#include "message/hold_messages.h"
#include "message/topology_messages.h"
#include "tests/sim/moment_story.h"
#include "tests/sim/sabotage.h"

namespace kindred {
namespace {

// --- barriers

// Node 0 flushes or swaps. Within its first few round trips a node dies, stalls or is cut off.
template <MomentStory::Draw kAction>
std::string BarrierAcrossAFault(uint64_t seed, const Rules& rules) {
  MomentStory story(seed, Operator::Servers(seed % 2 == 0 ? 3 : 5, rules));
  story.has_faults = true;
  story.DelayLinks();
  World& world = story.world;
  for (size_t node = 0; node < world.size(); ++node) {
    story.AddClient(node, &MomentStory::OnBoth, 40'000);
    story.AddClient(node, &MomentStory::Read, 40'000);
  }
  story.op.Wait(0.2);
  story.Send(0, (story.*kAction)());
  world.RunUntil(world.now_us() + story.Below(story.Below(2) == 0 ? 10'000 : 80'000));
  const size_t node = story.Below(2) == 0 ? 0 : story.Below(world.size());
  const uint64_t fault = story.Below(4);
  if (fault == 0) story.Restart(node);
  if (fault == 1) world.CrashNode(node);
  if (fault == 2) world.PauseNode(node, 1'200'000 + story.Below(800'000));
  if (fault == 3) story.op.SetCut({node}, story.op.AllBut({node}), true);
  story.op.Wait(2);
  if (fault == 1) story.Restart(node);
  if (fault == 3) story.op.SetCut({node}, story.op.AllBut({node}), false);
  std::string wrong = story.RunFor(2.5);
  for (size_t each = 0; each < world.size() && wrong.empty(); ++each) {
    if (!story.op.WaitUntil([&] { return world.node(each).shared().holds().empty(); }, 5))
      wrong = "a hold is left";
  }
  return wrong;
}

std::string BarriersOfThePreviousRelease(uint64_t seed, const Rules& rules) {
  MomentStory story(seed, Operator::Servers(seed % 2 == 0 ? 3 : 5, rules));
  story.UsePreviousRelease();
  story.DelayLinks();
  bool has_new_form = false;
  story.world.on_message = [&](const Message& message) {
    const HoldAsk* const ask = message.GetIf<HoldAsk>();
    has_new_form = has_new_form ||
                   (ask != nullptr && (ask->scope != HoldScope::kScript || !ask->present.empty()));
  };
  AddMixedClients(story, story.world.size());
  story.AddClient(0, &MomentStory::Swap, 300'000);
  story.AddClient(1, &MomentStory::Flush, 300'000);
  story.AddClient(2, &MomentStory::ScriptedFlushOrSwap, 300'000);
  const std::string wrong = story.RunFor(1.5);
  return has_new_form ? "the previous release would close its link" : wrong;
}

// Two counters, of which only the first is incremented from now on.
struct Counters {
  explicit Counters(MomentStory& story) {
    counted = story.KeyWithPrimary(2);
    witness = story.KeyWithPrimary(1);
    story.Send(2, {{0, {"mset", counted, "100", witness, "100"}}});
    story.op.Wait(0.1);
  }
  std::string counted, witness;
};

// Node 0 commits a flush, and is cut off as it sends the watermark.
template <bool kRestarts>
std::string OwnerIsLostAfterItsCommit(uint64_t seed, const Rules& rules) {
  MomentStory story(seed, Operator::Servers(3, rules));
  story.has_faults = true;
  const Counters keys(story);
  story.Send(0, {{0, {"flushall"}}});
  const auto cut = [&](const Flush& flush) {
    if (flush.time != 0) story.op.SetCut({0}, {1, 2}, true);
    return flush.time != 0;
  };
  if (!story.RunUntilSent<Flush>(cut)) return "no watermark is sent";
  story.op.Wait(0.05);
  if (kRestarts) story.Restart(2);
  story.op.Wait(0.2);
  const size_t incr = story.Send(2, {{0, {"incr", keys.counted}}});
  story.op.Wait(2.5);
  if (story.calls[incr].reply != ":1\r\n") return "INCR gives " + story.calls[incr].reply;
  story.op.SetCut({0}, {1, 2}, false);
  story.op.Wait(1);
  story.Send(1, {{0, {"mget", keys.counted, keys.witness}}});
  return story.RunFor(0);
}

// The other nodes abort its barrier and go on. Then its messages take long.
std::string OwnerStallsBeforeItsCommit(uint64_t seed, const Rules& rules) {
  MomentStory story(seed, Operator::Servers(3, rules));
  const Counters keys(story);
  for (const size_t node : {1, 2}) story.world.SetLinkFault(0, node, {.delay_us = 100'000});
  const size_t flush = story.Send(0, {{0, {"flushall"}}});
  int told = 0;
  if (!story.RunUntilSent<HoldTell>([&](const HoldTell&) { return ++told == 2; }))
    return "nobody holds";
  story.world.PauseNode(0, 1'500'000);
  story.op.Wait(1.4);
  for (int i = 0; i < 40; ++i) {
    story.Send(2, {{0, {"incr", keys.counted}}});
    story.Send(1, {{0, {"get", keys.witness}}});
    story.op.Wait(0.015);
  }
  story.op.WaitUntil([&] { return !story.calls[flush].reply.empty(); }, 5);
  story.Send(2, {{0, {"mget", keys.counted, keys.witness}}});
  return story.RunFor(0);
}

// Node 2 is cut off from the owner, and reads at node 1, which gets the watermark late.
std::string AbsentNodeReads(uint64_t seed, const Rules& rules) {
  Rules stays_cut = rules;
  stays_cut.route_around = false;
  MomentStory story(seed, Operator::Servers(5, stays_cut));
  const auto is_at = [&](const std::string& key, size_t node) {
    const Topology& topology = story.op.view(node).topology();
    return story.op.view(node).IsReplica(topology.VnodeOf(topology.SlotOf(key)));
  };
  std::string late = "l", early = "e";
  while (late.size() < 2000 && !(is_at(late, 0) && is_at(late, 1) && is_at(late, 2))) late += "l";
  while (is_at(early, 1)) early += "e";
  story.Send(3, {{0, {"mset", late, "1", early, "1"}}});
  story.op.Wait(0.1);
  story.op.SetCut({0}, {2}, true);
  story.op.Wait(1);
  story.world.SetLinkFault(0, 1, {.delay_us = 100'000});
  story.Send(0, {{0, {"flushall"}}});
  for (int i = 0; i < 60; ++i) {
    story.Send(3, {{0, {"get", early}}});
    story.op.Wait(0.006);
    story.Send(2, {{0, {"get", late}}});
    story.op.Wait(0.006);
  }
  return story.RunFor(0);
}

// The DEL waits for a worker for longer than a barrier waits for it.
template <bool kInScript>
std::string SwapBesideASlowCommand(uint64_t seed, const Rules& rules) {
  MomentStory story(seed, Operator::Servers(3, rules));
  story.has_faults = true;
  story.Send(0, {{0, {"set", "a", "1"}}});
  story.op.Wait(0.05);
  story.world.node(1).tasks_every_ms = UINT64_MAX / 2;
  const std::string slow = std::string("for i = 1, 2e6 do end ") + kCallsItsArguments;
  const size_t del = story.Send(1, {{0, {"eval", slow, "0", "del", "a"}}});
  story.op.Wait(0.1);
  StoreCommand swap{0, {"swapdb", "0", "1"}};
  if (kInScript) swap.words.insert(swap.words.begin(), {"eval", kCallsItsArguments, "0"});
  const size_t number = story.Send(0, {swap});
  story.op.Wait(6);
  if (!story.calls[del].reply.empty() || story.errors.contains(del)) return "the DEL has ended";
  if (story.errors[number].find("still running at " + story.op.IdOf(1).substr(0, 8)) ==
      std::string::npos)
    return "the swap has not named the node";
  story.Send(2, {{1, {"get", "a"}}});
  story.op.Wait(0.1);
  story.world.node(1).tasks_every_ms = 0;
  story.op.Wait(1);
  story.Send(2, {{0, {"get", "a"}}, {1, {"get", "a"}}});
  return story.RunFor(0);
}

std::string JoinBesideAStalledNode(uint64_t seed, const Rules& rules) {
  Operator op(seed, Operator::Servers(3, rules, /*joiner=*/true));
  const size_t stalled = op.IdOf(1) > op.IdOf(2) ? 1 : 2;  // not the runner
  op.world().on_message = [&](const Message& message) {
    if (message.Is<SuccessorAsk>()) op.world().PauseNode(stalled, 20'000'000);
  };
  op.Join(3, 0);
  return op.WaitUntil([&] { return op.IsMember(3); }, 3) ? "" : "the change waits";
}

TEST(Barrier, AFlushTakesEffectOnceWhateverFails) {
  ExpectOneMoment(BarrierAcrossAFault<&MomentStory::Flush>, 8);
}
TEST(Barrier, SoDoesASwap) { ExpectOneMoment(BarrierAcrossAFault<&MomentStory::Swap>, 8); }
TEST(Barrier, SoDoesAScript) {
  ExpectOneMoment(BarrierAcrossAFault<&MomentStory::ScriptedFlushOrSwap>, 8);
}
TEST(Barrier, WorksWithThePreviousRelease) { ExpectOneMoment(BarriersOfThePreviousRelease); }
TEST(Barrier, ALapsedHoldLearnsOfTheCommit) { ExpectOneMoment(OwnerIsLostAfterItsCommit<false>); }
TEST(Barrier, SoDoesANodeThatRestarts) { ExpectOneMoment(OwnerIsLostAfterItsCommit<true>); }
TEST(Barrier, AnAbortedFlushBeginsAnew) { ExpectOneMoment(OwnerStallsBeforeItsCommit); }
TEST(Barrier, AnAbsentNodeReadsNoOldValue) { ExpectOneMoment(AbsentNodeReads); }
TEST(Barrier, ASwapThatCannotDrainDoesNothing) { ExpectOneMoment(SwapBesideASlowCommand<false>); }
TEST(Barrier, NorDoesAScript) { ExpectOneMoment(SwapBesideASlowCommand<true>); }
TEST(Freeze, DoesNotWaitForAStalledNode) { ExpectOneMoment(JoinBesideAStalledNode); }

TEST(Barrier, ANodeInDoubtRefusesAllButRelaxedCommands) {
  MomentStory story(1, Operator::Servers(3, {}));
  story.has_faults = true;
  story.Send(0, {{0, {"flushdb"}}});
  int told = 0;
  ASSERT_TRUE(story.RunUntilSent<HoldTell>([&](const HoldTell&) { return ++told == 2; }));
  story.op.SetCut({2}, {0, 1}, true);
  const size_t strict = story.Send(2, {{0, {"get", "a"}}});
  story.consistency.read = Level::Local();
  const size_t relaxed = story.Send(2, {{0, {"get", "a"}}});
  story.op.Wait(3.5);
  EXPECT_TRUE(story.errors[strict].starts_with("-NOQUORUM the outcome of a flush"));
  EXPECT_EQ(story.calls[relaxed].reply, "$-1\r\n");
  story.op.SetCut({2}, {0, 1}, false);
  story.op.Wait(2);
  EXPECT_TRUE(story.world.node(2).shared().holds().empty());
}

TEST(Barrier, AFlushAllInAScriptScansOnce) {
  MomentStory story(1, Operator::Servers(3, {}));
  story.Send(0, {{0, {"set", "a", "1"}}, {1, {"set", "a", "2"}}});
  story.op.Wait(0.1);
  int scans = 0;
  story.world.on_message = [&](const Message& message) { scans += message.Is<ScanAsk>() ? 1 : 0; };
  story.Send(0, {{0, {"eval", kCallsItsArguments, "0", "flushall"}}});
  story.op.Wait(0.5);
  EXPECT_EQ(scans, 1);
  story.Send(1, {{0, {"get", "a"}}, {1, {"get", "a"}}});
  EXPECT_EQ(story.RunFor(0), "");
}

TEST(BarrierSabotage, OfEachRule) {
  EXPECT_TRUE(IsCaughtWithin(10, &Rules::learn_outcomes, OwnerIsLostAfterItsCommit<false>));
  EXPECT_TRUE(IsCaughtWithin(10, &Rules::store_holds, OwnerIsLostAfterItsCommit<true>));
  EXPECT_TRUE(IsCaughtWithin(20, &Rules::decide_barriers, OwnerStallsBeforeItsCommit));
  EXPECT_TRUE(IsCaughtWithin(30, &Rules::fence_reads, AbsentNodeReads));
  EXPECT_TRUE(IsCaughtWithin(10, &Rules::abort_undrained, SwapBesideASlowCommand<false>));
  EXPECT_TRUE(IsCaughtWithin(10, &Rules::freeze_briefly, JoinBesideAStalledNode));
}

// --- CLIENT PAUSE

// Without a timeout it is CLIENT UNPAUSE. Returns the reply as soon as there is one.
std::string PauseWrites(MomentStory& story, size_t at, std::optional<uint64_t> timeout_ms) {
  TestNode& node = story.world.node(at);
  const auto reply = std::make_shared<std::string>();
  node.Serve(
      [&] {
        const ClientPause pause{.timeout_ms = timeout_ms, .connection = UINT32_MAX};
        const Submitted sent = node.node().PauseClients(pause, reply.get(), story.world.NowMs(at));
        if (!sent.done) node.Expect(sent.id, [reply](const std::string& text) { *reply = text; });
      },
      story.world.NowMs(at));
  for (int i = 0; i < 60'000 && reply->empty(); ++i)
    story.world.RunUntil(story.world.now_us() + 100);
  return *reply;
}

// Whether a write at this node waits for a second, beside a read that does not.
bool HoldsOnlyWrites(MomentStory& story, size_t node) {
  const size_t write = story.Send(node, {{0, {"incr", "a"}}});
  const size_t read = story.Send(node, {{0, {"get", "b"}}});
  story.op.Wait(1);
  return story.calls[write].reply.empty() && !story.calls[read].reply.empty();
}

std::string WritesAroundAPause(uint64_t seed, const Rules& rules) {
  MomentStory story(seed, Operator::Servers(seed % 2 == 0 ? 3 : 5, rules));
  story.DelayLinks();
  story.world.SetLinkFault(1, 2, {.delay_us = 40'000});
  for (size_t node = 0; node < story.world.size(); ++node) {
    story.AddClient(node, &MomentStory::Write);
    story.AddClient(node, &MomentStory::Read, 20'000);
  }
  story.op.Wait(0.2);
  if (std::string reply = PauseWrites(story, 0, 60'000); reply != "+OK\r\n") return reply;
  const size_t first = story.Send(0, {{0, {"mget", "a", "b", "c"}}});
  story.op.Wait(0.8);
  const size_t second = story.Send(1, {{0, {"mget", "a", "b", "c"}}});
  story.op.Wait(0.5);
  const auto has_waited = [](const StoreCall& read) {
    return read.reply.empty() || read.end > read.start + 500'000;
  };
  if (has_waited(story.calls[first]) || has_waited(story.calls[second])) return "a read has waited";
  if (story.calls[first].reply != story.calls[second].reply) return "a write has taken effect";
  PauseWrites(story, 0, std::nullopt);
  return story.RunFor(0.3);
}

std::string NodesRestartDuringAPause(uint64_t seed, const Rules& rules) {
  MomentStory story(seed, Operator::Servers(3, rules));
  if (PauseWrites(story, 0, 60'000) != "+OK\r\n") return "it is not paused";
  for (const size_t node : {0, 1, 2}) {
    story.Restart(node);
    story.op.Wait(0.5);
    if (!HoldsOnlyWrites(story, node)) return "a node has forgotten the pause";
  }
  PauseWrites(story, 1, std::nullopt);
  return story.RunFor(0);
}

std::string PauseMissesANode(uint64_t seed, const Rules& rules) {
  MomentStory story(seed, Operator::Servers(3, rules));
  story.has_faults = true;
  story.op.SetCut({2}, {0, 1}, true);
  const std::string reply = PauseWrites(story, 0, 60'000);
  if (!reply.starts_with("-TRYAGAIN writes may go on at " + story.op.IdOf(2).substr(0, 8) + ","))
    return "the reply is " + reply;
  if (!HoldsOnlyWrites(story, 1)) return "the others are not paused";
  story.op.SetCut({2}, {0, 1}, false);
  story.op.Wait(1.5);
  if (!HoldsOnlyWrites(story, 2)) return "it has not heard of the pause";
  story.op.SetCut({2}, {0, 1}, true);
  PauseWrites(story, 1, std::nullopt);
  story.op.SetCut({2}, {0, 1}, false);
  return story.RunFor(0);  // The held writes end only if it hears of the UNPAUSE, too.
}

std::string KeyExpiresDuringAPause(uint64_t seed, const Rules& rules) {
  MomentStory story(seed, Operator::Servers(3, rules));
  story.op.Ask(0, {"set", "a", "1", "px", "300"});
  PauseWrites(story, 0, 2000);
  story.op.Wait(1.5);
  if (story.op.Ask(1, {"get", "a"}) != "$-1\r\n") return "it can be read";
  if (story.op.Ask(1, {"dbsize"}) != ":1\r\n") return "it is deleted";
  story.op.Wait(1.5);
  return story.op.Ask(1, {"dbsize"}) == ":0\r\n" ? "" : "it stays";
}

TEST(ClientPause, NoWriteTakesEffectAfterItsReply) { ExpectOneMoment(WritesAroundAPause); }
TEST(ClientPause, OutlastsItsOwnerAndRestarts) { ExpectOneMoment(NodesRestartDuringAPause); }
TEST(ClientPause, NamesANodeThatItMisses) { ExpectOneMoment(PauseMissesANode); }
TEST(ClientPause, DeletesNoExpiredKey) { ExpectOneMoment(KeyExpiresDuringAPause); }

TEST(ClientPauseSabotage, OfEachRule) {
  EXPECT_TRUE(IsCaughtWithin(20, &Rules::drain_commands, WritesAroundAPause));
  EXPECT_TRUE(IsCaughtWithin(10, &Rules::hold_paused, WritesAroundAPause));
  EXPECT_TRUE(IsCaughtWithin(10, &Rules::spread_pauses, NodesRestartDuringAPause));
  EXPECT_TRUE(IsCaughtWithin(10, &Rules::name_missing, PauseMissesANode));
  EXPECT_TRUE(IsCaughtWithin(10, &Rules::pause_removals, KeyExpiresDuringAPause));
}

}  // namespace
}  // namespace kindred
