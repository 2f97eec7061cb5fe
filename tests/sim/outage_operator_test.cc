// An operator who changes a cluster at random while up to a third of its nodes is dead or cut off.
// These return at any moment. Clients at all nodes must see linearizable keys, and the cluster must
// become whole without a forced recovery. OUTAGE_SEEDS in the environment runs more operators, from
// OUTAGE_FROM on.
#include <gtest/gtest.h>

#include <array>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/lincheck.h"
#include "tests/sim/operator.h"
#include "tests/sim/seeds.h"

namespace kindred {
namespace {

class OutageOperator {
 public:
  // Without zones, some vnodes lose their majority.
  explicit OutageOperator(uint64_t seed)
      : random_(seed),
        has_zones_(seed % 4 != 0),
        members_(std::array<size_t, 5>{3, 6, 6, 6, 9}[seed % 5]),
        op_(seed, has_zones_ ? Operator::ThreeZones(members_)
                             : Operator::Servers(members_, {}, /*joiner=*/true)) {}

  std::string Run() {
    RunClients();
    op_.Wait(1.5);
    BeginOutage();
    for (uint64_t step = 0, back_at = 1 + random_.Below(10); step < 8; ++step) {
      if (step == back_at) EndOutage();
      Act();
      op_.Wait(std::array{0.005, 0.03, 0.2, 0.9, 5.0}[random_.Below(5)]);
    }
    EndOutage();
    const std::string wrong = BecomesWhole() ? CheckKeys() : "it does not heal" + op_.Status();
    return wrong.empty() ? wrong : wrong + " after" + story_;
  }

 private:
  static constexpr uint64_t kKeyCount = 40;

  World& world() { return op_.world(); }

  void Send(size_t node, const std::string& key, OpKind kind) {
    std::vector<Op>& ops = history_[key];
    const std::string value = std::to_string(ops.size());
    ops.push_back({key, kind, value, {}, world().now_us(), UINT64_MAX, OpOutcome::kUnknown, {}});
    std::vector<std::string> args = {kind == OpKind::kDel ? "getdel" : "get", key};
    if (kind == OpKind::kGetSet) args = {"getset", key, value};
    world().Command(node, args, {}, 1000,
                    [this, &ops, i = ops.size() - 1](const std::string& reply) {
                      Op& op = ops[i];
                      if (reply.find("nothing was done") != reply.npos)
                        op.outcome = OpOutcome::kRefused;
                      if (!reply.starts_with('$')) return;
                      op.outcome = OpOutcome::kDone;
                      op.end = world().now_us();
                      op.flag = !reply.starts_with("$-1");
                      const size_t at = reply.find('\n') + 1;
                      if (op.flag) op.value = reply.substr(at, reply.size() - at - 2);
                    });
  }

  // Some keys are hot, and others rest long enough for their tombstones to be collected.
  void RunClients() {
    const size_t node = random_.Below(world().size());
    const uint64_t number = random_.Below(random_.Chance(0.7) ? 3 : kKeyCount);
    const OpKind write = random_.Chance(0.4) ? OpKind::kDel : OpKind::kGetSet;
    if (op_.IsMember(node))
      Send(node, "k" + std::to_string(number), random_.Chance(0.7) ? OpKind::kRead : write);
    // As a server does, a newcomer asks again if it has missed that it was accepted.
    const bool is_empty = world().node(node).up() && op_.view(node).is_alone();
    if (is_empty && op_.view(0).topology().IndexOf(op_.IdOf(node)).has_value()) op_.Join(node, 0);
    world().After(random_.Below(20'000), [this] {
      if (!is_over_) RunClients();
    });
  }

  void BeginOutage() {
    for (size_t node = 2; node < members_; node += 3) {
      if (down_.empty() || random_.Chance(0.9)) down_.push_back(node);
    }
    is_cut_ = random_.Chance(0.5);
    story_ += is_cut_ ? " cut" : " kill";
    if (is_cut_) op_.SetCut(down_, op_.AllBut(down_), true);
    for (size_t node : down_) {
      if (!is_cut_) world().CrashNode(node);
    }
    op_.Wait(random_.Chance(0.2) ? 0.1 : 6);
  }

  void EndOutage() {
    story_ += " back";
    if (is_cut_) op_.SetCut(down_, op_.AllBut(down_), false);
    for (size_t node : std::exchange(down_, {})) world().StartNode(node);
  }

