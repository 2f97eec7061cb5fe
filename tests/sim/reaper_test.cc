// Repair can bring a replica the pages of a collection before its root. They look like garbage
// there (maintenance/reaper.h).
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "request/locate.h"
#include "tests/sim/operator.h"
#include "tests/sim/sabotage.h"
#include "tests/sim/world.h"

namespace kindred {
namespace {

bool SurvivesAPrimaryWithoutItsRoot(const Rules& rules) {
  WorldOptions options;
  options.rules = rules;
  options.calm = options.collections = true;
  options.nodes = 5;
  World world(1, options);
  const auto ask_later = [&](std::vector<std::string> args) {
    world.RunUntil(world.now_us() + 2'000'000);
    std::string reply;
    world.Command(0, std::move(args), {}, 1000,
                  [&reply](const std::string& text) { reply = text; });
    while (reply.empty()) world.RunUntil(world.now_us() + 10'000);
    return reply;
  };
  std::vector<std::string> push = {"rpush", "list"};
  push.resize(42, std::string(60, 'x'));
  EXPECT_EQ(ask_later(push), ":40\r\n");
  const std::string elements = ask_later({"lrange", "list", "0", "-1"});
  EXPECT_TRUE(elements.starts_with("*40\r\n")) << elements;

  std::string root;
  const uint32_t vnode = LocateKey(world.node(0).node().view().topology(), "list", 0, &root);
  size_t primary = 0;
  while (world.node(primary).node().view().PrimaryOf(vnode) != kSelf) ++primary;
  world.CrashNode(primary);
  Batch batch;
  batch.Delete(Column::kRecords, root);
  world.node(primary).store().Commit(std::move(batch));
  world.node(primary).store().Sync();
  world.StartNode(primary);
  return ask_later({"lrange", "list", "0", "-1"}) == elements;
}

TEST(Reaping, SparesATreeThatAMajorityNames) { EXPECT_TRUE(SurvivesAPrimaryWithoutItsRoot({})); }

TEST(Reaping, ByTheOwnCopyAloneDestroysIt) {
  EXPECT_FALSE(SurvivesAPrimaryWithoutItsRoot({.confirm_owners = false}));
}

// The reaper makes its passes while pages are staged, and no root names them yet.
std::string WrongStagedCopy(uint64_t seed, const Rules& rules) {
  WorldOptions options;
  options.rules = rules;
  options.calm = options.collections = true;
  Operator op(seed, options);
  std::vector<std::string> push = {"rpush", "list"};
  push.resize(42, std::string(60, 'x'));
  op.Ask(0, push);
  const std::string elements = op.Ask(0, {"lrange", "list", "0", "-1"});
  for (int copies = 0; copies < 100; ++copies) {
    if (op.Ask(0, {"copy", "list", "copy", "replace"}) != ":1\r\n") continue;
    const std::string copied = op.Ask(0, {"lrange", "copy", "0", "-1"});
    if (copied != elements) return "the copy is " + copied;
  }
  return {};
}

TEST(ReapingSabotage, AStagedTreeStaysWhileItHasItsAnchor) {
  EXPECT_TRUE(IsCaughtWithin(40, &Rules::heed_anchors, WrongStagedCopy));
}

// A flush reaches the nodes only after a later write, which has kept most pages of the list.
std::string ListAfterALateFlush(const Rules& rules) {
  Operator op(1, Operator::Servers(3, rules));
  std::vector<std::string> push = {"rpush", "list"};
  push.resize(502, std::string(60, 'x'));
  EXPECT_EQ(op.Ask(0, push), ":500\r\n");
  op.Wait(1);
  const uint64_t time = op.world().node(0).shared().clock().last();
  op.Wait(1);
  EXPECT_EQ(op.Ask(0, {"rpush", "list", "later"}), ":501\r\n");
  for (size_t node = 0; node < 3; ++node)
    op.world().node(node).shared().flushes().Flush(/*dbs=*/1, time, MsOfTime(time));
  return op.Ask(0, {"llen", "list"});
}

TEST(Reaping, AFlushOfSomePagesEndsTheWholeCollection) {
  EXPECT_EQ(ListAfterALateFlush({}), ":0\r\n");
  EXPECT_EQ(ListAfterALateFlush({.flush_trees = false}), ":501\r\n");
}

}  // namespace
}  // namespace kindred
