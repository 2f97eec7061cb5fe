// Repair can bring a replica the pages of a collection before its root. They look like garbage
// there (maintenance/reaper.h).
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "base/upgrade.h"
#include "replica/stored_entries.h"
#include "request/locate.h"
#include "tests/sim/operator.h"
#include "tests/sim/sabotage.h"
#include "tests/sim/upgraded_cluster.h"
#include "tests/sim/world.h"
#include "value/pages.h"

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

// Whether the node has a live page, or with `only_owner_pages` one of those.
bool HasPages(Operator& op, size_t node, bool only_owner_pages = false) {
  MemoryStore& store = op.world().node(node).store();
  store.Sync();
  const auto is_one = [&](const Entry& entry) {
    const Record record = RecordOfEntry(entry);
    return Newest(record) != nullptr && Newest(record)->kind == Kind::kPage &&
           (!only_owner_pages || IsOwnerPage(SplitRecordKey(entry.key)->key));
  };
  return std::ranges::any_of(store.Scan({Column::kRecords, {}, {}, SIZE_MAX, SIZE_MAX}), is_one);
}

// The reaper asks for the owner of a list that gets another name all the time.
std::string WrongRenamedList(uint64_t seed, const Rules& rules) {
  WorldOptions options;
  options.rules = rules;
  options.calm = options.collections = true;
  Operator op(seed, options);
  std::vector<std::string> push = {"rpush", "{a}0"};
  push.resize(42, std::string(60, 'x'));
  op.Ask(0, push);
  const std::string elements = op.Ask(0, {"lrange", "{a}0", "0", "-1"});
  std::string name = "{a}0";
  for (int renames = 1; renames < 200; ++renames) {
    const std::string next = "{a}" + std::to_string(renames % 2);
    if (op.Ask(0, {"rename", name, next}) == "+OK\r\n") name = next;
  }
  op.Wait(3);
  if (const std::string list = op.Ask(0, {"lrange", name, "0", "-1"}); list != elements)
    return "the list is " + list;
  op.Ask(0, {"del", name});
  const auto is_reaped = [&] { return !HasPages(op, 0) && !HasPages(op, 1) && !HasPages(op, 2); };
  return op.WaitUntil(is_reaped, 20) ? "" : "its pages stay";
}

TEST(ReapingSabotage, ARenamedTreeIsFoundByItsOwnerPage) {
  EXPECT_TRUE(IsCaughtWithin(5, &Rules::follow_renames, WrongRenamedList));
}

TEST(ReapingSabotage, AnOwnerThatWasRenamedMeanwhileDoesNotCount) {
  EXPECT_TRUE(IsCaughtWithin(40, &Rules::reread_owners, WrongRenamedList));
}

TEST(Renaming, HandsPagesOverOnlyOnceTheUpgradeIsFinalized) {
  UpgradedCluster cluster(1, {}, kFormatOfPreviousRelease);
  std::vector<std::string> push = {"rpush", "{a}0"};
  push.resize(502, std::string(60, 'x'));
  EXPECT_EQ(cluster.Ask(0, push), ":500\r\n");
  EXPECT_EQ(cluster.Ask(0, {"rename", "{a}0", "{a}1"}), "+OK\r\n");
  cluster.Wait(2);
  EXPECT_TRUE(HasPages(cluster, 0));
  EXPECT_FALSE(HasPages(cluster, 0, /*only_owner_pages=*/true));
  EXPECT_EQ(cluster.Finalize(0), "");
  cluster.Wait(2);
  EXPECT_EQ(cluster.Ask(0, {"rename", "{a}1", "{a}2"}), "+OK\r\n");
  cluster.Wait(2);
  EXPECT_TRUE(HasPages(cluster, 0, /*only_owner_pages=*/true));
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
