// Prints how soon gossip finds that a node is dead, how often it is wrong, and how soon all know
// what is new, as a table for docs/benchmarks/scaling.md: gossip_table [NODES...]
#include <algorithm>
#include <cstdlib>
#include <string>
#include <vector>

#include "fmt/format.h"
#include "tests/sim/gossip_world.h"

namespace kindred {
namespace {

constexpr uint64_t kWarmUpMs = 30'000;
constexpr uint64_t kWatchMs = 120'000;  // for false alarms
constexpr uint64_t kLookMs = 100;
constexpr uint64_t kGiveUpMs = 120'000;

struct Row {
  double first_s = 0, last_s = 0;  // until the first node, and the last one, takes it for dead
  double false_per_day = 0;        // of one node about one other
  double rounds = 0;               // until all know what one node tells
};

template <typename Done>
double SecondsUntil(GossipWorld& world, const Done& done) {
  uint64_t ms = 0;
  for (; ms < kGiveUpMs && !done(); ms += kLookMs) world.Run(kLookMs);
  return static_cast<double>(ms) / 1000;
}

// An alarm that is taken back and given again counts as often as it is seen to begin.
size_t CountFalseAlarms(GossipWorld& world, size_t nodes) {
  const size_t watched = std::min<size_t>(nodes, 30);
  std::vector<size_t> burying(watched);
  size_t alarms = 0;
  for (uint64_t ms = 0; ms < kWatchMs; ms += 1000) {
    world.Run(1000);
    for (size_t node = 0; node < watched; ++node) {
      const size_t now = world.CountBurying(node);
      alarms += now - std::min(now, burying[node]);
      burying[node] = now;
    }
  }
  return alarms;
}

Row Measure(size_t nodes, double loss) {
  constexpr uint64_t kRuns = 3;
  Row row;
  size_t alarms = 0;
  for (uint64_t seed = 1; seed <= kRuns; ++seed) {
    GossipWorld world(nodes, loss, seed);
    world.Run(kWarmUpMs);
    if (seed == 1) alarms = CountFalseAlarms(world, nodes);
    world.SetEpoch(0, 2);
    row.rounds += SecondsUntil(world, [&] { return world.CountKnowing(0, 2) == nodes; }) / kRuns;
    world.Crash(nodes - 1);
    const double first_s = SecondsUntil(world, [&] { return world.CountBurying(nodes - 1) > 0; });
    const auto all = [&] { return world.CountBurying(nodes - 1) == nodes - 1; };
    row.first_s += first_s / kRuns;
    row.last_s += (first_s + SecondsUntil(world, all)) / kRuns;
  }
  const double pairs = static_cast<double>(std::min<size_t>(nodes, 30) * (nodes - 1));
  row.false_per_day = static_cast<double>(alarms) / pairs * (86'400'000.0 / kWatchMs);
  return row;
}

void Print(const std::vector<size_t>& sizes) {
  fmt::print(
      "| nodes | lost | all know after | dead to the first after | to all after | "
      "false alarms a day |\n| --- | --- | --- | --- | --- | --- |\n");
  for (const size_t nodes : sizes) {
    for (const int percent : {0, 1, 5, 20}) {
      const Row row = Measure(nodes, percent / 100.0);
      fmt::print("| {} | {} % | {:.1f} rounds | {:.1f} s | {:.1f} s | {:.2g} |\n", nodes, percent,
                 row.rounds, row.first_s, row.last_s, row.false_per_day);
    }
  }
}

}  // namespace
}  // namespace kindred

int main(int argc, char** argv) {
  std::vector<size_t> sizes;
  for (int i = 1; i < argc; ++i) {
    sizes.push_back(std::max<size_t>(3, std::strtoul(argv[i], nullptr, 10)));
  }
  kindred::Print(sizes.empty() ? std::vector<size_t>{3, 10, 100, 1000} : sizes);
}
