// Work that was begun is finished although answers are slow; and what the shares of a transaction
// fetch, and may add.
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "clients/admission.h"
#include "message/message_codec.h"
#include "tests/sim/rest.h"
#include "tests/sim/sabotage.h"
#include "tests/sim/seeds.h"
#include "tests/sim/world.h"

namespace kindred {
namespace {

// Healthy servers with a client of node 0.
class WideWorld : public World {
 public:
  using Words = std::vector<std::string>;

  WideWorld(uint64_t seed, size_t nodes, const Rules& rules)
      : World(seed, OptionsOf(nodes, rules)) {
    RunUntil(1'500'000);
  }

  // Empty: there is no reply within that time.
  std::string Multi(std::vector<Words> commands, uint64_t within_ms = 5000) {
    const auto reply = std::make_shared<std::string>();
    CompoundCommand(0, std::move(commands), {}, 5000,
                    [reply](const std::string& its) { *reply = its; });
    return Await(*reply, within_ms);
  }
  std::string Run(Words command, uint64_t within_ms = 5000) {
    const auto reply = std::make_shared<std::string>();
    Command(0, std::move(command), {}, 1000, [reply](const std::string& its) { *reply = its; });
    return Await(*reply, within_ms);
  }

  static Words Mset(size_t keys, size_t first = 0) {
    Words mset = {"mset"};
    for (size_t i = 0; i < keys; ++i) mset.insert(mset.end(), {std::to_string(first + i), "v"});
    return mset;
  }

  // A key of which node 0 is the primary, or else no replica.
  std::string NextKey(bool is_own) {
    const ClusterView& view = node(0).node().view();
    while (true) {
      std::string key = "key" + std::to_string(++keys_);
      const uint32_t vnode = view.topology().VnodeOf(view.topology().SlotOf(key));
      if (is_own ? view.PrimaryOf(vnode) == kSelf : !view.IsReplica(vnode)) return key;
    }
  }

  void SetRoundTrip(uint64_t ms) {
    for (size_t other = 1; other < size(); ++other) {
      SetLinkFault(0, other, {.delay_us = ms * 500});
      SetLinkFault(other, 0, {.delay_us = ms * 500});
    }
  }

 private:
  std::string Await(const std::string& reply, uint64_t within_ms) {
    for (uint64_t ms = 0; ms < within_ms && reply.empty(); ++ms) RunUntil(now_us() + 1000);
    return reply;
  }

  static WorldOptions OptionsOf(size_t nodes, const Rules& rules) {
    WorldOptions options;
    options.calm = options.as_server = true;
    options.nodes = nodes;
    options.rules = rules;
    options.server_vnodes = 256;
    return options;
  }

