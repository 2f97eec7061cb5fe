// Old disks, stuck changes and lost majorities, at a server's default timings. Each story returns
// what has gone wrong, and is also told without its rule. DISASTER_SEEDS in the environment runs
// more random operators, from DISASTER_FROM on.
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "fmt/format.h"
#include "request/redundancy.h"
#include "tests/sim/operator.h"
#include "tests/sim/run.h"
#include "tests/sim/sabotage.h"
#include "tests/sim/seeds.h"
#include "topology/moves.h"
#include "topology/recovery_plan.h"

namespace kindred {
namespace {

using Why = RollbackGuard::Refusal::Why;

constexpr int kKeys = 24;
constexpr char kOk[] = "+OK\r\n";
constexpr char kNilReply[] = "$-1\r\n";

std::string KeyOf(int number) { return "k" + std::to_string(number); }
std::string Bulk(const std::string& text) {
  return "$" + std::to_string(text.size()) + "\r\n" + text + "\r\n";
}

void SetAll(Operator& op, size_t node, const std::string& value) {
  for (int i = 0; i < kKeys; ++i) ASSERT_EQ(op.Ask(node, {"set", KeyOf(i), value}), kOk);
}

void DeleteAndCollectAll(Operator& op) {
  for (int i = 0; i < kKeys; ++i) ASSERT_EQ(op.Ask(0, {"del", KeyOf(i)}), ":1\r\n");
  op.Wait(6);
  for (int i = 0; i < kKeys; ++i) ASSERT_EQ(op.world().node(0).StoredRecord(KeyOf(i)), "");
}

std::string UnlessAllAre(Operator& op, size_t node, const std::string& reply) {
  for (int i = 0; i < kKeys; ++i) {
    if (std::string got = op.Ask(node, {"get", KeyOf(i)}); got != reply)
      return KeyOf(i) + " is " + got;
  }
  return {};
}

void Restart(Operator& op, std::initializer_list<size_t> nodes) {
  for (size_t node : nodes) op.world().CrashNode(node);
  for (size_t node : nodes) op.world().StartNode(node);
  op.Wait(1);
}

// --- disks that go back

std::string RestoreAfterDeletes(const Rules& rules, uint64_t mark_ms = 250) {
  WorldOptions options = Operator::Servers(3, rules);
  options.mark_ms = mark_ms;
  Operator op(1, options);
  SetAll(op, 0, "old");
  op.Wait(1);
  const MemoryStore image = op.world().node(2).DiskImage();
  const std::string id = op.world().node(2).id();
  DeleteAndCollectAll(op);
  op.world().CrashNode(2);
  Restart(op, {0, 1});
  op.Restore(2, image);
  op.Wait(5);
  if (std::string wrong = UnlessAllAre(op, 2, kNilReply); !wrong.empty()) return wrong;
  return op.IsHealthy(0, 3) && op.world().node(2).id() != id ? "" : "it is not refilled";
}

TEST(Rollback, DeletedKeysStayDeletedAndTheNodeIsRefilled) {
  EXPECT_EQ(RestoreAfterDeletes({}), "");
}

TEST(Rollback, TombstonesDoNotWaitForThePeriodicMark) {
  EXPECT_EQ(RestoreAfterDeletes({}, 600'000), "");
}

TEST(RollbackSabotage, KeysReturnWithoutTheCheckOrWithoutMarksOfTombstones) {
  EXPECT_NE(RestoreAfterDeletes({.refuse_rollbacks = false}).find(" is $3"), std::string::npos);
  EXPECT_NE(RestoreAfterDeletes({.mark_tombstones = false}, 600'000).find(" is $3"),
            std::string::npos);
}

// The old disk goes on with a member that has missed what came after it, and passes its own mark.
bool IsForkNoticed(const Rules& rules) {
  Operator op(2, Operator::Servers(3, rules));
  op.refills = false;
  op.world().CrashNode(1);
  op.Wait(1);
  const MemoryStore image = op.world().node(2).DiskImage();
  SetAll(op, 0, "lost");
  op.Wait(1);
  op.world().CrashNode(0);
  op.world().StartNode(1);
  op.Restore(2, image);
  op.Wait(1);
  for (int i = 0; i < 10; ++i) SetAll(op, 1, "forked");
  op.world().StartNode(0);
  op.Wait(1);
  return op.RefusalOf(2).has_value() && !op.world().IsLinked(1, 2);
}

TEST(Rollback, AForkThatHasPassedItsMarkLosesAllItsLinks) { EXPECT_TRUE(IsForkNoticed({})); }
TEST(RollbackSabotage, AForkPassesOnTheOldTimeline) {
  EXPECT_FALSE(IsForkNoticed({.new_timelines = false}));
}

bool DoesAJoinerNotice(const Rules& rules) {
  Operator op(3, Operator::Servers(3, rules, /*joiner=*/true));
  op.refills = false;
  SetAll(op, 0, "old");
  const MemoryStore image = op.world().node(2).DiskImage();
  DeleteAndCollectAll(op);
  op.world().CrashNode(2);
  op.Wait(1);
  op.Join(3, 0);
  EXPECT_TRUE(op.WaitUntil([&] { return op.IsMember(3) && !op.world().is_moving(); }, 10));
  op.world().CrashNode(0);
  op.world().CrashNode(1);
  op.Restore(2, image);
  op.Wait(1);
  return op.RefusalOf(2).has_value();
}

TEST(Rollback, ANodeThatHasJoinedSinceNoticesIt) { EXPECT_TRUE(DoesAJoinerNotice({})); }
TEST(RollbackSabotage, AJoinerNeedsTheMarksOfItsSources) {
  EXPECT_FALSE(DoesAJoinerNotice({.inherit_marks = false}));
}

TEST(Rollback, AllDisksThatGoBackTogetherAreAccepted) {
  Operator op(4, Operator::Servers(3));
  SetAll(op, 0, "old");
  std::vector<MemoryStore> images;
  for (size_t node : {0, 1, 2}) images.push_back(op.world().node(node).DiskImage());
  DeleteAndCollectAll(op);
  for (size_t node : {0, 1, 2}) op.world().CrashNode(node);
  for (size_t node : {0, 1, 2}) op.Restore(node, images[node]);
  op.Wait(1);
  EXPECT_EQ(op.world().refused_link(), "");
  EXPECT_EQ(UnlessAllAre(op, 1, Bulk("old")), "");
}

TEST(Rollback, TwoOldDisksWaitForARecoveryOrAnAmnesty) {
  for (const bool keeps_old : {false, true}) {
    Operator op(5, Operator::Servers(3));
    SetAll(op, 0, "old");
    const MemoryStore one = op.world().node(1).DiskImage(), two = op.world().node(2).DiskImage();
    DeleteAndCollectAll(op);
    op.world().CrashNode(2);
    op.Restore(1, one);
    op.Restore(2, two);
    op.Wait(3);
    for (size_t node : {1, 2}) {
      ASSERT_TRUE(op.RefusalOf(node).has_value());
      EXPECT_FALSE(op.RefusalOf(node)->may_refill);
    }
    EXPECT_NE(op.Change(1, {"recover", "force"}).value_or("").find("this node is outdated"),
              std::string::npos);
    if (keeps_old) op.world().node(0).shared().guard().DeclareAmnesty(op.world().NowMs(0));
    ASSERT_TRUE(op.FollowRunbook());
    EXPECT_EQ(UnlessAllAre(op, 1, keeps_old ? Bulk("old") : kNilReply), "");
  }
}

// --- moves

void BeginJoinAndKillJoiner(Operator& op, size_t joiner) {
  op.Join(joiner, 0);
  ASSERT_TRUE(op.WaitUntil([&] { return op.view(0).topology().is_moving(); }, 2));
  op.world().CrashNode(joiner);
  op.Wait(1);
  ASSERT_TRUE(op.view(0).topology().is_moving());
}

std::string LoseJoinerAndMember(const Rules& rules) {
  Operator op(6, Operator::Servers(3, rules, /*joiner=*/true));
  SetAll(op, 0, "1");
  BeginJoinAndKillJoiner(op, 3);
  op.world().CrashNode(2);
  op.Wait(5);
  for (int i = 0; i < kKeys; ++i) {
    if (std::string reply = op.Ask(i % 2, {"incr", KeyOf(i)}); reply != ":2\r\n") return reply;
  }
  return {};
}

TEST(Cancel, AMoveThatBlocksTheOldMajorityIsCancelled) { EXPECT_EQ(LoseJoinerAndMember({}), ""); }
TEST(CancelSabotage, ElseCountersFail) {
  EXPECT_TRUE(LoseJoinerAndMember({.cancel_blocking = false}).starts_with("-NOQUORUM"));
}

// The runner is cut off and told to cancel, while the others finish the move.
bool HasAnEpochTwoTopologies(const Rules& rules) {
  for (uint64_t seed = 1;; ++seed) {
    Operator op(seed, Operator::Servers(3, rules, /*joiner=*/true));
    size_t runner = 0;
    for (size_t node : {1, 2, 3}) {
      if (op.world().node(node).id() < op.world().node(runner).id()) runner = node;
    }
    if (runner != 0) continue;
    op.Join(3, 0);
    while (!op.IsMember(3)) op.Wait(0.001);
    for (size_t node : {1, 2, 3}) {
      op.world().SetLinkFault(0, node, {.drops = true});
      op.world().SetLinkFault(node, 0, {.drops = true});
    }
    op.BeginChange(0, {"cancel"});
    EXPECT_TRUE(op.WaitUntil([&] { return !op.view(1).topology().is_moving(); }, 10));
    return op.view(0).epoch() == op.view(1).epoch() &&
           op.view(0).topology() != op.view(1).topology();
  }
}

TEST(Cancel, AMoveIsEitherFinishedOrCancelled) { EXPECT_FALSE(HasAnEpochTwoTopologies({})); }
TEST(CancelSabotage, WithoutAVoteItIsBoth) {
  EXPECT_TRUE(HasAnEpochTwoTopologies({.vote_on_cancel = false}));
}

TEST(Cancel, UndoesAllChangesSinceDataBeganToMove) {
  Operator op(7, Operator::Servers(4, {}, /*joiner=*/true));
  SetAll(op, 0, "kept");
  const Topology before = op.view(0).topology();
  EXPECT_EQ(op.Change(0, {"cancel"}), "no change is in progress");
  BeginJoinAndKillJoiner(op, 4);
  EXPECT_EQ(op.Change(1, {"weight", op.world().node(1).id(), "3"}), "");
  EXPECT_EQ(op.Change(2, {"replicas", "5"}), "");
  EXPECT_EQ(op.Change(3, {"cancel"}), "");
  op.Wait(1);
  EXPECT_TRUE(IsSameButEpoch(before, op.view(2).topology()));
  EXPECT_EQ(UnlessAllAre(op, 1, Bulk("kept")), "");
}

TEST(Leave, OfAReplacementThatHasDiedBeforeItWasFilledEnds) {
  Operator op(13, Operator::Servers(4));
  SetAll(op, 0, "kept");
  op.Wipe(3);
  op.Wait(1);
  op.world().StartNode(3);
  op.Wait(0.3);
  op.Join(3, 0);
  while (op.view(0).topology().IndexOf(op.world().node(3).id()) == std::nullopt) op.Wait(0.001);
  op.world().CrashNode(3);
  op.Wait(1);
  EXPECT_EQ(op.Change(0, {"leave", op.world().node(3).id()}), "");
  EXPECT_TRUE(op.WaitUntil([&] { return op.IsHealthy(0, 3); }, 10)) << op.Status();
}

// --- lost majorities

TEST(Recovery, TheLastOfThreeServesAndGrowsBack) {
  Operator op(8, Operator::Servers(3));
  SetAll(op, 0, "1");
  op.Wipe(1);
  op.Wipe(2);
  op.Wait(2);
  EXPECT_EQ(op.Change(0, {"recover", "force"}), "");
  EXPECT_EQ(op.Ask(0, {"incr", "other"}), ":1\r\n");
  ASSERT_TRUE(op.FollowRunbook());
  EXPECT_EQ(op.view(1).replicas(), 3u);
  op.world().CrashNode(0);
  op.Wait(1);
  EXPECT_EQ(UnlessAllAre(op, 1, Bulk("1")), "");
}

TEST(Recovery, ALeaveThatCouldNotEndIsRefusedAndNamesTheWayOut) {
  Operator op(9, Operator::Servers(5));
  SetAll(op, 0, "1");
  op.Wipe(3);
  op.Wipe(4);
  op.Wait(2);
  const uint64_t epoch = op.view(0).epoch();
  EXPECT_NE(op.Change(0, {"leave", op.world().node(4).id()}).value_or("").find("kindred recover"),
            std::string::npos);
  EXPECT_EQ(op.view(0).epoch(), epoch);
  EXPECT_EQ(op.Change(0, {"recover", "force"}), "");
  ASSERT_TRUE(op.WaitUntil([&] { return op.IsHealthy(0, 3); }, 10));
  EXPECT_EQ(UnlessAllAre(op, 1, Bulk("1")), "");
}

// Of the surviving site, only one node has the last writes.
std::string LoseASite(const Rules& rules) {
  WorldOptions options = Operator::Servers(6, rules);
  options.sites = true;
  options.layout = {2, 6, 6, 2000};
  Operator op(10, options);
  op.Wait(1);
  SetAll(op, 4, "1");
  op.world().CrashNode(0);
  op.world().CrashNode(2);
  op.Wait(2);
  SetAll(op, 4, "2");
  for (size_t node : {1, 3, 5}) op.Wipe(node);
  op.world().CrashNode(4);
  for (size_t node : {0, 2, 4}) op.world().StartNode(node);
  for (size_t node : {0, 2, 4}) op.world().SetLinkFault(4, node, {.delay_us = 20'000});
  op.Wait(1.5);
  if (const auto error = op.Change(0, {"recover", "force"}); error != "")
    return error.value_or("?");
  for (int i = 0; i < kKeys; ++i) {
    if (std::string reply = op.Ask(0, {"incr", KeyOf(i)}); reply != ":3\r\n") return reply;
  }
  return op.WaitUntil([&] { return op.IsHealthy(0, 3); }, 10) ? "" : "it does not end";
}

TEST(Recovery, ASiteKeepsWhatOnlyOneOfItsNodesHas) { EXPECT_EQ(LoseASite({}), ""); }
TEST(RecoverySabotage, AMajorityOfTheSurvivorsMissesIt) {
  EXPECT_EQ(LoseASite({.recover_from_all = false}), ":2\r\n");
}

TEST(Recovery, NobodyIsGivenUpWhomASurvivorReaches) {
  Operator op(11, Operator::Servers(3));
  op.Wipe(2);
  op.world().SetLinkFault(0, 1, {.refuses = true});  // but node 1 dials node 0
  op.Wait(2);
  EXPECT_NE(op.Change(0, {"recover", "force"}).value_or("").find("still reaches"),
            std::string::npos);
  EXPECT_FALSE(op.world().node(0).shared().guard().has_given_up_any());
}

// The runner dies when the others have just been given up, and these were only cut off.
bool IsGivenUpForGood(const Rules& rules) {
  Operator op(12, Operator::Servers(3, rules));
  op.refills = false;
  for (size_t node : {1, 2}) op.world().CrashNode(node);
  op.Wait(2);
  op.BeginChange(0, {"recover", "force"});
  while (!op.world().node(0).shared().guard().has_given_up_any()) op.Wait(0.001);
  op.world().node(0).store().Sync();
  Restart(op, {0, 1, 2});
  return op.RefusalOf(1).has_value() && op.RefusalOf(1)->why == Why::kGivenUp;
}

TEST(Recovery, WhoWasGivenUpStaysSoAfterAnInterruption) { EXPECT_TRUE(IsGivenUpForGood({})); }
TEST(RecoverySabotage, ElseItReturns) {
  EXPECT_FALSE(IsGivenUpForGood({.refuse_given_up = false}));
}

// --- a rule that needs crashes at any moment

TEST(RollbackSabotage, AMarkThatIsNotSyncedRaisesAFalseAlarm) {
  EXPECT_TRUE(IsCaughtWithin(200, &Rules::sync_marks, [](uint64_t seed, const Rules& rules) {
    WorldOptions options;
    options.marks = true;
    options.rules = rules;
    return RunSeed(seed, options).violation;
  }));
}

// --- an operator who does anything

class RandomOperator {
 public:
  explicit RandomOperator(uint64_t seed)
      : random_(seed), op_(seed, Operator::Servers(3 + seed % 3, {}, /*joiner=*/true)) {}

  std::string Run() {
    for (int step = 0; step < 12 && HasMember(); ++step) {
      Write();
      Act();
      op_.Wait(std::array{0.005, 0.03, 0.1, 1.5, 5.0}[random_.Below(5)]);
    }
    for (size_t node = 0; node < size(); ++node) op_.world().StartNode(node);
    op_.Wait(1);
    if (!HasMember()) return {};  // that takes a backup
    if (!op_.FollowRunbook()) return "the runbook does not help after" + story_ + op_.Status();
    const std::string wrong = CheckKeys();
    return wrong.empty() ? wrong : wrong + " after" + story_;
  }

 private:
  size_t size() { return op_.world().size(); }
  bool HasMember() {
    for (size_t node = 0; node < size(); ++node) {
      if (op_.IsMember(node) || !op_.world().node(node).up()) return true;
    }
    return false;
  }

  // Its outcome may be unknown.
  void Write() {
    const size_t node = random_.Below(size());
    if (!op_.IsMember(node)) return;
    const std::string key = KeyOf(static_cast<int>(random_.Below(6)));
    const std::string value = std::to_string(++writes_);
    const bool deletes = random_.Chance(0.3);
    const std::string reply =
        deletes ? op_.Ask(node, {"getdel", key}) : op_.Ask(node, {"getset", key, value});
    auto& possible = possible_.try_emplace(key, std::set<std::string>{kNilReply}).first->second;
    if (reply.starts_with("$")) possible.clear();
    possible.insert(deletes ? kNilReply : Bulk(value));
  }

  void Act() {
    const size_t node = random_.Below(size()), at = random_.Below(size());
    const auto tell = [&](const std::string& what) {
      story_ += " " + what + std::to_string(node) + "@" + std::to_string(at);
    };
    const uint64_t what = random_.Below(11);
    if (what < 2) {
      tell("kill");
      op_.world().CrashNode(node);
    } else if (what < 4) {
      tell("start");
      op_.world().StartNode(node);
    } else if (what == 4 && op_.IsMember(node)) {
      tell("image");
      images_.insert_or_assign(node, op_.world().node(node).DiskImage());
    } else if (what == 5 && images_.contains(node)) {
      tell("restore");
      op_.Restore(node, images_.at(node));
      has_lost_disks_ = true;
    } else if (what == 6) {
      tell("wipe");
      has_lost_disks_ = has_lost_disks_ || std::exchange(has_wiped_, true);
      op_.Wipe(node);
      op_.world().StartNode(node);
    } else if (op_.IsMember(at)) {
      Administer(node, at, tell);
    }
  }

  void Administer(size_t node, size_t at, const std::function<void(const std::string&)>& tell) {
    const uint64_t what = random_.Below(4);
    if (op_.world().node(node).up() && !op_.IsMember(node)) {
      tell("join");
      op_.Join(node, at);
    } else if (what == 0 && op_.view(at).members().size() > 3) {
      tell("leave");
      op_.BeginChange(at, {"leave", op_.world().node(node).id()});
    } else if (what == 1) {
      tell("recover");
      const auto lost = UnreachedMembers(op_.view(at));
      // A node that was only down may have served clients, and be the one that the runbook keeps.
      has_lost_disks_ = has_lost_disks_ || 2 * lost.size() >= op_.view(at).members().size();
      for (uint32_t vnode : LossOfRecovery(op_.view(at).topology(), lost).at_risk)
        op_.at_risk.insert(vnode);
      std::vector<std::string> words = {"recover", "force"};
      words.insert(words.end(), lost.begin(), lost.end());
      if (!lost.empty()) op_.BeginChange(at, words);
    } else {
      tell(what == 2 ? "cancel" : "weight");
      what == 2 ? op_.BeginChange(at, {"cancel"})
                : op_.BeginChange(at, {"weight", op_.world().node(node).id(), "2"});
    }
  }

  // All nodes agree on every key, and can write it. Nothing is lost unless a recovery has said so,
  // or disks were lost that no other node could vouch for.
  std::string CheckKeys() {
    op_.Wait(2);
    const Topology& topology = op_.view(0).topology();
    for (const auto& [key, possible] : possible_) {
      const std::string value = op_.Ask(0, {"get", key});
      const bool may_be_lost = has_lost_disks_ || op_.has_kept_old ||
                               op_.at_risk.contains(topology.VnodeOf(topology.SlotOf(key)));
      if (!value.starts_with("$") || (!may_be_lost && !possible.contains(value)))
        return fmt::format("{} is {}", key, value);
      if (op_.Ask(1, {"getset", key, "end"}) != value) return key + " changes";
      if (op_.Ask(2, {"get", key}) != Bulk("end")) return key + " is not written";
    }
    return {};
  }

  Random random_;
  Operator op_;
  std::map<size_t, MemoryStore> images_;
  std::map<std::string, std::set<std::string>> possible_;  // replies, by key
  std::string story_;
  int writes_ = 0;
  bool has_wiped_ = false;
  bool has_lost_disks_ = false;
};

TEST(Runbook, LeadsBackFromWhateverAnOperatorHasDone) {
  const uint64_t first = FromEnvironment("DISASTER_FROM", 1);
  const uint64_t seeds = FromEnvironment("DISASTER_SEEDS", QuickOrFull(12, 40));
  for (uint64_t seed = first; seed < first + seeds; ++seed) {
    SCOPED_TRACE(seed);
    EXPECT_EQ(RandomOperator(seed).Run(), "");
  }
}

}  // namespace
}  // namespace kindred