  void ComeBackEmpty(size_t node) {
    op_.Wipe(node);
    if (is_cut_) op_.SetCut({node}, op_.AllBut(down_), false);
    std::erase(down_, node);
    if (is_cut_) op_.SetCut({node}, down_, true);
    world().StartNode(node);
    op_.Wait(1);
    JoinEmptyNodes();
  }

  void JoinEmptyNodes() {
    for (size_t node : op_.AllBut(down_)) {
      if (world().node(node).up() && op_.view(node).is_alone()) op_.Join(node, random_.Below(2));
    }
  }

  // Nodes 0 and 1 stay members.
  void Act() {
    const size_t any = 2 + random_.Below(members_ - 1), spare = members_;
    const size_t node = down_.empty() ? any : down_[random_.Below(down_.size())];
    const size_t at = op_.IsMember(any) && random_.Chance(0.2) ? any : random_.Below(2);
    const std::string what = std::array{"wipe", "replace", "give-up", "leave", "remove",
                                        "join", "weight",  "zone",    "cancel"}[random_.Below(9)];
    story_ += " " + what + std::to_string(node) + "@" + std::to_string(at);
    const size_t staying =
        std::ranges::count(op_.view(at).topology().nodes(), false, &NodeInfo::is_leaving);
    if (what == "wipe" && has_zones_ && !down_.empty()) ComeBackEmpty(node);
    if (what == "replace" && world().node(spare).up() && op_.view(spare).is_alone())
      op_.Replace(spare, op_.IdOf(node), at);
    if (what == "give-up" || (what == "leave" && staying > 3))
      op_.BeginChange(at, {what, op_.IdOf(node)});
    if (what == "join") JoinEmptyNodes();
    if (what == "weight") op_.BeginChange(at, {what, op_.IdOf(any), "2"});
    if (what == "zone" && has_zones_)
      op_.BeginChange(at, {what, op_.IdOf(any), random_.Chance(0.5) ? "a" : "c"});
    if (what == "cancel") op_.BeginChange(at, {what});
    for (size_t each = 0; what == "remove" && each < world().size(); ++each) {
      if (world().node(each).up())
        world().node(each).shared().known_nodes().set_remove_after_ms(2000);
    }
  }

  bool BecomesWhole() {
    for (int i = 0, healthy = 0; i < 100; ++i) {
      JoinEmptyNodes();
      op_.Wait(0.5);
      healthy = op_.IsHealthy(0, world().size()) ? healthy + 1 : 0;
      if (healthy == 3) return true;
    }
    return false;
  }

  std::string CheckKeys() {
    is_over_ = true;
    for (const auto& [key, ops] : history_) Send(0, key, OpKind::kRead);
    op_.Wait(2);
    for (auto& [key, ops] : history_) {
      if (ops.back().outcome != OpOutcome::kDone) return key + " cannot be read";
      // Every command tells the value that it found. So one of unknown outcome matters only if it
      // deletes, or if its value was seen.
      std::set<std::string> seen;
      for (const Op& op : ops) seen.insert(op.value.value_or(""));
      std::erase_if(ops, [&](const Op& op) {
        return op.outcome != OpOutcome::kDone && op.kind != OpKind::kDel && !seen.contains(op.arg);
      });
      const Finding finding = CheckKey(ops, 3'000'000);
      if (finding.verdict != Judgement::kLinearizable) return key + ": " + finding.details;
    }
    return world().split_epoch();
  }

  Random random_;
  const bool has_zones_;
  const size_t members_;  // at first
  Operator op_;
  std::vector<size_t> down_;
  bool is_cut_ = false;
  bool is_over_ = false;
  std::map<std::string, std::vector<Op>> history_;  // by key
  std::string story_;
};

TEST(OutageOperator, LosesNoWriteAndNeedsNoForcedRecovery) {
  const uint64_t first = FromEnvironment("OUTAGE_FROM", 1);
  const uint64_t seeds = FromEnvironment("OUTAGE_SEEDS", QuickOrFull(6, 20));
  for (uint64_t seed = first; seed < first + seeds; ++seed)
    EXPECT_EQ(OutageOperator(seed).Run(), "") << "seed " << seed;
}

}  // namespace
}  // namespace kindred
