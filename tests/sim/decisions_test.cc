// Transactions' decisions while members are down (state/decisions.h).
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "store/keys.h"
#include "tests/sim/operator.h"

namespace kindred {

namespace {

// Five nodes, of which the last is down.
class DecisionStory {
 public:
  static constexpr size_t kDown = 4;

  explicit DecisionStory(const Rules& rules) : op(1, Operator::Servers(5, rules)) {
    op.world().CrashNode(kDown);
    op.Wait(1.5);
  }

  // An MSET of keys of which that node is a replica, or is none. Returns the name of its decision.
  std::string Commit(bool is_replica) {
    const Peer down = op.world().node(0).shared().cluster().PeerOf(op.IdOf(kDown));
    const ClusterView& view = op.view(0);
    std::vector<std::string> mset = {"mset"};
    for (int i = 0; mset.size() < 10; ++i) {
      const std::string key = std::to_string(i);
      if (view.ReplicasOf(view.topology().VnodeOf(view.topology().SlotOf(key))).Has(down) ==
          is_replica)
        mset.insert(mset.end(), {key, "v"});
    }
    std::string name;
    op.world().on_message = [&name](const Message& message) {
      if (const auto* verdict = message.GetIf<Verdict>())
        name = verdict->decision.substr(kRecordKeyPrefixBytes);
    };
    EXPECT_EQ(op.Ask(0, mset), "+OK\r\n");
    op.world().on_message = nullptr;
    EXPECT_TRUE(Stands(name));
    return name;
  }

  bool IsCollected(const std::string& name) {
    return op.WaitUntil([&] { return !Stands(name); }, 10);
  }

  Operator op;

 private:
  bool Stands(const std::string& name) {
    return std::ranges::any_of(op.AllBut({kDown}), [&](size_t node) {
      return op.world().node(node).StoredRecord(name, kOwnDatabase).find("done") !=
             std::string::npos;
    });
  }
};

TEST(Decisions, WaitOnlyForTheReplicasOfTheirShares) {
  for (const bool has_rule : {true, false}) {
    DecisionStory story({.await_share_replicas = has_rule});
    const std::string needed = story.Commit(/*is_replica=*/true);
    const std::string unneeded = story.Commit(/*is_replica=*/false);
    story.op.Wait(2e-3 * static_cast<double>(Settings().decide_ms));
    EXPECT_TRUE(story.IsCollected(unneeded));
    EXPECT_NE(story.IsCollected(needed), has_rule);
    story.op.world().StartNode(DecisionStory::kDown);
    EXPECT_TRUE(story.IsCollected(needed));
  }
}

// The coordinator and another replica of the decision die when all shares are prepared.
TEST(Decisions, WithoutTheirMajorityCommandsOnTheKeysFailWithinOneTimeout) {
  Operator op(1, Operator::Servers(5));
  World& world = op.world();
  std::vector<std::string> mset = {"mset"};
  for (int key = 0; key < 20; ++key) mset.insert(mset.end(), {std::to_string(key), "1"});
  std::string decision;
  world.on_message = [&decision](const Message& message) {
    const auto* write = message.GetIf<Guarded>();
    if (write != nullptr && DbOf(write->items[0].key) == kOwnDatabase)
      decision = write->items[0].key;
  };
  world.Command(0, mset, {}, 1000, [](const std::string&) {});
  for (int i = 0; i < 1'000'000 && decision.empty(); ++i) world.RunUntil(world.now_us() + 1);
  world.on_message = nullptr;
  ASSERT_FALSE(decision.empty());
  const auto has = [&](size_t node, uint32_t vnode) { return op.view(node).IsReplica(vnode); };
  size_t other = 1;
  while (!has(other, op.view(0).VnodeOfRecordKey(decision))) ++other;
  std::vector<std::string> with_majority;
  for (size_t i = 1; i < mset.size(); i += 2) {
    const Topology& topology = op.view(0).topology();
    const uint32_t vnode = topology.VnodeOf(topology.SlotOf(mset[i]));
    if (!has(0, vnode) || !has(other, vnode)) with_majority.push_back(mset[i]);
  }
  ASSERT_GT(with_majority.size(), 5u);
  world.CrashNode(0);
  world.CrashNode(other);
  op.Wait(1);

  const size_t survivor = op.AllBut({0, other}).front();
  for (const std::string& key : with_majority) {
    const std::vector<std::string> commands[] = {{"get", key},
                                                 {"incr", key},
                                                 {"del", key, with_majority[0]},
                                                 {"mset", key, "2", with_majority[0], "2"}};
    for (const auto& command : commands) {
      const uint64_t begun_us = world.now_us();
      EXPECT_EQ(op.Ask(survivor, command),
                "-NOQUORUM a key is locked by a transaction in doubt; nothing was done\r\n")
          << command[0];
      EXPECT_LT(world.now_us() - begun_us, Operator::kSecondUs) << command[0];
    }
  }
  world.StartNode(other);
  op.Wait(1);
  for (const std::string& key : with_majority) EXPECT_EQ(op.Ask(survivor, {"incr", key}), ":1\r\n");
}

}  // namespace

}  // namespace kindred
