// Atomic reads of keys that others write all the time, and scans under read leases.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "message/forward_messages.h"
#include "message/keyspace_messages.h"
#include "request/part.h"
#include "resp/reply_parser.h"
#include "tests/sim/rest.h"
#include "tests/sim/sabotage.h"
#include "tests/sim/seeds.h"
#include "tests/sim/serializability.h"
#include "tests/sim/world.h"

namespace kindred {
namespace {

WorldOptions HealthyServersOf(size_t nodes, const Rules& rules) {
  WorldOptions options;
  options.calm = options.as_server = true;
  options.nodes = nodes;
  options.rules = rules;
  return options;
}

ReplyNode NodeOfReply(const std::string& bytes) {
  ReplyNode reply;
  return ParseReply(bytes, &reply).ok() ? reply : ReplyNode();
}

// Each client sends its next command when it has the reply to the last.
class BusyKeys : public World {
 public:
  enum class Client : uint8_t { kAppend, kAppendToTwo, kGet, kMget, kScript };
  struct Tally {
    size_t done = 0;
    uint64_t longest_us = 0;
  };
  // What takes so long has waited for a pause to run out.
  static constexpr uint64_t kStalledUs = 45'000;
  static constexpr uint64_t kStuckUs = 200'000;

  BusyKeys(uint64_t seed, const WorldOptions& options, size_t keys)
      : World(seed, options), keys_(keys) {
    if (options.as_server) RunFor(1500);
    on_message = [this](const Message& message) {
      const auto* const forward = message.GetIf<Forward>();
      if (forward == nullptr || forward->commands.empty()) return;
      if (const auto part = Part::Decode(forward->commands.front().args)) ++parts[part->step];
    };
  }

  void RunFor(uint64_t ms) { RunUntil(now_us() + 1000 * ms); }
  void Add(Client client, size_t index, uint64_t rest_us = 200) {
    if (rest_us > 0)
      After(1 + random().Below(rest_us), [=, this] { Send(client, index, rest_us); });
  }
  void AddEverywhere(Client client, uint64_t rest_us = 200) {
    for (size_t index = 0; index < size(); ++index) Add(client, index, rest_us);
  }
  // Most likely of every key. These clients send nothing further.
  void SendGets(size_t index) {
    for (size_t i = 0; i < 3 * keys_; ++i) Send(Client::kGet, index, 0);
  }
  // A server has no lease for a while after a slow sync, or when a renewal is late.
  void EndLeases() {
    for (size_t index = 0; index < size(); ++index) {
      if (can_serve(index)) node(index).shared().leases().Suspend(UINT64_MAX);
    }
  }
  // Grants and leases are then in place, and the keys are known to be contended.
  void WarmUp() {
    RunFor(300);
    tallies.clear();
    parts.clear();
  }

  std::string Finish() {
    has_ended_ = true;
    const std::string left = AwaitRest(*this);
    const Finding finding = CheckSerializability(history_, 1000);
    return finding.verdict == Judgement::kLinearizable ? left : "no order: " + finding.details;
  }

  std::map<Client, Tally> tallies;
  std::map<Part::Step, size_t> parts;

 private:
  std::vector<KeyAccess> DrawAccesses(Client client) {
    const bool writes = client <= Client::kAppendToTwo;
    const size_t count = client >= Client::kMget ? keys_ : client == Client::kAppendToTwo ? 2 : 1;
    std::vector<KeyAccess> accesses;
    for (size_t key = random().Below(keys_); accesses.size() < count; key = (key + 1) % keys_) {
      accesses.push_back({writes ? KeyAccess::Kind::kAppend : KeyAccess::Kind::kGet,
                          "k" + std::to_string(key),
                          writes ? std::to_string(++tokens_) + "," : ""});
    }
    return accesses;
  }

