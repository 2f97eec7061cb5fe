// Changes of the cluster, and the collection of tombstones, while members are down
// (docs/internals/outages.md). Each story that shows a rule is also told without it.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "request/awaited_members.h"
#include "request/fallback_nodes.h"
#include "request/locate.h"
#include "request/redundancy.h"
#include "tests/sim/exact_clients.h"
#include "tests/sim/operator.h"
#include "topology/planner.h"

namespace kindred::outages {
namespace {

using Nodes = std::vector<size_t>;

constexpr char kDone[] = "+OK\r\n";
constexpr char kAbsent[] = "$-1\r\n";
constexpr char kOld[] = "$3\r\nold\r\n";

void Kill(Operator& op, const Nodes& nodes) {
  for (size_t node : nodes) op.world().CrashNode(node);
  op.Wait(1.5);
}

void Start(Operator& op, const Nodes& nodes) {
  for (size_t node : nodes) op.world().StartNode(node);
  op.Wait(1.5);
}

// Until the links have ended.
void CutOff(Operator& op, const Nodes& nodes) {
  op.SetCut(nodes, op.AllBut(nodes), true);
  op.Wait(6);
}

bool EndsMoving(Operator& op, size_t at = 0) {
  op.Wait(0.1);
  return op.WaitUntil([&] { return !op.view(at).topology().is_moving(); }, 10);
}

// Of a key, as one node sees it.
struct Roles {
  Nodes replicas, stand_ins, unrelated;  // the primary first
};

Roles RolesOf(Operator& op, const std::string& key, size_t at = 0) {
  const ClusterView& view = op.view(at);
  const uint32_t vnode = view.topology().VnodeOf(view.topology().SlotOf(key));
  Roles roles;
  for (size_t node = 0; node < op.world().size(); ++node) {
    const Peer peer = op.world().node(at).shared().cluster().PeerOf(op.IdOf(node));
    const bool stands_in = FallbackNodes::Eligible(view, vnode).Has(peer);
    Nodes& role = view.ReplicasOf(vnode).Has(peer) ? roles.replicas
                  : stands_in                      ? roles.stand_ins
                                                   : roles.unrelated;
    role.insert(peer == view.PrimaryOf(vnode) ? role.begin() : role.end(), node);
  }
  return roles;
}

bool Has(const Nodes& nodes, size_t node) { return std::ranges::count(nodes, node) > 0; }

// Keys that begin with "h" may use stand-ins.
std::vector<std::string> Keys(const std::string& prefix) {
  std::vector<std::string> keys(40, prefix);
  for (size_t i = 0; i < keys.size(); ++i) keys[i] += std::to_string(i * 37);
  return keys;
}

bool IsCollected(Operator& op, const std::string& key, size_t at = 0) {
  return std::ranges::all_of(RolesOf(op, key, at).replicas, [&](size_t node) {
    return !op.world().node(node).up() || op.world().node(node).StoredRecord(key).empty();
  });
}

// --- choosing a topology

bool DoesAMinorityChoose(const Rules& rules) {
  Operator op(1, Operator::Servers(5, rules));
  const size_t runner = std::ranges::min(op.AllBut({}), {}, [&](size_t n) { return op.IdOf(n); });
  const size_t other = (runner + 1) % 5;
  op.SetCut({runner}, op.AllBut({runner}), true);
  op.Wait(1);
  op.BeginChange(runner, {"colocate", "queue:"});
  op.Wait(6);
  EXPECT_EQ(op.Change(other, {"leave", op.IdOf(runner)}), "");
  op.Wait(0.1);
  return !op.world().split_epoch().empty();
}

TEST(Outage, OnlyAMajorityOfAllMembersChooses) {
  EXPECT_FALSE(DoesAMinorityChoose({}));
  EXPECT_TRUE(DoesAMinorityChoose({.member_majority = false}));
}

// --- replacing

TEST(Outage, AZoneComesBackEmptyAndClientsNoticeNothing) {
  Operator op(4, Operator::ThreeZones(6));
  op.Wait(1);
  for (size_t node : {2, 5}) op.Wipe(node);
  Start(op, {2, 5});
  ExactClients clients(op.world(), 2);
  for (int i = 0; i < 30 && !op.IsHealthy(0, 6); ++i) {
    for (size_t node : {2, 5}) {
      if (!op.IsMember(node)) op.Join(node, node - 2);
    }
    op.Wait(0.2);
  }
  EXPECT_TRUE(op.IsHealthy(0, 6)) << op.Status();
  EXPECT_EQ(clients.Finish(), "");
}

// Node 5 has missed the replacement of node 2, and node 0 the writes after it.
bool DoesTheOldNodeCount(const Rules& rules) {
  Operator op(5, Operator::ThreeZones(6, rules));
  std::vector<std::string> keys = Keys("k");
  std::erase_if(keys, [&](const std::string& key) { return !Has(RolesOf(op, key).replicas, 2); });
  for (const std::string& key : keys) EXPECT_EQ(op.Ask(0, {"set", key, "old"}), kDone);
  CutOff(op, {2, 5});
  op.Replace(6, op.IdOf(2), 0);
  op.Wait(2);
  CutOff(op, {0});
  for (const std::string& key : keys) EXPECT_EQ(op.Ask(1, {"set", key, "new"}), kDone);
  op.SetCut({0}, {5}, false);
  while (!op.world().IsLinked(5, 0)) op.Wait(0.0001);
  bool is_stale = false;
  size_t answered = 0;
  for (const std::string& key : keys) {
    op.world().Command(5, {"get", key}, {}, 1000, [&](const auto& reply) {
      is_stale |= reply == kOld;
      ++answered;
    });
  }
  op.Wait(2);
  EXPECT_EQ(answered, keys.size());
  return is_stale;
}

TEST(Outage, AMemberThatMissedAReplacementFormsNoQuorumWithTheOldNode) {
  EXPECT_FALSE(DoesTheOldNodeCount({}));
  EXPECT_TRUE(DoesTheOldNodeCount({.redeal_replaced = false}));
}

// A member is cut off before the vote, and meets the old node again.
bool DoesALeaseOutliveItsEpoch(const Rules& rules) {
  Operator op(6, Operator::Servers(5, rules));
  Nodes by_id = op.AllBut({});
  std::ranges::sort(by_id, {}, [&](size_t node) { return op.IdOf(node); });
  const size_t late = by_id[3], lost = by_id[4];
  const uint64_t epoch = op.view(0).epoch();
  CutOff(op, {lost});
  op.BeginChange(by_id[0], {"give-up", op.IdOf(lost)});
  op.Wait(0.05);
  op.SetCut({late}, op.AllBut({late, lost}), true);
  op.SetCut({late}, {lost}, false);
  op.Wait(2);
  EXPECT_GT(op.view(by_id[0]).epoch(), epoch);
  op.SetCut({late}, op.AllBut({late, lost}), false);
  Shared& shared = op.world().node(late).shared();
  const Peer reader[] = {shared.cluster().PeerOf(op.IdOf(lost))};
  for (int i = 0; i < 2000 && op.view(late).epoch() == epoch; ++i) {
    op.world().node(late).OnRequestMessage(lost, 1, LeaseAsk{1, {}, true, epoch},
                                           op.world().NowMs(late));
    op.Wait(0.001);
  }
  EXPECT_GT(op.view(late).epoch(), epoch);
  return !shared.leases().ReadersOf(reader, op.world().SteadyUs(late)).empty();
}

TEST(Outage, AMemberOutwaitsItsLeaseBeforeItServesTheNewEpoch) {
  EXPECT_FALSE(DoesALeaseOutliveItsEpoch({}));
  EXPECT_TRUE(DoesALeaseOutliveItsEpoch({.outwait_leases = false}));
}

std::string GiveUpAMajority(const Rules& rules) {
  Operator op(7, Operator::Servers(5, rules));
  EXPECT_EQ(op.Ask(0, {"set", "k", "old"}), kDone);
  const Nodes replicas = RolesOf(op, "k").replicas;
  Kill(op, {replicas[1], replicas[2]});
  for (size_t i : {1, 2}) {
    const std::string error =
        op.Change(replicas[0], {"give-up", op.IdOf(replicas[i])}).value_or("");
    EXPECT_EQ(error.find(op.IdOf(replicas[3 - i]).substr(0, 8)) != error.npos,
              !Sabotaged(rules.await_sources));
  }
  Start(op, replicas);
  op.Wait(3);
  return op.Ask(replicas[0], {"get", "k"});
}

TEST(Outage, ANodeThatAMajorityNeedsIsNotGivenUp) {
  EXPECT_EQ(GiveUpAMajority({}), kOld);
  EXPECT_TRUE(GiveUpAMajority({.await_sources = false}).starts_with("-NOQUORUM"));
}

TEST(Outage, AnOutdatedNodeIsRefilledWhileAnUnrelatedOneIsDown) {
  Operator op(8, Operator::ThreeZones(6));
  const MemoryStore image = op.world().node(2).DiskImage();
  const std::string id = op.IdOf(2);
  for (const std::string& key : Keys("k")) ASSERT_EQ(op.Ask(0, {"set", key, "old"}), kDone);
  Kill(op, {5});
  op.Restore(2, image);
  EXPECT_TRUE(op.WaitUntil(
      [&] { return op.IdOf(2) != id && op.IsMember(2) && !op.view(2).has_to_fill(); }, 10));
}

// --- moving

bool DoesOneOfADeadZoneLeave(const Rules& rules) {
  Operator op(9, Operator::ThreeZones(6, rules));
  Kill(op, {2, 5});
  EXPECT_EQ(op.Change(0, {"leave", op.IdOf(2)}), "");
  if (EndsMoving(op)) return op.view(0).members().size() == 5;
  EXPECT_EQ(ShortIdsOf(op.view(0), AwaitedByChange(op.view(0))), op.IdOf(5).substr(0, 8));
  return false;
}

TEST(Outage, NoVnodeMovesToADeadNode) {
  EXPECT_TRUE(DoesOneOfADeadZoneLeave({}));
  EXPECT_FALSE(DoesOneOfADeadZoneLeave({.plan_around = false}));
}

TEST(Outage, AllChangesEndWhileAZoneIsDownAndClientsNoticeNothing) {
  Operator op(10, Operator::ThreeZones(6));
  Kill(op, {2, 5});
  ExactClients clients(op.world(), 2);
  op.Join(6, 0);
  ASSERT_TRUE(EndsMoving(op) && op.IsMember(6));
  for (const std::vector<std::string>& words : {std::vector<std::string>{"give-up", op.IdOf(2)},
                                                {"weight", op.IdOf(1), "3"},
                                                {"zone", op.IdOf(6), "c"},
                                                {"leave", op.IdOf(2), op.IdOf(5)}}) {
    ASSERT_EQ(op.Change(0, words), "") << words[0];
    ASSERT_TRUE(EndsMoving(op)) << words[0];
  }
  EXPECT_EQ(clients.Finish(), "");
  EXPECT_TRUE(op.IsHealthy(0, 5)) << op.Status();
}

// Both sides want to remove the other. Returns how many acknowledged writes are lost.
int RemoveAZoneThatIsCutOff(const Rules& rules) {
  Operator op(11, Operator::ThreeZones(6, rules));
  const uint64_t epoch = op.view(2).epoch();
  for (size_t node : op.AllBut({}))
    op.world().node(node).shared().known_nodes().set_remove_after_ms(8000);
  CutOff(op, {2, 5});
  std::vector<std::string> keys = Keys("h");
  std::erase_if(keys, [&](const auto& key) {
    return op.Ask(2, {"set", key, "old"}, Sloppy()) != kDone;
  });
  EXPECT_TRUE(op.WaitUntil([&] { return op.IsHealthy(0, 4); }, 20)) << op.Status();
  EXPECT_EQ(op.view(2).epoch(), epoch);
  return static_cast<int>(std::ranges::count_if(keys, [&](const auto& key) {
    return op.Ask(0, {"get", key}) != kOld;
  }));
}

TEST(Outage, AZoneThatIsCutOffAcknowledgesNothingAndIsRemoved) {
  EXPECT_EQ(RemoveAZoneThatIsCutOff({}), 0);
  EXPECT_GT(RemoveAZoneThatIsCutOff({.sloppy_spans_zones = false}), 0);
}

// --- tombstones

TEST(Outage, ADeadNodeHoldsBackOnlyItsOwnVnodesAlsoAfterRestartsAndAJoin) {
  for (const size_t nodes : {8, 11}) {
    Operator op(12, Operator::Servers(nodes, {}, /*joiner=*/true));
    op.Wait(1);
    std::vector<std::string> free = Keys("k");
    const auto is_affected = [&](const auto& key) { return !Has(RolesOf(op, key).unrelated, 7); };
    std::erase_if(free, is_affected);
    Kill(op, op.AllBut({}));
    Start(op, op.AllBut({7}));
    op.Join(nodes, 0);
    ASSERT_TRUE(op.WaitUntil([&] { return op.IsMember(nodes); }, 2));
    std::erase_if(free, is_affected);
    ASSERT_TRUE(EndsMoving(op));
    std::erase_if(free, is_affected);
    for (const std::string& key : Keys("k")) {
      ASSERT_EQ(op.Ask(0, {"set", key, "old"}), kDone);
      ASSERT_EQ(op.Ask(0, {"del", key}), ":1\r\n");
    }
    op.Wait(6);
    ASSERT_FALSE(free.empty());
    for (const std::string& key : free) EXPECT_TRUE(IsCollected(op, key)) << key;
    for (const std::string& key : Keys("k"))
      EXPECT_FALSE(is_affected(key) && IsCollected(op, key)) << key;
  }
}

// Writes "h" while these are down. Then they return, and the first node that has a hint dies.
Nodes LoseAHint(Operator& op, size_t at, const Nodes& down) {
  op.Wait(1);
  Kill(op, down);
  op.Ask(at, {"set", "h", "old"}, Sloppy());
  Nodes holders = op.AllBut(down);
  std::erase_if(holders, [&](size_t n) { return op.world().node(n).shared().hints().IsEmpty(); });
  holders.resize(std::min<size_t>(holders.size(), 1));
  Kill(op, holders);
  Start(op, down);
  return holders;
}

std::string DeleteBeforeTheyReturn(Operator& op, size_t at, const Nodes& dead) {
  op.Ask(at, {"del", "h"});
  op.Wait(6);
  Start(op, dead);
  op.Wait(6);
  if (IsCollected(op, "h", at)) return kAbsent;
  Consistency all;
  all.read = Level::All();
  return op.Ask(at, {"get", "h"}, all) == kOld ? kOld : "the tombstone stays";
}

std::string HintAtAnUnrelatedNode(const Rules& rules) {
  Operator op(13, Operator::Servers(8, rules));
  const auto [replicas, stand_ins, unrelated] = RolesOf(op, "h");
  const Nodes dead =
      LoseAHint(op, replicas[0], {replicas[1], replicas[2], stand_ins[0], stand_ins[1]});
  return DeleteBeforeTheyReturn(op, replicas[0], dead);
}

TEST(Outage, OnlyAFixedFewNodesStandIn) {
  EXPECT_EQ(HintAtAnUnrelatedNode({}), kAbsent);
  EXPECT_EQ(HintAtAnUnrelatedNode({.fixed_stand_ins = false}), kOld);
}

std::string HintAtAFormerStandIn(const Rules& rules) {
  Operator op(14, Operator::Servers(8, rules));
  const Nodes replicas = RolesOf(op, "h").replicas;
  const size_t at = replicas[0], dead = LoseAHint(op, at, {replicas[1], replicas[2]}).at(0);
  for (size_t node : op.AllBut({dead})) {
    if (Has(RolesOf(op, "h", at).unrelated, dead)) break;
    EXPECT_EQ(op.Change(at, {"weight", op.IdOf(node), "100"}), "");
    EXPECT_TRUE(EndsMoving(op, at));
  }
  return DeleteBeforeTheyReturn(op, at, {dead});
}

TEST(Outage, AFormerStandInHoldsBackTombstonesUntilItIsEmpty) {
  EXPECT_EQ(HintAtAFormerStandIn({}), kAbsent);
  EXPECT_EQ(HintAtAFormerStandIn({.former_stand_ins = false}), kOld);
}

TEST(Outage, TheHintsOfANodeThatWasGivenUpAreDiscarded) {
  Operator op(15, Operator::Servers(5));
  const Nodes replicas = RolesOf(op, "h").replicas;
  const Nodes dead = LoseAHint(op, replicas[0], {replicas[1], replicas[2]});
  EXPECT_EQ(op.Change(replicas[0], {"give-up", op.IdOf(dead.at(0))}), "");
  EXPECT_EQ(DeleteBeforeTheyReturn(op, replicas[0], dead), kAbsent);
  EXPECT_TRUE(op.IsHealthy(0, 5)) << op.Status();
}

// So many replicas lose their links to a node, and no third one tells them that it is up.
std::string PassOver(Rules rules, size_t replicas) {
  rules.route_around = false;
  Operator op(16, Operator::Servers(8, rules));
  op.Wait(1);
  const Roles roles = RolesOf(op, "k");
  const size_t watcher = roles.unrelated[0];
  const uint64_t since_ms = op.world().NowMs(watcher);
  for (size_t i = 0; i < replicas; ++i)
    op.world().SetLinkFault(roles.replicas[i], watcher, {.refuses = true});
  EXPECT_EQ(op.Ask(roles.replicas[0], {"set", "k", "old"}), kDone);
  op.Ask(roles.replicas[0], {"del", "k"});
  op.Wait(6);
  if (!IsCollected(op, "k")) return "kept";
  const ClusterView& view = op.view(watcher);
  const ReplicaSet& holders = view.ReplicasOf(view.topology().VnodeOf(view.topology().SlotOf("k")));
  return op.world().node(watcher).shared().contacts().HasKeptAny(holders, since_ms,
                                                                 op.world().NowMs(watcher))
             ? "unnoticed"
             : "noticed";
}

TEST(Outage, ANodeCanTellThatItMayHaveBeenPassedOver) {
  EXPECT_EQ(PassOver({}, 3), "noticed");
  EXPECT_EQ(PassOver({}, 1), "kept");
  EXPECT_EQ(PassOver({.veto_passing_over = false}, 1), "unnoticed");
}

std::string CollectWithoutOneOfThree(const Rules& rules, bool gives_up) {
  Operator op(17, Operator::Servers(3, rules));
  EXPECT_EQ(op.Ask(0, {"set", "k", "old"}), kDone);
  op.Wait(1);
  Kill(op, {2});
  op.Ask(0, {"del", "k"});
  op.Wait(6);
  if (gives_up && op.Change(0, {"give-up", op.IdOf(2)}) != "") return "refused";
  if (!op.WaitUntil([&] { return IsCollected(op, "k"); }, 6)) return "kept";
  Start(op, {2});
  return op.WaitUntil([&] { return op.IsHealthy(0, 3); }, 5) ? op.Ask(2, {"get", "k"})
                                                             : "not refilled";
}

TEST(Outage, ANodeThatWasGivenUpHoldsNothingBackAndIsRefilled) {
  EXPECT_EQ(CollectWithoutOneOfThree({}, false), "kept");
  EXPECT_EQ(CollectWithoutOneOfThree({}, true), kAbsent);
  EXPECT_EQ(CollectWithoutOneOfThree({.refuse_given_up = false}, true), "not refilled");
  EXPECT_EQ(CollectWithoutOneOfThree({.settle_with_all = false}, false), kOld);
}

}  // namespace
}  // namespace kindred::outages
