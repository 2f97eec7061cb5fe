// Large records have headers (store/header.h): the migration, and who reads bodies.
#include <gtest/gtest.h>

#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "node/shared.h"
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

// Calm servers, whose records can be taken out of the caches.
class ColdCluster : public Operator {
 public:
  ColdCluster(uint64_t seed, size_t nodes, const Rules& rules = {})
      : Operator(seed, OptionsOf(nodes, rules)) {
    Wait(1);
  }

  // With `needs_worker`, no header is in memory either.
  void Cool(bool needs_worker = false) {
    Wait(0.5);
    for (size_t i = 0; i < world().size(); ++i) {
      TestNode& node = world().node(i);
      node.store().set_not_in_memory_chance(needs_worker ? 1 : 0);
      for (const Entry& entry : node.store().Scan(
               {.from = {}, .until = {}, .entries_max = SIZE_MAX, .omits_bodies = true})) {
        Stripe& stripe = node.shared().stripes().OfVnode(view(i).VnodeOfRecordKey(entry.key));
        std::lock_guard lock(stripe.mutex());
        stripe.Uncache(entry.key, node.store().durable());
      }
    }
  }
  uint64_t BodiesRead() {
    uint64_t read = 0;
    for (size_t i = 0; i < world().size(); ++i) read += world().node(i).store().bodies_read();
    return read;
  }
  // The reply is there when time has passed.
  void Begin(size_t node, std::vector<std::string> args, std::string* reply) {
    world().Command(node, std::move(args), {}, 1000,
                    [reply](const std::string& answer) { *reply = answer; });
  }
  size_t PrimaryOf(const std::string& key) {
    const Topology& topology = view(0).topology();
    size_t node = 0;
    while (view(node).PrimaryOf(topology.VnodeOf(topology.SlotOf(key))) != kSelf) ++node;
    return node;
  }

 private:
  static WorldOptions OptionsOf(size_t nodes, const Rules& rules) {
    WorldOptions options = Servers(nodes, rules);
    options.headers = true;
    return options;
  }
};