  void Send(Client client, size_t index, uint64_t rest_us) {
    if (has_ended_) return;
    if (!can_serve_clients(index)) return Add(client, index, rest_us);
    const std::vector<KeyAccess> accesses = DrawAccesses(client);
    const auto done = [=, this, place = history_.size(), sent_us = now_us()](const auto& reply) {
      Observe(history_[place], NodeOfReply(reply));
      Tally& tally = tallies[client];
      tally = {tally.done + 1, std::max(tally.longest_us, now_us() - sent_us)};
      Add(client, index, rest_us);
    };
    history_.push_back({accesses, ++moment_, moment_, OpOutcome::kUnknown});
    std::vector<std::vector<std::string>> commands;
    if (client == Client::kGet) commands = {{"get"}};
    if (client == Client::kMget) commands = {{"mget"}};
    if (client == Client::kScript)
      commands = {{"eval_ro", "return redis.call('mget', unpack(KEYS))", std::to_string(keys_)}};
    for (const KeyAccess& each : accesses) {
      each.value.empty() ? commands.front().push_back(each.key)
                         : commands.push_back({"append", each.key, each.value});
    }
    commands.size() == 1 ? Command(index, commands.front(), {}, 300, done)
                         : CompoundCommand(index, commands, {}, 300, done);
  }

  void Observe(ObservedTransaction& transaction, const ReplyNode& reply) {
    if (reply.type == ReplyNode::Type::kError) return;
    transaction.end = ++moment_;
    transaction.outcome = OpOutcome::kDone;
    for (size_t i = 0; i < transaction.accesses.size(); ++i) {
      KeyAccess& access = transaction.accesses[i];
      if (access.kind == KeyAccess::Kind::kGet)
        access.value = reply.items.empty() ? reply.text : reply.items.at(i).text;
    }
  }

