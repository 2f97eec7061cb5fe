// A node crashes while the clients of the others empty queues with blocking pops. Each pop has a
// definite answer, so every job is handed out exactly once.
#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "tests/sim/sabotage.h"
#include "tests/sim/seeds.h"
#include "tests/sim/world.h"

namespace kindred {
namespace {

constexpr size_t kPoppedQueues = 4;  // with different primaries
constexpr size_t kJobsOfQueue = 100;
constexpr uint64_t kPopTimeoutMs = 1000;

class PoppingWorkers {
 public:
  explicit PoppingWorkers(World& world) : world_(world) {}

  void Fill(const std::string& queue) {
    std::vector<std::string> args = {"rpush", queue};
    for (size_t i = 0; i < kJobsOfQueue; ++i) args.push_back(queue + ":" + std::to_string(i));
    world_.Command(0, args, {}, kPopTimeoutMs, [](const std::string&) {});
  }
  // Until the queue is empty.
  void Pop(size_t node, const std::string& queue) {
    const auto hear = [this, node, queue](const std::string& reply) {
      if (reply.starts_with('*')) replies_.insert(reply);
      unknown_ += reply.find("may still take effect") != std::string::npos ? 1 : 0;
      if (!reply.starts_with("-BLOCKED")) world_.After(100, [=, this] { Pop(node, queue); });
    };
    world_.Command(node, {"brpop", queue, "0"}, {}, kPopTimeoutMs, hear);
  }
  bool HasEachJobOnce() const {
    const size_t different = std::set(replies_.begin(), replies_.end()).size();
    return different == kPoppedQueues * kJobsOfQueue && replies_.size() == different;
  }
  size_t unknown() const { return unknown_; }
  size_t jobs() const { return replies_.size(); }

 private:
  World& world_;
  std::multiset<std::string> replies_;
  size_t unknown_ = 0;
};

bool HandsOutEachJobOnce(uint64_t seed, bool decides_pops) {
  WorldOptions options;
  options.calm = options.collections = true;
  options.rules.decide_pops = decides_pops;
  options.rules.retry_writes = decides_pops;
  World world(seed, options);
  PoppingWorkers workers(world);
  world.RunUntil(300'000);
  for (size_t i = 0; i < kPoppedQueues; ++i) workers.Fill("q" + std::to_string(i));
  world.RunUntil(600'000);
  for (size_t i = 0; i < 2 * kPoppedQueues; ++i) workers.Pop(i % 2, "q" + std::to_string(i / 2));
  while (workers.jobs() < 40 && world.now_us() < 5'000'000) world.RunUntil(world.now_us() + 300);
  world.CrashNode(2);
  while (!workers.HasEachJobOnce() && world.now_us() < 20'000'000)
    world.RunUntil(world.now_us() + 100'000);
  if (decides_pops) {
    EXPECT_EQ(workers.unknown(), 0u) << seed;
  }
  return workers.HasEachJobOnce();
}

TEST(BlockingPops, LoseNoJobWhenAnotherNodeCrashes) {
  for (uint64_t seed = 1; seed <= QuickOrFull(10, 40); ++seed)
    EXPECT_TRUE(HandsOutEachJobOnce(seed, true)) << seed;
}

TEST(BlockingPops, LoseJobsIfThePrimaryRunsThem) {
  EXPECT_TRUE(IsCaughtWithin(40, [](uint64_t seed, bool has_rule) {
    return HandsOutEachJobOnce(seed, has_rule) ? "" : "a job is lost";
  }));
}

}  // namespace
}  // namespace kindred