const std::string kOldValue(10'000, 'o');
const std::string kNewValue(10'000, 'n');

std::string BulkOf(const std::string& value) {
  return "$" + std::to_string(value.size()) + "\r\n" + value + "\r\n";
}

struct Overwrite {
  std::vector<std::string> command;
  std::string reply;
  std::string value;  // the reply to a GET of "a" afterwards
  Consistency consistency = {};
};

std::vector<Overwrite> Overwrites() {
  const std::string ok = "+OK\r\n", nil = "$-1\r\n";
  Consistency one;
  one.write = Level::Number(1);
  return {{{"set", "a", kNewValue}, ok, BulkOf(kNewValue)},
          {{"set", "a", kNewValue}, ok, BulkOf(kNewValue), one},
          {{"set", "a", "small"}, ok, BulkOf("small")},
          {{"set", "a", "", "xx", "keepttl"}, ok, BulkOf("")},
          {{"set", "a", kNewValue, "nx"}, nil, BulkOf(kOldValue)},
          {{"setex", "a", "100", kNewValue}, ok, BulkOf(kNewValue)},
          {{"psetex", "a", "100000", "small"}, ok, BulkOf("small")},
          {{"mset", "a", kNewValue, "b", kNewValue}, ok, BulkOf(kNewValue)},
          {{"mset", "a", kNewValue, "{a}c", "small"}, ok, BulkOf(kNewValue)},
          {{"del", "a"}, ":1\r\n", nil},
          {{"del", "a", "b", "none"}, ":2\r\n", nil},
          {{"unlink", "a", "{a}c"}, ":2\r\n", nil}};
}

TEST(Headers, OverwritingReadsNoBody) {
  for (uint64_t seed = 1; seed <= 4; ++seed) {
    ColdCluster cluster(seed, seed <= 2 ? 1 : 3);
    size_t node = 0;
    for (const auto& [command, reply, value, consistency] : Overwrites()) {
      SCOPED_TRACE(testing::Message() << "seed " << seed << ", overwrite " << node);
      for (const char* key : {"a", "b", "{a}c"}) cluster.Ask(0, {"set", key, kOldValue});
      cluster.Cool(/*needs_worker=*/seed % 2 == 0);
      const uint64_t before = cluster.BodiesRead();
      EXPECT_EQ(cluster.Ask(node++ % cluster.world().size(), command, consistency), reply);
      cluster.Cool();
      EXPECT_EQ(cluster.BodiesRead(), before);
      EXPECT_TRUE(cluster.Ask(0, {"get", "a"}) == value);
    }
  }
}

TEST(Headers, ANewPrimaryComparesOnlyHeadersBeforeItOverwrites) {
  ColdCluster cluster(1, 3);
  cluster.Ask(0, {"set", "a", kOldValue});
  cluster.Cool();
  const size_t old = cluster.PrimaryOf("a");
  const uint64_t before = cluster.BodiesRead();
  cluster.world().CrashNode(old);
  EXPECT_EQ(cluster.Ask((old + 1) % 3, {"set", "a", kNewValue}), "+OK\r\n");
  EXPECT_EQ(cluster.BodiesRead(), before);
}

TEST(Headers, EvictionAndExpiryWithEventsReadNoBody) {
  for (const size_t nodes : {1, 3}) {
    ColdCluster cluster(1, nodes);
    for (int i = 0; i < 20; ++i) {
      cluster.Ask(0, {"set", "stays" + std::to_string(i), kOldValue});
      cluster.Ask(0, {"set", "expires" + std::to_string(i), kOldValue, "ex", "3"});
    }
    for (size_t i = 0; i < nodes; ++i) {
      cluster.world().node(i).shared().channels().SetInterests(~kWantsChanges,
                                                               EventBit('E') | EventBit('x'));
    }
    size_t heard = 0;
    cluster.world().node(0).on_publish = [&heard](const Publish&) { ++heard; };
    cluster.world().node(0).node().announcer().Add(ChannelKind::kChannel, "__keyevent@0__:expired");
    cluster.Cool();
    const uint64_t before = cluster.BodiesRead();
    cluster.Wait(4);
    EXPECT_EQ(heard, 20u);
    EXPECT_EQ(BodiesOf(cluster.world().node(0)), 20u);
    for (size_t i = 0; i < nodes; ++i)
      cluster.world().node(i).shared().eviction().Set(
          {.bytes_max = 110'000, .by = EvictionSettings::By::kRandom});
    cluster.Wait(3);
    EXPECT_LE(BodiesOf(cluster.world().node(0)), 10u);
    EXPECT_GE(BodiesOf(cluster.world().node(0)), 5u);
    EXPECT_EQ(cluster.BodiesRead(), before);
  }
}

// Whether the primary could shut down cleanly while only the other replicas have its write.
bool EndsCleanlyInAnOverwrite(const Rules& rules) {
  ColdCluster cluster(1, 3, rules);
  cluster.Ask(0, {"set", "a", kOldValue});
  cluster.Cool();
  const size_t primary = cluster.PrimaryOf("a");
  for (const size_t other : cluster.AllBut({primary}))
    cluster.world().SetLinkFault(primary, other, {.drops_answers = true});
  std::string reply;
  cluster.Begin(primary, {"set", "a", kNewValue}, &reply);
  cluster.Wait(0.02);
  EXPECT_TRUE(cluster.world().node((primary + 1) % 3).StoredRecord("a").ends_with(kNewValue));
  EXPECT_TRUE(cluster.world().node(primary).StoredRecord("a").ends_with(kOldValue));
  return !LastBatch(cluster.world().node(primary).shared()).empty();
}

TEST(HeadersSabotage, AShutdownForgetsAWriteThatIsNotLogged) {
  EXPECT_FALSE(EndsCleanlyInAnOverwrite({}));
  EXPECT_TRUE(EndsCleanlyInAnOverwrite({.unlogged_is_unknown = false}));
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

TEST(HeadersSabotage, AnOutlineAnswersARead) {
  EXPECT_TRUE(IsCaughtWithin(40, &Rules::hide_outlines, RunWithHeaders));
}

TEST(HeadersSabotage, AWriteIsTakenBackToAnOutline) {
  EXPECT_TRUE(IsCaughtWithin(100, &Rules::log_when_decided, RunWithHeaders));
}

TEST(HeadersSabotage, APrimaryConfirmsAnOutline) {
  EXPECT_TRUE(IsCaughtWithin(100, &Rules::load_to_rewrite, RunWithHeaders));
}

// The value gets an expiry, or more bytes.
std::string KeepColdValue(uint64_t seed, const Rules& rules) {
  ColdCluster cluster(seed, 3, rules);
  cluster.Ask(0, {"set", "a", kOldValue});
  cluster.Cool();
  cluster.Ask(0, {seed % 2 == 0 ? "expire" : "append", "a", "100"});
  cluster.Wait(0.5);
  for (size_t node = 0; node < 3; ++node) {
    if (cluster.world().node(node).StoredRecord("a").find(kOldValue) == std::string::npos)
      return "a replica has lost the value";
  }
  return {};
}

TEST(HeadersSabotage, AReplicaStoresAnOutline) {
  for (const uint64_t seed : {1, 2}) {
    EXPECT_EQ(KeepColdValue(seed, {}), "");
    EXPECT_NE(KeepColdValue(seed, {.load_to_keep = false}), "");
  }
}

std::string ReadMissedValue(uint64_t seed, const Rules& rules) {
  ColdCluster cluster(seed, 3, rules);
  const size_t primary = cluster.PrimaryOf("a"), away = (primary + 1) % 3;
  cluster.SetCut({away}, cluster.AllBut({away}), true);
  cluster.Ask(primary, {"set", "a", kOldValue});
  cluster.Cool();
  cluster.SetCut({away}, cluster.AllBut({away}), false);
  std::string reply = "-";
  for (int tries = 0; tries < 100 && reply.starts_with('-'); ++tries) {  // until its links are up
    cluster.Wait(0.005);
    reply = cluster.Ask(away, {"get", "a"});
  }
  return reply == BulkOf(kOldValue) ? "" : "a GET answers " + reply;
}

TEST(HeadersSabotage, AReplicaSendsAnOutline) {
  EXPECT_TRUE(IsCaughtWithin(12, &Rules::load_to_tell, ReadMissedValue));
}

}  // namespace
}  // namespace kindred
