// Faults that last, at a server's default timings. While any two running nodes are linked directly
// or through a third, every client is served again within two seconds. Five seconds after the last
// fault all replicas agree, also on keys that nobody reads, without a periodic comparison.
#include <gtest/gtest.h>

#include <cstdlib>
#include <functional>
#include <string>

#include "tests/sim/liveness_bounds.h"
#include "tests/sim/sabotage.h"
#include "tests/sim/seeds.h"
#include "tests/sim/steady_clients.h"
#include "tests/sim/world.h"

namespace kindred {
namespace {

constexpr uint64_t kFaultAtUs = 3 * kSecondUs;
constexpr uint64_t kLastsUs = 6 * kSecondUs;
constexpr uint64_t kAgreeWithinUs = 5 * kSecondUs;
constexpr uint64_t kSeeds = 6;

struct Story {
  std::string name;
  size_t nodes = 3;
  std::function<void(World&)> fault;
  bool joiner = false;     // the last node is no member at first
  double share_min = 0.5;  // of its earlier answers that each client still gets
};

struct Findings {
  std::string unserved;
  std::string disagreement;
  std::string wrong;
  double lowest_share = 0;
  uint64_t clocks_ahead_ms = 0;
};

void SetBothWays(World& world, size_t one, size_t other, World::LinkFault fault) {
  world.SetLinkFault(one, other, fault);
  world.SetLinkFault(other, one, fault);
}

void Cut(World& world, size_t one, size_t other) {
  SetBothWays(world, one, other, {.drops = true});
}

void RestartAllWithACut(World& world) {
  Cut(world, 0, 2);
  for (size_t node = 0; node < 3; ++node) world.CrashNode(node);
  for (size_t node = 0; node < 3; ++node) world.StartNode(node);
}

// Each node reaches its two neighbors, so no replica is reached by all.
void MakeARing(World& world) {
  for (size_t node = 0; node < 5; ++node) Cut(world, node, (node + 2) % 5);
}

// The two ends have no neighbor in common.
void MakeAChain(World& world) {
  Cut(world, 0, 2);
  Cut(world, 0, 3);
  Cut(world, 1, 3);
}

// Its last writes have reached only one of the others, and it takes that knowledge with it.
void DieBehindACut(World& world) {
  world.SetLinkFault(0, 2, {.drops = true});
  world.After(300'000, [&world] { world.CrashNode(0); });
}

// Some keys have no majority but across the slow link, which is better than none.
void DieBesideASlowLink(World& world) {
  SetBothWays(world, 0, 2, {.delay_us = 30'000});
  world.CrashNode(3);
}

void Leave(World& world) {
  world.node(0).shared().requested_change().Request({"leave", world.node(1).id()});
}

const Story kStories[] = {
    {"Cut", 3, [](World& world) { Cut(world, 0, 2); }},
    {"CutOneWay", 3, [](World& world) { world.SetLinkFault(0, 2, {.drops = true}); }},
    {"OneSideDials", 3, [](World& world) { world.SetLinkFault(0, 2, {.refuses = true}); }},
    {"SlowLink", 3, [](World& world) { SetBothWays(world, 0, 2, {.delay_us = 150'000}); }},
    {"VerySlowLink", 3, [](World& world) { SetBothWays(world, 0, 2, {.delay_us = kSecondUs}); }},
    {"RestartOfAllWithACut", 3, RestartAllWithACut},
    {"RingOfFive", 5, MakeARing},
    {"ChainOfFour", 4, MakeAChain},
    {"OneOfFourReachesOne", 4,
     [](World& world) {
       Cut(world, 0, 1);
       Cut(world, 0, 2);
     }},
    {"OneStaysDead", 3, DieBehindACut},
    {"DeathBesideASlowLink", 4, DieBesideASlowLink, false, 0.1},
    {"Leave", 4, Leave},
    {"Join", 4, [](World& world) { world.TryToJoin(3); }, true},
};

uint64_t ClocksAheadMs(World& world) {
  uint64_t ahead_ms = 0;
  for (size_t i = 0; i < world.size(); ++i) {
    if (!world.node(i).up()) continue;
    const uint64_t named_ms = MsOfTime(world.node(i).shared().clock().last());
    ahead_ms = std::max(ahead_ms, named_ms - std::min(named_ms, world.NowMs(i)));
  }
  return ahead_ms;
}

Findings Tell(const Story& story, uint64_t seed, const Rules& rules = {}) {
  WorldOptions options;
  options.rules = rules;
  options.calm = options.as_server = true;
  options.joiner = story.joiner;
  options.nodes = story.nodes;
  options.trace = std::getenv("KINDRED_TRACE") != nullptr;
  World world(seed, options);
  SteadyClients clients(world);
  const uint64_t fault_us = kFaultAtUs + world.random().Below(kSecondUs);
  const uint64_t heal_us = fault_us + kLastsUs;
  world.RunUntil(fault_us);
  story.fault(world);
  world.RunUntil(heal_us);

  Findings findings;
  findings.unserved = clients.Unserved(fault_us + kServedWithinUs, heal_us, kGapMaxUs);
  findings.lowest_share = clients.LowestShare(heal_us - 2 * kSecondUs, heal_us, fault_us);
  findings.clocks_ahead_ms = ClocksAheadMs(world);
  for (size_t from = 0; from < world.size(); ++from) {
    for (size_t to = 0; to < from; ++to) SetBothWays(world, from, to, {});
  }
  world.RunUntil(heal_us + 3 * kSecondUs);
  clients.Stop();
  world.RunUntil(heal_us + kAgreeWithinUs);
  findings.disagreement = world.is_moving() ? "a move does not end" : clients.Disagreement();
  findings.wrong = clients.Wrong();
  return findings;
}

class LastingFault : public testing::TestWithParam<Story> {};

TEST_P(LastingFault, ClientsAreServedAndReplicasAgree) {
  for (uint64_t seed = 1; seed <= QuickOrFull(1, kSeeds); ++seed) {
    SCOPED_TRACE(seed);
    const Findings findings = Tell(GetParam(), seed);
    EXPECT_EQ(findings.unserved, "");
    EXPECT_GE(findings.lowest_share, GetParam().share_min);
    EXPECT_EQ(findings.disagreement, "");
    EXPECT_EQ(findings.wrong, "");
  }
}

INSTANTIATE_TEST_SUITE_P(Liveness, LastingFault, testing::ValuesIn(kStories),
                         [](const auto& story) { return story.param.name; });

// Whether the story has this finding without the rule.
testing::AssertionResult Finds(std::string Findings::*finding, std::string_view name,
                               Rule Rules::*rule) {
  const Story& story = *std::ranges::find(kStories, name, &Story::name);
  return IsCaughtWithin(5 * kSeeds, rule, [&](uint64_t seed, const Rules& rules) {
    return Tell(story, seed, rules).*finding;
  });
}

TEST(LivenessSabotage, ClientsAreUnservedWithoutRoutingAround) {
  for (const char* name : {"Cut", "OneSideDials", "VerySlowLink", "RingOfFive"}) {
    EXPECT_TRUE(Finds(&Findings::unserved, name, &Rules::route_around)) << name;
  }
}

TEST(LivenessSabotage, ReplicasDisagreeWithoutTheRepairOfMisses) {
  for (const char* name : {"OneStaysDead", "Leave"}) {
    EXPECT_TRUE(Finds(&Findings::disagreement, name, &Rules::repair_misses)) << name;
  }
}

WorldOptions ThreeServers(const Rules& rules) {
  WorldOptions options;
  options.rules = rules;
  options.calm = options.as_server = options.clocks = true;
  options.nodes = 3;
  return options;
}

bool SeesABrokenLinkWithin(World& world, uint64_t us) {
  for (const uint64_t end_us = world.now_us() + us; world.now_us() < end_us;) {
    world.RunUntil(world.now_us() + 10'000);
    for (size_t node = 0; node < world.size(); ++node) {
      if (!world.node(node).node().view().cuts().empty()) return true;
    }
  }
  return false;
}

bool AClockBreaksALink(uint64_t seed, const Rules& rules) {
  World world(seed, ThreeServers(rules));
  // After a restart its heartbeats are out of phase with those of the others.
  world.RunUntil(kSecondUs);
  world.RestartInOrder(1, world.random().Below(kSecondUs));
  world.RunUntil(world.now_us() + 3 * kSecondUs);
  SteadyClients clients(world);
  for (const int64_t ahead_ms : {150'000, 0, -150'000, 0}) {
    world.SetWallClock(2, ahead_ms);
    if (SeesABrokenLinkWithin(world, kSecondUs + world.random().Below(kSecondUs / 4))) return true;
    for (size_t node = 0; node < world.size(); ++node) {
      const ClusterView& view = world.node(node).node().view();
      EXPECT_EQ(view.AliveOf(view.ReplicasOf(0)).size(), ahead_ms == 0 ? 3u : 2u) << seed;
    }
  }
  return false;
}

// The first heartbeats between two nodes are late.
bool ASlowStartBreaksALink(uint64_t seed, const Rules& rules) {
  World world(seed, ThreeServers(rules));
  SetBothWays(world, 0, 2, {.delay_us = 60'000});
  world.After(450'000, [&world] { SetBothWays(world, 0, 2, {}); });
  return SeesABrokenLinkWithin(world, 2 * kSecondUs);
}

bool InSomeSeed(bool (*happens)(uint64_t, const Rules&)) {
  for (uint64_t seed = 1; seed <= QuickOrFull(4, 3 * kSeeds); ++seed) {
    if (happens(seed, {})) return true;
  }
  return false;
}

TEST(Liveness, GoodLinksAreNotTakenForBroken) {
  EXPECT_FALSE(InSomeSeed(AClockBreaksALink));
  EXPECT_FALSE(InSomeSeed(ASlowStartBreaksALink));
}

// The pauses end at each phase of the heartbeats.
TEST(Liveness, APauseBreaksNoLink) {
  for (uint64_t us = kSecondUs; us < kSecondUs * 5 / 4; us += 10'000) {
    World world(us, ThreeServers({}));
    world.RunUntil(3 * kSecondUs);
    world.PauseNode(2, us);
    EXPECT_FALSE(SeesABrokenLinkWithin(world, us + kSecondUs)) << us;
  }
}

TEST(LivenessSabotage, GoodLinksAreTakenForBrokenWithoutTheGrace) {
  for (const auto happens : {AClockBreaksALink, ASlowStartBreaksALink}) {
    EXPECT_TRUE(
        IsCaughtWithin(3 * kSeeds, &Rules::link_grace, [&](uint64_t seed, const Rules& rules) {
          return happens(seed, rules) ? "a link counts as broken" : "";
        }));
  }
}

TEST(Takeovers, DoNotLetAWrongClockGiveTheTimeAfterARestartOfAll) {
  World world(1, ThreeServers({.route_around = false}));
  SteadyClients clients(world);
  world.RunUntil(kFaultAtUs);
  Cut(world, 0, 2);
  world.RunUntil(kFaultAtUs + kLastsUs);
  ASSERT_GT(ClocksAheadMs(world), 12'000u);
  for (size_t node = 0; node < 3; ++node) world.CrashNode(node);
  world.SetWallClock(0, 3'600'000);
  for (size_t node = 0; node < 3; ++node) world.StartNode(node);
  world.RunUntil(world.now_us() + 2 * kSecondUs);
  for (size_t node = 0; node < 3; ++node) {
    const uint64_t time_ms = world.node(node).shared().clock().TimeMs(world.NowMs(node));
    EXPECT_LT(time_ms, world.NowMs(1) + 1000) << node;
  }
}

// Nodes compete across the cut.
TEST(Takeovers, DoNotPushClocksFarAhead) {
  const uint64_t refused_ms = NamedAheadMaxMs(Settings());
  EXPECT_LT(Tell(kStories[0], 1, {.route_around = false}).clocks_ahead_ms, refused_ms / 2);
  EXPECT_GT(Tell(kStories[0], 1, {.route_around = false, .bound_takeovers = false}).clocks_ahead_ms,
            refused_ms / 2);
}

}  // namespace
}  // namespace kindred
