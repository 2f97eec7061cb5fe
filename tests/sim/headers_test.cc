// Large records have headers (store/header.h): the migration, and who reads bodies.
#include <gtest/gtest.h>

#include <map>
#include <string>

#include "tests/sim/run.h"
#include "tests/sim/sabotage.h"
#include "tests/sim/upgraded_cluster.h"

namespace kindred {
namespace {

// Of clients' keys.
size_t BodiesOf(TestNode& node) {
  return static_cast<size_t>(
      std::ranges::count_if(node.store().Scan({Column::kBodies, {}, {}, SIZE_MAX, SIZE_MAX}),
                            [](const auto& body) { return DbOf(body.key) < kDatabases; }));
}

TEST(Headers, CrashesAndWritesDuringTheMigrationLoseNothing) {
  constexpr uint64_t kValues = 60;
  size_t crashes_midway = 0;
  for (uint64_t seed = 1; seed <= 12; ++seed) {
    SCOPED_TRACE(seed);
    UpgradedCluster cluster(seed, {});
    World& world = cluster.world();
    std::map<std::string, std::string> values;
    const auto append = [&](size_t node, uint64_t number, const std::string& text) {
      const std::string key = "k" + std::to_string(number);
      EXPECT_EQ(cluster.Ask(node, {"append", key, text}),
                ":" + std::to_string(values[key].append(text).size()) + "\r\n");
    };
    for (uint64_t i = 0; i < kValues; ++i) append(0, i, std::string(9000 + i, 'v'));
    EXPECT_EQ(BodiesOf(world.node(0)), 0u);
    cluster.shared(2).cluster().Finalize();  // the others learn it
    MemoryStore& disk = world.node(2).store();
    for (int round = 0; round < 3; ++round) {
      // A crash keeps a random part of what is queued.
      for (int steps = 0; steps < 10'000 && disk.last_sequence() < disk.durable() + 5; ++steps)
        world.RunUntil(world.now_us() + 20);
      world.CrashNode(2);
      crashes_midway += BodiesOf(world.node(2)) % kValues != 0 ? 1 : 0;
      append(0, world.random().Below(kValues), "more");
      world.StartNode(2);
    }
    cluster.Wait(10);
    for (size_t node = 0; node < 3; ++node) {
      EXPECT_EQ(cluster.shared(node).stripes().slots_to_split(), 0u);
      EXPECT_EQ(BodiesOf(world.node(node)), kValues);
      for (const auto& [key, value] : values)
        EXPECT_TRUE(world.node(node).StoredRecord(key).ends_with(value)) << key;
    }
  }
  EXPECT_GT(crashes_midway, 10u);
}

TEST(Headers, TheMigrationWaitsWhileWritersAreThrottled) {
  UpgradedCluster cluster(1, {});
  TestNode& node = cluster.world().node(0);
  cluster.Ask(0, {"set", "k", std::string(9000, 'v')});
  node.store().set_throttled(true);
  cluster.shared(0).cluster().Finalize();
  cluster.Wait(5);
  EXPECT_EQ(BodiesOf(node), 0u);
  node.store().set_throttled(false);
  cluster.Wait(5);
  EXPECT_EQ(BodiesOf(node), 1u);
}

TEST(Headers, ScansFlushesAndExpiryReadNoBody) {
  WorldOptions options = Operator::Servers(3);
  options.headers = true;
  Operator op(1, options);
  World& world = op.world();
  op.Wait(1);
  const std::string value(100, 'v');
  for (int i = 0; i < 20; ++i) {
    op.Ask(0, {"set", "stays" + std::to_string(i), value});
    op.Ask(0, {"set", "expires" + std::to_string(i), value, "ex", "8"});
  }
  op.Wait(1);
  for (size_t node = 0; node < 3; ++node) world.CrashNode(node);
  const uint64_t read_before = world.node(0).store().bodies_read();
  for (size_t node = 0; node < 3; ++node) world.StartNode(node);
  op.Wait(2);
  EXPECT_EQ(op.Ask(0, {"keys", "*ys7"}), "*1\r\n$6\r\nstays7\r\n");
  EXPECT_EQ(BodiesOf(world.node(0)), 40u);
  op.Wait(8);
  EXPECT_EQ(BodiesOf(world.node(0)), 20u);
  EXPECT_EQ(op.Ask(0, {"flushall"}), "+OK\r\n");
  op.Wait(5);
  EXPECT_EQ(BodiesOf(world.node(0)), 0u);
  EXPECT_EQ(world.node(0).store().bodies_read(), read_before);
}

std::string RunWithHeaders(uint64_t seed, const Rules& rules) {
  WorldOptions options;
  options.headers = true;
  options.rules = rules;
  return RunSeed(seed, options).violation;
}

TEST(HeadersSabotage, AHeaderDisagreesWithItsBody) {
  EXPECT_TRUE(IsCaughtWithin(20, &Rules::renew_headers, RunWithHeaders));
}

TEST(HeadersSabotage, ABodyOutlivesItsHeader) {
  EXPECT_TRUE(IsCaughtWithin(20, &Rules::delete_bodies, RunWithHeaders));
}

}  // namespace
}  // namespace kindred
