// Directed scenarios for rules that hardly any seed of the simulator needs. Each is told with its
// rule and without it. The primary of `k` is A.
#include <gtest/gtest.h>

#include <string>

#include "tests/golden/command_cluster.h"

namespace kindred {
namespace {

class RareStory : public CommandCluster {
 public:
  static constexpr size_t kNodeA = 0, kNodeB = 1, kNodeC = 2;

  using CommandCluster::CommandCluster;

  void Pass(uint64_t ms) {
    for (uint64_t passed = 0; passed < ms; passed += 10) nodes.Tick(10);
  }
  void LoseGuardedWrites() {
    nodes.LoseIf([](const SmallCluster::Flying& flying) {
      return flying.message.Is<WriteFrame>() || flying.message.Is<Guarded>();
    });
  }
};

// Only A's log has the PERSIST. B finds the key expired, but its deletion reaches nobody.
TEST(RareRule, NoExpiryIsToldThatAnUndecidedWriteCanUndo) {
  const auto tell = [](const Rules& rules) {
    RareStory story({.rules = rules});
    bool is_told = false;
    TestNode& listener = story.nodes.node(story.kNodeB);
    listener.shared().channels().SetInterests(~kWantsChanges, EventBit('E') | EventBit('x'));
    listener.on_publish = [&is_told](const Publish&) { is_told = true; };
    story.nodes.Subscribe(story.kNodeB, "__keyevent@0__:expired", [](const std::string&) {});
    story.Run(story.kNodeA, {"set", "k", "v", "px", "500"});
    story.LoseGuardedWrites();
    story.Start(story.kNodeA, {"persist", "k"});
    story.nodes.RunUntilQuiet();
    story.nodes.Crash(story.kNodeA);
    story.Pass(3000);
    story.nodes.Restart(story.kNodeA);
    story.Pass(3000);
    story.nodes.LoseIf(nullptr);
    return (is_told ? "expired, " : "") + story.Run(story.kNodeA, {"exists", "k"});
  };
  EXPECT_EQ(tell({}), ":1\r\n");
  EXPECT_EQ(tell({.expire_decided = false}), "expired, :1\r\n");
}

}  // namespace
}  // namespace kindred
