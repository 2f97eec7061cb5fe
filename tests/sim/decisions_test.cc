// The garbage collection of transactions' decisions while a member is down (state/decisions.h).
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

}  // namespace

}  // namespace kindred
