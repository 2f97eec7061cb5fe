#include "tests/sim/costs.h"

#include "base/check.h"
#include "message/message_codec.h"
#include "tests/sim/world.h"

namespace kindred {
namespace {

constexpr uint64_t kOperationsOfNode = 200;  // in one second

template <typename... Kinds>
bool IsOneOf(const Message& message) {
  return (message.Is<Kinds>() || ...);
}

void PassSeconds(World& world, int seconds) {
  for (; seconds > 0; --seconds) {
    world.PassSecond();
    world.RunUntil(world.now_us() + 1'000'000);
  }
}

// Periodic messages count only as idle traffic.
Cost CountFor(World& world, const std::string& name, int seconds, uint64_t divisor) {
  Cost cost{name};
  const double share = 1.0 / static_cast<double>(divisor);
  const uint64_t syncs = world.syncs();
  world.on_message = [&](const Message& message) {
    if (name != "idle" &&
        IsOneOf<Heartbeat, HeartbeatSeen, GossipAsk, GossipTell, CountAsk, CountTell>(message))
      return;
    std::string bytes;
    EncodeMessage(message, &bytes);
    cost.messages += share;
    cost.bytes += share * static_cast<double>(bytes.size());
  };
  PassSeconds(world, seconds);
  world.on_message = nullptr;
  cost.syncs = share * static_cast<double>(world.syncs() - syncs);
  return cost;
}

Cost CostOf(World& world, const std::string& name, int seconds) {
  const uint64_t operations = kOperationsOfNode * world.size();
  uint64_t done = 0;
  const auto count = [&done](const std::string& reply) { done += reply.starts_with('-') ? 0 : 1; };
  for (uint64_t i = 0; i < operations; ++i) {
    world.After(world.random().Below(900'000), [&, i] {
      const std::string key = "key:" + std::to_string(100'000 + i), value(100, 'v');
      const size_t node = i % world.size();
      if (name == "MULTI")
        return world.CompoundCommand(node, {{"set", key, value}, {"set", key + "b", value}}, {},
                                     1000, count);
      std::vector<std::string> args = {name, name == "INCR" ? key + "n" : key};
      if (name == "SET") args.push_back(value);
      world.Command(node, args, {}, 1000, count);
    });
  }
  Cost cost = CountFor(world, name, seconds, operations);
  CHECK(done == operations);
  return cost;
}

}  // namespace

std::vector<Cost> MeasureCosts(size_t nodes) {
  WorldOptions options;
  options.calm = options.as_server = true;
  options.nodes = nodes;
  options.server_vnodes = 256;
  World world(1, options);
  PassSeconds(world, 3);
  std::vector<Cost> costs = {CountFor(world, "idle", 5, 5 * nodes)};
  CostOf(world, "SET", 3);  // the primaries get their grants
  for (const char* name : {"SET", "GET", "INCR"}) costs.push_back(CostOf(world, name, 1));
  costs.push_back(CostOf(world, "DEL", 6));  // until the tombstones are collected
  costs.push_back(CostOf(world, "MULTI", 2));
  return costs;
}

}  // namespace kindred
