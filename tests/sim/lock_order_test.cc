// Transactions that queue for locks do not deadlock with scripts that discover keys
// (docs/internals/transactions.md, "Contention").
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <string>
#include <vector>

#include "request/locate.h"
#include "tests/sim/moment_story.h"
#include "tests/sim/sabotage.h"

namespace kindred {
namespace {

// MOVE is a script that discovers its key in the other database. The transactions meet at one
// primary, in two vnodes. A deadlock would last until a share is in doubt, or a lock is over.
std::string MovesBesideLocks(uint64_t seed, const Rules& rules) {
  MomentStory story(seed, Operator::Servers(5, rules));
  const std::string moved = story.KeyWithPrimary(0);
  std::string other = "o";
  const auto vnode_of = [&](const std::string& key) {
    std::string record_key;
    return LocateKey(story.op.view(0).topology(), key, 0, &record_key);
  };
  while (story.world.node(0).node().RouteOf(other) != kSelf || vnode_of(other) == vnode_of(moved))
    other += "o";
  const std::vector<MomentStory::Multi> kinds = {{{0, {"move", moved, "1"}}},
                                                 {{0, {"incr", moved}}, {0, {"incr", other}}},
                                                 {{1, {"incr", moved}}, {0, {"incr", other}}}};
  const uint64_t end_us = story.world.now_us() + 300'000;
  const std::function<void(size_t)> send = [&](size_t node) {
    story.world.After(1 + story.Below(2000), [&, node] {
      if (story.world.now_us() < end_us)
        story.Send(node, kinds[story.Below(kinds.size())], [&, node] { send(node); });
    });
  };
  for (size_t node = 0; node < story.world.size(); ++node) send(node);
  if (std::string wrong = story.RunFor(0.31); !wrong.empty()) return wrong;
  const auto is_slow = [](const StoreCall& call) {
    return call.end - call.start >= 1000 * Settings().doubt_ms;
  };
  if (std::ranges::any_of(story.calls, is_slow)) return "a command has waited for a timeout";
  return story.calls.size() < 20 ? "too few commands have run" : "";
}

TEST(LockOrder, AScriptThatDiscoversAKeyCausesNoDeadlock) { ExpectOneMoment(MovesBesideLocks); }

TEST(LockOrderSabotage, OfYielding) {
  EXPECT_TRUE(IsCaughtWithin(10, &Rules::yield_to_older, MovesBesideLocks));
}

}  // namespace
}  // namespace kindred