  const size_t keys_;
  std::vector<ObservedTransaction> history_;
  uint64_t tokens_ = 0;
  uint64_t moment_ = 0;
  bool has_ended_ = false;
};

std::string ReadInTwoRounds(BusyKeys& world, uint64_t seed, uint64_t cold_ms = 0) {
  using enum BusyKeys::Client;
  const BusyKeys::Client reader = seed % 3 == 0 ? kScript : kMget;
  for (const auto client : {kAppend, kAppend, reader}) world.AddEverywhere(client);
  world.RunFor(cold_ms);
  world.WarmUp();
  world.RunFor(100);
  const BusyKeys::Tally reads = world.tallies[reader], writes = world.tallies[kAppend];
  if (world.parts[Part::Step::kLock] > 0) return "keys are locked";
  if (reads.done == 0 || reads.longest_us > BusyKeys::kStalledUs) return "a read stalls";
  if (writes.done == 0 || writes.longest_us > BusyKeys::kStalledUs) return "a write stalls";
  const size_t rounds =
      (world.parts[Part::Step::kPause] + world.parts[Part::Step::kRead]) / (world.size() - 1);
  if (rounds > 2 * (reads.done + world.size()))
    return std::to_string(rounds) + " rounds for " + std::to_string(reads.done) + " reads";
  return world.Finish();
}

std::string ReadBusyKeysInTwoRounds(uint64_t seed, const Rules& rules) {
  BusyKeys world(seed, HealthyServersOf(seed % 2 == 0 ? 3 : 5, rules), 20);
  return ReadInTwoRounds(world, seed);
}

// With two loops, a resumed write could overtake the quorum read on another lane.
std::string ReadBusyKeysWithoutLeases(uint64_t seed, const Rules& rules) {
  WorldOptions options = HealthyServersOf(5, rules);
  options.loops = seed % 2 == 0;
  BusyKeys world(seed, options, 50);
  world.EndLeases();
  return ReadInTwoRounds(world, seed, /*cold_ms=*/300);  // the first readers take locks
}

// In these two no pause runs out, so a write that is stuck stands out from one that is slow.
std::string ReadKeysOfTransactions(uint64_t seed, Rules rules) {
  using enum BusyKeys::Client;
  rules.pauses_end = false;
  BusyKeys world(seed, HealthyServersOf(3, rules), 6);
  for (const auto client : {kAppend, kMget}) world.AddEverywhere(client, 2000);
  world.WarmUp();
  world.Add(kAppendToTwo, 0, 20'000);
  world.RunFor(500);
  const std::string wrong = world.Finish();
  return world.tallies[kAppend].longest_us > BusyKeys::kStuckUs ? "a write is stuck" : wrong;
}

std::string WriteAmongSlowReaders(uint64_t seed, Rules rules) {
  using enum BusyKeys::Client;
  rules.pauses_end = false;
  BusyKeys world(seed, HealthyServersOf(5, rules), 12);
  for (size_t from = 0; from < world.size(); ++from)
    world.SetLinkFault(from, (from + 1) % world.size(), {.delay_us = 2000 + 700 * from});
  for (const auto client : {kAppend, kAppend, kMget}) world.AddEverywhere(client);
  world.WarmUp();
  world.RunFor(400);
  const std::string wrong = world.Finish();
  return world.tallies[kAppend].longest_us > BusyKeys::kStuckUs ? "a write is stuck" : wrong;
}

// Pauses run out while the reader waits for node 2, which also hears late of node 1's writes.
std::string ReadBusyKeysSlowly(uint64_t seed, const Rules& rules) {
  using enum BusyKeys::Client;
  BusyKeys world(seed, HealthyServersOf(3, rules), 6);
  for (size_t i = 0; i < 4; ++i) world.Add(kAppend, 1, 10'000);
  world.Add(kMget, 0);
  world.WarmUp();
  world.SetLinkFault(0, 2, {.delay_us = 70'000});
  world.SetLinkFault(1, 2, {.delay_us = 10'000});
  for (size_t i = 0; i < 5; ++i) world.AddEverywhere(kGet, 10'000);
  for (size_t ms = 0; ms < 500; ++ms) {
    // The reader has just got its records, and has marked its own copies as decided.
    const bool validates = std::exchange(world.parts[Part::Step::kRead], 0) > 0;
    if (validates) world.SendGets(0);
    world.RunFor(1);
    if (validates) world.SendGets(2);
  }
  return world.Finish();
}

std::string LoseAReaderOfBusyKeys(uint64_t seed, const Rules& rules) {
  using enum BusyKeys::Client;
  BusyKeys world(seed, HealthyServersOf(3, rules), 6);
  for (size_t i = 0; i < 4; ++i) world.Add(kAppend, 1);
  world.Add(kMget, 0);
  world.WarmUp();
  for (size_t i = 0; i < 10'000 && world.parts[Part::Step::kPause] == 0; ++i)
    world.RunUntil(world.now_us() + 10);
  world.PauseNode(0, 2000);
  world.RunFor(1);
  world.CrashNode(0);
  world.WarmUp();
  world.RunFor(200);
  return world.tallies[kAppend].done < 20 ? "the writes stay paused" : "";
}

// Node 0 has scanned 300 keys.
class ScannedKeys : public World {
 public:
  using Names = std::multiset<std::string>;

  ScannedKeys(uint64_t seed, size_t nodes, const Rules& rules)
      : World(seed, HealthyServersOf(nodes, rules)) {
    RunUntil(1'500'000);
    std::vector<std::string> mset = {"mset"};
    for (size_t i = 0; i < 300; ++i)
      mset.insert(mset.end(), {*names.insert("k" + std::to_string(i)), "v"});
    Run(1, mset);
    for (size_t pass = 0; pass < 4; ++pass) {
      RunUntil(now_us() + 100'000);
      Run(0, {"scan", "1"});  // has the first vnodes validated
      Scan();
    }
  }

  ReplyNode Run(size_t index, std::vector<std::string> command) {
    const auto reply = std::make_shared<std::string>();
    Command(index, std::move(command), {}, 1000, [reply](const std::string& its) { *reply = its; });
    for (size_t i = 0; i < 50'000 && reply->empty(); ++i) RunUntil(now_us() + 200);
    return NodeOfReply(*reply);
  }

  // Each call goes to one of the first so many nodes. Nothing: one has failed.
  std::optional<Names> Scan(size_t nodes = 1) {
    Names found;
    std::string cursor = "0";
    do {
      const ReplyNode page = Run(random().Below(nodes), {"scan", cursor});
      if (page.items.size() != 2) return {};
      cursor = page.items[0].text;
      for (const ReplyNode& key : page.items[1].items) found.insert(key.text);
    } while (cursor != "0");
    return found;
  }

  void RenameSome() {
    for (size_t i = 0; i < 10; ++i) {
      const std::string name = *names.begin();
      if (Run(1, {"rename", name, "n" + name}).text != "OK") continue;
      names.erase(name);
      names.insert("n" + name);
    }
  }

  void SetFaultOfFirst(LinkFault fault) {
    for (size_t other = 1; other < size(); ++other) {
      SetLinkFault(0, other, fault);
      SetLinkFault(other, 0, fault);
    }
  }

  Names names;
};

// Node 0 suspects nobody yet.
std::string ScanWhileCutOff(uint64_t seed, const Rules& rules) {
  ScannedKeys world(seed, 3, rules);
  world.SetFaultOfFirst({.drops = true});
  const ClusterView& view = world.node(1).node().view();
  const auto is_of_node_1 = [&view](const std::string& name) {
    return view.PrimaryOf(view.topology().VnodeOf(view.topology().SlotOf(name))) == kSelf;
  };
  const std::string name = *std::ranges::find_if(world.names, is_of_node_1);
  if (world.Run(1, {"del", name}).integer != 1) return "DEL has failed";
  return world.Run(0, {"keys", name}).items.empty() ? "" : "a deleted key is listed";
}

std::string ScanAfterAnOutage(uint64_t seed, const Rules& rules) {
  ScannedKeys world(seed, 3, rules);
  world.CrashNode(0);
  world.RunUntil(world.now_us() + 500'000);
  world.RenameSome();
  world.StartNode(0);
  size_t passes = 0;
  for (size_t i = 0; i < 1000 && passes < 10; ++i) {
    world.RunUntil(world.now_us() + 1000);
    const auto found = world.can_serve_clients(0) ? world.Scan() : std::nullopt;
    if (found.value_or(world.names) != world.names) return "other keys are listed";
    passes += found.has_value() ? 1 : 0;
  }
  return passes > 0 ? "" : "no scan succeeds";
}

// DBSIZE takes a moment, in which a listed key may go.
std::string ScanInAScriptBesideDeletions(uint64_t seed, const Rules& rules) {
  const std::string count_missing =
      "local keys, missing = redis.call('scan', 0, 'count', 1000)[2], 0 "
      "if redis.call('dbsize') == 0 then return 0 end "
      "for _, key in ipairs(keys) do missing = missing + 1 - redis.call('exists', key) end "
      "return missing";
  ScannedKeys world(seed, 3, rules);
  world.SetLinkFault(0, 2, {.delay_us = 15'000});
  for (size_t i = 0; i < 10; ++i) {
    world.After(world.random().Below(5000), [&world, i] {
      world.Command(1, {"del", "k" + std::to_string(i)}, {}, 1000, [](const std::string&) {});
    });
    const ReplyNode missing = world.Run(0, {"eval", count_missing, "0"});
    if (missing.type != ReplyNode::Type::kInteger) return "it fails: " + missing.text;
    if (missing.integer != 0) return "a listed key does not exist";
  }
  return "";
}

TEST(WideReads, BusyKeysTakeTwoRoundsAndNobodyStalls) {
  for (uint64_t seed = 1; seed <= QuickOrFull(1, 3); ++seed) {
    EXPECT_EQ(ReadBusyKeysInTwoRounds(seed, {}), "") << seed;
    EXPECT_EQ(ReadKeysOfTransactions(seed, {}), "") << seed;
    EXPECT_EQ(LoseAReaderOfBusyKeys(seed, {}), "") << seed;
  }
}

TEST(WideReads, BusyKeysTakeTwoRoundsWithoutLeases) {
  for (uint64_t seed = 1; seed <= 4; ++seed)
    EXPECT_EQ(ReadBusyKeysWithoutLeases(seed, {}), "") << seed;
}

TEST(WideReads, BusyKeysAreStrictlySerializableUnderFaults) {
  using enum BusyKeys::Client;
  size_t pauses = 0;
  for (uint64_t seed = 1; seed <= FromEnvironment("READ_SEEDS", 12); ++seed) {
    WorldOptions options;
    options.leases = true;
    options.loops = seed % 3 == 0;
    options.moves = seed % 5 == 0;
    if (!options.moves) options.nodes = seed % 2 == 0 ? 3 : 5;
    BusyKeys world(seed, options, 6);
    // Clients are lost with their nodes, so more join.
    for (size_t i = 0; i < 3; ++i) {
      for (const auto client : {kAppend, kMget, kGet}) world.AddEverywhere(client, 20'000);
      world.Add(kAppendToTwo, i, 200'000);
      if (i > 0 && seed % 7 < 2) world.EndLeases();
      world.RunFor(400);
    }
    world.Heal();
    EXPECT_EQ(world.Finish(), "") << seed;
    pauses += world.parts[Part::Step::kPause];
  }
  EXPECT_GT(pauses, 100U);
}

TEST(WideReads, AScanUnderLeasesAsksNobodyAndSeesAllWrites) {
  ScannedKeys world(1, 3, {});
  world.RenameSome();
  size_t asks = 0;
  world.on_message = [&asks](const Message& each) { asks += each.GetIf<ScanAsk>() ? 1 : 0; };
  EXPECT_EQ(world.Scan(), world.names);
  asks = 0;  // the leases had run out
  EXPECT_EQ(world.Scan(), world.names);
  EXPECT_EQ(asks, 0U);
}

TEST(WideReads, ShortScansThatAreFrequentComeUnderLeases) {
  ScannedKeys world(1, 3, {});
  for (size_t i = 0; i < 300; ++i) world.Run(1, {"randomkey"});
  size_t asks = 0;
  world.on_message = [&asks](const Message& each) { asks += each.GetIf<ScanAsk>() ? 1 : 0; };
  for (size_t i = 0; i < 100; ++i)
    EXPECT_TRUE(world.names.contains(world.Run(1, {"randomkey"}).text));
  EXPECT_LT(asks, 10U);
}

TEST(WideReads, ACursorGoesOnAtAnyNode) {
  for (const size_t nodes : {3, 5}) {
    ScannedKeys world(nodes, nodes, {});
    for (size_t pass = 0; pass < 5; ++pass) {
      world.RenameSome();
      EXPECT_EQ(world.Scan(nodes), world.names);
    }
  }
}

TEST(WideReadsSabotage, ReadersLock) {
  EXPECT_TRUE(IsCaughtWithin(10, &Rules::pause_writes, ReadBusyKeysInTwoRounds));
}
TEST(WideReadsSabotage, ReadersWaitForLaterOnes) {
  EXPECT_TRUE(IsCaughtWithin(10, &Rules::readers_in_order, ReadBusyKeysInTwoRounds));
}
TEST(WideReadsSabotage, WritesWaitForLaterReaders) {
  EXPECT_TRUE(IsCaughtWithin(10, &Rules::writes_between_reads, WriteAmongSlowReaders));
}
TEST(WideReadsSabotage, ReadersWaitForTransactions) {
  EXPECT_TRUE(IsCaughtWithin(20, &Rules::readers_give_way, ReadKeysOfTransactions));
}
TEST(WideReadsSabotage, PausesLast) {
  EXPECT_TRUE(IsCaughtWithin(10, &Rules::pauses_end, LoseAReaderOfBusyKeys));
}
TEST(WideReadsSabotage, PausesAreTrusted) {
  EXPECT_TRUE(IsCaughtWithin(20, &Rules::validate_paused, ReadBusyKeysSlowly));
}
TEST(WideReadsSabotage, ValidationQueuesBehindPausedWrites) {
  EXPECT_TRUE(IsCaughtWithin(10, &Rules::validate_by_quorum, ReadBusyKeysWithoutLeases));
}
TEST(WideReadsSabotage, AnyOwnCopyIsTakenForDecided) {
  EXPECT_TRUE(IsCaughtWithin(40, &Rules::settle_told, ReadBusyKeysSlowly));
}
TEST(WideReadsSabotage, ScansNeedNoLease) {
  EXPECT_TRUE(IsCaughtWithin(10, &Rules::scan_leased, ScanWhileCutOff));
}
TEST(WideReadsSabotage, ScansNeedNoValidation) {
  EXPECT_TRUE(IsCaughtWithin(60, &Rules::scan_whole, ScanAfterAnOutage));
}
TEST(WideReadsSabotage, ScriptsDiscoverAnyKey) {
  EXPECT_TRUE(IsCaughtWithin(20, &Rules::discover_listed, ScanInAScriptBesideDeletions));
}

}  // namespace
}  // namespace kindred