  size_t keys_ = 0;
};

// One timeout shows that the first grant is too short. Then the grant and the write take a round
// trip each.
std::string WriteUnderASlowGrant(uint64_t seed, const Rules& rules) {
  WideWorld world(seed, 3, rules);
  world.SetRoundTrip(300);
  std::map<std::pair<uint64_t, uint32_t>, std::pair<uint64_t, uint64_t>> bounds;
  world.on_message = [&](const Message& message) {
    const auto* const prepare = message.GetIf<Prepare>();
    if (prepare == nullptr) return;
    for (const Prepare::Item& item : prepare->items) {
      const std::pair asked(item.from, item.until);
      EXPECT_EQ(bounds.try_emplace({prepare->id, item.vnode}, asked).first->second, asked);
    }
  };
  const std::string reply = world.Multi({{"incr", world.NextKey(true)}}, 850);
  EXPECT_FALSE(bounds.empty());
  return reply == ":1\r\n" ? "" : "no reply in time";
}

// A command that changes nothing has a majority confirm its base, which takes one round trip.
std::string CheckASlowBase(uint64_t seed, const Rules& rules) {
  WideWorld world(seed, 3, rules);
  const std::string key = world.NextKey(true);
  world.Multi({{"incr", key}});
  world.RunUntil(world.now_us() + 3'000'000);
  world.SetRoundTrip(300);
  return world.Multi({{"setnx", key, "2"}}, 350) == ":0\r\n" ? "" : "no reply in time";
}

std::string AddToFullPrimaries(uint64_t seed, const Rules& rules) {
  WideWorld world(seed, 5, rules);
  const std::string a = world.NextKey(false), b = world.NextKey(false), value(5000, 'v');
  world.Multi({{"set", a, value}, {"set", b, value}});
  for (size_t i = 1; i < world.size(); ++i)
    world.node(i).shared().eviction().Set({.bytes_max = 1000});
  world.RunUntil(world.now_us() + 2'000'000);
  std::string reply = world.Multi({{"del", a}, {"append", b, "v"}});
  if (!reply.starts_with("-OOM")) return "it was answered " + reply;
  reply = world.Multi({{"strlen", b}, {"rename", a, b}});
  return reply == "*2\r\n:5000\r\n+OK\r\n" ? AwaitRest(world) : "then came " + reply;
}

std::string FetchOneValueOfTwo(uint64_t seed, const Rules& rules) {
  WideWorld world(seed, 5, rules);
  const std::string a = world.NextKey(false), b = world.NextKey(false), large(100'000, 'v');
  world.Multi({{"set", a, "small"}, {"set", b, large}});
  world.RunUntil(world.now_us() + 500'000);
  std::string sent;
  world.on_message = [&sent](const Message& message) { EncodeMessage(message, &sent); };
  const std::string reply = world.Multi({{"get", a}, {"type", b}, {"unlink", a, b}});
  if (reply != "*3\r\n$5\r\nsmall\r\n+string\r\n:2\r\n") return "it was answered " + reply;
  return sent.size() < large.size() ? "" : "the large value was sent";
}

std::string FetchWhatAScriptReads(uint64_t seed, const Rules& rules) {
  WideWorld world(seed, 5, rules);
  const std::string a = world.NextKey(false), b = world.NextKey(false), large(100'000, 'v');
  world.Multi({{"set", a, std::string(10'000, 'v')}, {"set", b, large}});
  world.RunUntil(world.now_us() + 500'000);
  std::string sent;
  world.on_message = [&sent](const Message& message) { EncodeMessage(message, &sent); };
  const std::string reply = world.Run(
      {"eval", "return redis.call('unlink', KEYS[2]) + redis.call('append', KEYS[1], 'v')", "2", a,
       b});
  if (reply != ":10002\r\n") return "it was answered " + reply;
  return sent.size() < large.size() ? "" : "the large value was sent";
}

std::string MsetWithin(size_t attempts_max, WideWorld& world, size_t keys) {
  std::set<std::string> attempts;
  world.on_message = [&attempts](const Message& message) {
    if (const auto* verdict = message.GetIf<Verdict>()) attempts.insert(verdict->decision);
  };
  const std::string reply = world.Multi({WideWorld::Mset(keys)});
  world.on_message = nullptr;
  if (reply != "+OK\r\n") return "it was answered " + reply;
  return attempts.size() <= attempts_max ? "" : std::to_string(attempts.size()) + " attempts";
}

// The first shares are in doubt before the last ones are prepared.
std::string PrepareSlowly(uint64_t seed, const Rules& rules) {
  WideWorld world(seed, 3, rules);
  world.Multi({WideWorld::Mset(200)});
  world.RunUntil(world.now_us() + 3'000'000);
  world.SetLinkFault(0, 1, {.delay_us = 450'000});
  return MsetWithin(2, world, 200);
}

std::string PrepareAtABusyPrimary(uint64_t seed, const Rules& rules) {
  WideWorld world(seed, 3, rules);
  world.Multi({WideWorld::Mset(300)});
  world.RunUntil(world.now_us() + 3'000'000);
  world.PauseNode(1, 300'000);
  return MsetWithin(1, world, 300);
}

std::string ScanFewKeys(uint64_t seed, const Rules& rules) {
  WideWorld world(seed, 5, rules);
  world.Multi({WideWorld::Mset(100)});
  world.SetRoundTrip(20);
  return world.Run({"keys", "*"}, 300).starts_with("*100\r\n") ? "" : "not all keys in time";
}

std::string PassScriptsThatDiscoverKeys(uint64_t seed, const Rules& rules) {
  constexpr size_t kScripts = 80;
  WideWorld world(seed, 3, rules);
  world.set_message_us(100);
  std::vector<std::string> replies;
  for (size_t i = 0; i < kScripts; ++i) {
    world.Command(0,
                  {"eval", "for i = 1, 100 do redis.call('incr', ARGV[1] .. ':' .. i) end", "0",
                   std::to_string(i)},
                  {}, 1000, [&replies](const std::string& reply) { replies.push_back(reply); });
  }
  while (replies.size() < kScripts) {
    if (world.Run({"set", "small", "v"}, 700) != "+OK\r\n") return "the SET is held up";
  }
  return replies == std::vector<std::string>(kScripts, "$-1\r\n") ? "" : "a script has failed";
}

// Thirty MSETs of 300 keys on slow processors, and then a SET.
std::string PassWideCommands(uint64_t seed, bool counts_in_full) {
  constexpr size_t kClients = 30, kMsetKeys = 300;
  WideWorld world(seed, 3, {});
  world.set_message_us(200);
  Admission admission;
  size_t done = 0;
  const auto send = [&](uint64_t client) {
    const size_t weight =
        counts_in_full ? Admission::WeightOf({2 * kMsetKeys, 10 * kMsetKeys, kMsetKeys, 256}) : 1;
    const Admission::Ticket ticket{weight, static_cast<uint8_t>(client), false, true};
    if (!admission.Admit(client, ticket)) return true;
    admission.Begin(client, ticket, world.NowMs(0));
    const WideWorld::Words mset = WideWorld::Mset(kMsetKeys, client * kMsetKeys);
    world.CompoundCommand(0, {mset}, {}, 1000, [&, client](const std::string& reply) {
      admission.End(client, world.NowMs(0));
      done += reply == "+OK\r\n" ? 1 : 0;
    });
    return true;
  };
  for (uint64_t client = 1; client <= kClients; ++client) send(client);
  while (!admission.IsIdle()) {
    if (!admission.Admit(0, {}) || world.Multi({{"set", "small", "v"}}, 500) != "+OK\r\n")
      return "the SET is held up";
    admission.Serve(send);
  }
  return done == kClients ? AwaitRest(world) : "an MSET has failed";
}

TEST(WideCommands, FinishAndKeepToTheirLimits) {
  for (uint64_t seed = 1; seed <= QuickOrFull(2, 5); ++seed) {
    EXPECT_EQ(WriteUnderASlowGrant(seed, {}), "") << seed;
    EXPECT_EQ(CheckASlowBase(seed, {}), "") << seed;
    EXPECT_EQ(AddToFullPrimaries(seed, {}), "") << seed;
    EXPECT_EQ(FetchOneValueOfTwo(seed, {}), "") << seed;
  }
}

TEST(WideCommands, OneThatRunsKeyByKeyLeavesRoomOnSlowProcessors) {
  WideWorld world(1, 3, {});
  world.Run(WideWorld::Mset(2000));
  world.RunUntil(world.now_us() + 3'000'000);
  world.set_message_us(300);
  std::string reply;
  world.Command(0, WideWorld::Mset(5000), {}, 1000, [&](const std::string& its) { reply = its; });
  while (reply.empty()) ASSERT_EQ(world.Run({"set", "small", "v"}, 500), "+OK\r\n");
  EXPECT_EQ(reply, "+OK\r\n");
}

TEST(WideCommandsSabotage, CountedAsSmall) { EXPECT_TRUE(IsCaughtWithin(5, PassWideCommands)); }
TEST(WideCommandsSabotage, GrantRoundsRestart) {
  EXPECT_TRUE(IsCaughtWithin(5, &Rules::keep_grant_tally, WriteUnderASlowGrant));
}
TEST(WideCommandsSabotage, GrantsStayShort) {
  EXPECT_TRUE(IsCaughtWithin(5, &Rules::lengthen_grants, WriteUnderASlowGrant));
}
TEST(WideCommandsSabotage, BaseRoundsRestart) {
  EXPECT_TRUE(IsCaughtWithin(5, &Rules::keep_base_tally, CheckASlowBase));
}
TEST(WideCommandsSabotage, SharesNeedNoRoom) {
  EXPECT_TRUE(IsCaughtWithin(5, &Rules::shares_need_room, AddToFullPrimaries));
}
TEST(WideCommandsSabotage, AllValuesAreFetched) {
  EXPECT_TRUE(IsCaughtWithin(5, &Rules::fetch_outlines, FetchOneValueOfTwo));
}
TEST(WideCommandsSabotage, NoValueIsFetched) {
  EXPECT_TRUE(IsCaughtWithin(5, &Rules::fetch_values, FetchOneValueOfTwo));
}
TEST(WideCommandsSabotage, ScriptsFetchAllValues) {
  EXPECT_TRUE(IsCaughtWithin(5, &Rules::fetch_outlines, FetchWhatAScriptReads));
}
TEST(WideCommandsSabotage, ScriptsRunOnOutlines) {
  EXPECT_TRUE(IsCaughtWithin(5, &Rules::fetch_on_demand, FetchWhatAScriptReads));
}
TEST(WideCommandsSabotage, AttemptsStayShort) {
  EXPECT_TRUE(IsCaughtWithin(5, &Rules::lengthen_attempts, PrepareSlowly));
}
TEST(WideCommandsSabotage, ABusyPrimaryIsGivenUp) {
  EXPECT_TRUE(IsCaughtWithin(5, &Rules::await_busy_primary, PrepareAtABusyPrimary));
}
TEST(WideCommandsSabotage, DiscoveredKeysNeedNoRoom) {
  EXPECT_TRUE(IsCaughtWithin(5, &Rules::admit_discovered, PassScriptsThatDiscoverKeys));
}
TEST(WideCommandsSabotage, ScansStayNarrow) {
  EXPECT_TRUE(IsCaughtWithin(5, &Rules::widen_scans, ScanFewKeys));
}

}  // namespace
}  // namespace kindred
