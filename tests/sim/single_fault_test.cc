// With a server's settings, the clients of healthy nodes get no error from one fault or from load.
// FAULT_SEEDS in the environment runs more seeds.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <string>
#include <vector>

#include "clients/admission.h"
#include "tests/sim/exact_clients.h"
#include "tests/sim/rest.h"
#include "tests/sim/sabotage.h"
#include "tests/sim/seeds.h"

namespace kindred {
namespace {

enum class Fault : uint8_t { kKill, kFreeze, kFreezeAll, kBurst };

uint64_t FaultSeeds() { return FromEnvironment("FAULT_SEEDS", QuickOrFull(4, 10)); }

WorldOptions HealthyServers(size_t nodes, const Rules& rules) {
  WorldOptions options;
  options.calm = options.as_server = true;
  options.nodes = nodes;
  options.rules = rules;
  options.trace = std::getenv("KINDRED_TRACE") != nullptr;
  return options;
}

// A third of a second of CPU time for each hundred messages.
void SlowDown(World& world) {
  world.set_message_us(3000);
  for (int i = 0; i < 150; ++i)
    world.Command(0, {"incr", "burst" + std::to_string(i)}, {}, 1000, [](const std::string&) {});
}

std::string LiveThrough(Fault fault, uint64_t seed, const Rules& rules = {}) {
  World world(seed, HealthyServers(seed % 4 == 0 ? 5 : 3, rules));
  const size_t last = world.size() - 1;
  world.RunUntil(300'000);
  ExactClients clients(world, last);
  world.RunUntil(600'000 + world.random().Below(100'000));
  const uint64_t lasts_us = fault == Fault::kBurst ? 1'500'000 : world.random().Below(2'000'000);
  if (fault == Fault::kKill) world.CrashNode(last);
  if (fault == Fault::kFreeze) world.PauseNode(last, lasts_us);
  for (size_t i = 0; fault == Fault::kFreezeAll && i <= last; ++i)
    world.PauseNode(i, lasts_us + world.random().Below(20'000));
  if (fault == Fault::kBurst) SlowDown(world);
  world.RunUntil(world.now_us() + lasts_us);
  world.set_message_us(0);
  world.StartNode(last);
  world.RunUntil(world.now_us() + 600'000);
  const std::string wrong = clients.Finish();
  return wrong.empty() ? AwaitRest(world) : wrong;
}

void ExpectNoErrorFrom(Fault fault) {
  for (uint64_t seed = 1; seed <= FaultSeeds(); ++seed)
    EXPECT_EQ(LiveThrough(fault, seed), "") << seed;
}

testing::AssertionResult GivesErrorsWithout(Fault fault, Rule Rules::*rule) {
  return IsCaughtWithin(40, rule, [=](uint64_t seed, const Rules& rules) {
    const std::string wrong = LiveThrough(fault, seed, rules);
    return Sabotaged(rules.*rule) && wrong.find("NOQUORUM") == std::string::npos ? "" : wrong;
  });
}

TEST(NoError, FromAKilledNode) { ExpectNoErrorFrom(Fault::kKill); }
TEST(NoError, FromAFrozenNode) { ExpectNoErrorFrom(Fault::kFreeze); }
TEST(NoError, FromAPauseOfAllNodes) { ExpectNoErrorFrom(Fault::kFreezeAll); }
TEST(NoError, FromABurstOnSlowProcessors) { ExpectNoErrorFrom(Fault::kBurst); }

TEST(NoErrorSabotage, WithoutRetries) {
  EXPECT_TRUE(GivesErrorsWithout(Fault::kKill, &Rules::retry_writes));
}
TEST(NoErrorSabotage, WithFixedDeadlines) {
  EXPECT_TRUE(GivesErrorsWithout(Fault::kBurst, &Rules::time_silence));
}

TEST(NoMajority, IsReportedAfterOneTimeout) {
  for (uint64_t seed = 1; seed <= FaultSeeds(); ++seed) {
    World world(seed, HealthyServers(3, {}));
    world.RunUntil(500'000 + world.random().Below(250'000));
    world.PauseNode(1, 5'000'000);
    world.PauseNode(2, 5'000'000);
    size_t errors = 0;
    const auto count = [&](const std::string& reply) { errors += reply.starts_with("-NOQUORUM"); };
    for (const std::string key : {"a", "b", "c", "d"}) {
      world.Command(0, {"incr", key}, {}, 1000, count);
      world.Command(0, {"get", key}, {}, 1000, count);
      world.CompoundCommand(0, {{"incr", key + "1"}, {"incr", key + "2"}}, {}, 1000, count);
    }
    world.RunUntil(world.now_us() + 1'050'000);
    EXPECT_EQ(errors, 12u) << seed;
  }
}

// Fifty connections with pipelines of 60, and one more that sends a command at a time.
class Flood {
 public:
  Flood(World& world, bool admits) : world_(world), admits_(admits), unsent_(51, 60) {
    for (uint64_t connection = 1; connection < unsent_.size(); ++connection) Run(connection);
    Run(0);
    while (open_ > 0) {
      world.RunUntil(world.now_us() + 1000);
      admission_.Serve([this](uint64_t connection) { return Run(connection); });
    }
  }
  uint64_t longest_single_ms() const { return longest_single_ms_; }

 private:
  bool Run(uint64_t connection) {
    for (bool more = true; more && unsent_[connection] > 0; more = connection != 0) {
      const uint64_t request = ++requests_, begun_ms = world_.NowMs(0);
      const Admission::Ticket ticket{1, static_cast<uint8_t>(request), connection != 0, true};
      if (admits_ && !admission_.Admit(connection, ticket)) break;
      --unsent_[connection];
      ++open_;
      admission_.Begin(request, ticket, begun_ms);
      world_.Command(0, {"incr", std::to_string(request)}, {}, 1000, [=, this](const std::string&) {
        --open_;
        admission_.End(request, world_.NowMs(0));
        if (connection != 0) return;
        longest_single_ms_ = std::max(longest_single_ms_, world_.NowMs(0) - begun_ms);
        Run(0);
      });
    }
    return true;
  }

  World& world_;
  const bool admits_;
  Admission admission_;
  std::vector<size_t> unsent_;
  uint64_t requests_ = 0, open_ = 0, longest_single_ms_ = 0;
};

TEST(Overload, WaitsForAdmissionAndSparesASingleClient) {
  for (const bool admits : {true, false}) {
    World world(1, HealthyServers(3, {}));
    world.RunUntil(300'000);
    world.set_message_us(100);
    const Flood flood(world, admits);
    EXPECT_EQ(world.refused().empty() && flood.longest_single_ms() < 250, admits)
        << flood.longest_single_ms() << " ms " << world.refused();
  }
}

}  // namespace
}  // namespace kindred
