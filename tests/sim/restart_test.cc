// Nodes are stopped in order and started again, one after the other, while clients of the other
// nodes write. No request may fail.
#include <gtest/gtest.h>

#include <string>

#include "tests/sim/pipelines.h"
#include "tests/sim/seeds.h"
#include "tests/sim/world.h"

namespace kindred {
namespace {

constexpr uint64_t kRollTimeoutMs = 1000;

// Pipelines on keys of their own, and commands of many connections on a few shared keys.
class RollingClients {
 public:
  explicit RollingClients(World& world) : world_(world), pipelines_(world, kRollTimeoutMs) {
    Next();
  }

  // The clients of this node go to others, and finish what they have begun.
  void Avoid(size_t node) {
    avoided_ = node;
    pipelines_.Avoid(node);
    world_.RunUntil(world_.now_us() + 300'000);
  }
  void Stop() {
    stopped_ = true;
    world_.RunUntil(world_.now_us() + 1'200'000);
  }
  const Pipelines& pipelines() const { return pipelines_; }
  int64_t shared_sent() const { return shared_sent_; }
  int64_t shared_done() const { return shared_done_; }

 private:
  void Next() {
    if (stopped_) return;
    world_.After(world_.random().Below(6000), [this] { Next(); });
    Random& random = world_.random();
    const size_t node = random.Below(world_.size());
    if (node == avoided_) return;
    if (random.Chance(0.3)) return pipelines_.Begin(static_cast<uint32_t>(random.Below(6)), node);
    const std::string key = "c" + std::to_string(random.Below(4));
    ++shared_sent_;
    world_.Command(node, {random.Chance(0.5) ? "incr" : "get", key}, {}, kRollTimeoutMs,
                   [this](const std::string& reply) { shared_done_ += !reply.starts_with('-'); });
  }

  World& world_;
  Pipelines pipelines_;
  size_t avoided_ = SIZE_MAX;
  bool stopped_ = false;
  int64_t shared_sent_ = 0, shared_done_ = 0;
};

TEST(RollingRestart, FailsNoRequest) {
  for (uint64_t seed = 1; seed <= FromEnvironment("RESTART_SEEDS", QuickOrFull(12, 40)); ++seed) {
    SCOPED_TRACE(seed);
    WorldOptions options;
    options.calm = true;
    options.leases = seed % 2 == 0;
    World world(seed, options);
    RollingClients clients(world);
    for (size_t node = 0; node < 3; ++node) {
      clients.Avoid(node);
      world.RestartInOrder(node, 100'000);
    }
    clients.Avoid(0);
    clients.Stop();
    EXPECT_EQ(world.refused(), "");
    EXPECT_EQ(clients.pipelines().Wrong(), "");
    EXPECT_EQ(clients.pipelines().open(), 0u);
    EXPECT_EQ(clients.shared_done(), clients.shared_sent());
  }
}

}  // namespace
}  // namespace kindred
