// Nodes join and leave, one change right after the other, while clients of all of them write. No
// request may fail.
#include <gtest/gtest.h>

#include <deque>
#include <string>

#include "tests/sim/seeds.h"
#include "tests/sim/world.h"

namespace kindred {
namespace {

constexpr uint64_t kRebalancingTimeoutMs = 300;

// Adds one to a key of its own, and then to two more in a transaction over two slots, again and
// again. Each round is at another node.
class CountingClient {
 public:
  CountingClient(World& world, size_t number) : world_(world), key_("n" + std::to_string(number)) {
    Begin();
  }

  void Stop() { is_stopped_ = true; }
  uint64_t rounds() const { return rounds_; }
  bool is_idle() const { return is_idle_; }
  const std::string& wrong() const { return wrong_; }

 private:
  void Begin() {
    is_idle_ = true;
    if (is_stopped_ || !wrong_.empty()) return;
    node_ = world_.random().Below(world_.size());
    if (!world_.can_serve_clients(node_) || world_.node(node_).shared().cluster().is_replaced()) {
      return world_.After(1000, [this] { Begin(); });
    }
    is_idle_ = false;
    count_ = ":" + std::to_string(++rounds_) + "\r\n";
    world_.Command(node_, {"incr", key_}, {}, kRebalancingTimeoutMs,
                   [this](const std::string& reply) {
                     Expect(reply, count_);
                     world_.After(1, [this] { Transact(); });
                   });
  }

  void Transact() {
    world_.CompoundCommand(node_, {{"incr", key_ + "a"}, {"incr", key_ + "b"}}, {},
                           kRebalancingTimeoutMs, [this](const std::string& reply) {
                             Expect(reply, "*2\r\n" + count_ + count_);
                             world_.After(1, [this] { Begin(); });
                           });
  }

  void Expect(const std::string& reply, const std::string& right) {
    if (reply == right) return;
    world_.Trace("wrong " + key_);
    wrong_ = key_ + " at " + std::to_string(world_.now_us()) + " us: " + reply;
  }

  World& world_;
  const std::string key_;
  size_t node_ = 0;
  uint64_t rounds_ = 0;
  std::string count_;  // the reply of this round
  std::string wrong_;
  bool is_stopped_ = false;
  bool is_idle_ = true;
};

TEST(Rebalancing, FailsNoRequest) {
  for (uint64_t seed = 1; seed <= QuickOrFull(6, 25); ++seed) {
    SCOPED_TRACE(seed);
    WorldOptions options;
    options.calm = options.moves = true;
    options.leases = seed % 2 == 0;
    World world(seed, options);
    std::deque<CountingClient> clients;
    for (size_t number = 0; number < 4; ++number) clients.emplace_back(world, number);
    world.RunUntil(3'000'000);
    for (CountingClient& client : clients) client.Stop();
    world.RunUntil(4'000'000);
    for (const CountingClient& client : clients) {
      EXPECT_EQ(client.wrong(), "");
      EXPECT_TRUE(client.is_idle());
      EXPECT_GT(client.rounds(), 10u);
    }
  }
}

}  // namespace
}  // namespace kindred
