#include "tests/sim/rest.h"

#include <mutex>
#include <numeric>
#include <vector>

#include "coordinator/group_queue.h"

namespace kindred {
namespace {

// A share without a verdict is found by the second of two sweeps, which are a second apart.
constexpr uint64_t kRestWithinUs = 10'000'000;
constexpr uint64_t kRestStepUs = 7'000;

}  // namespace

std::string LeftoverOf(TestNode& node) {
  Shared& shared = node.shared();
  for (uint32_t index = 0; index < shared.stripes().size(); ++index) {
    Stripe& stripe = shared.stripes()[index];
    const std::lock_guard lock(stripe.mutex());
    if (!stripe.undecided().empty()) return "a prepared share or an undecided group";
    if (!shared.primaries()[index].idle()) return "a key lock or a pending write";
  }
  if (!shared.holds().empty()) return "a hold";
  if (!shared.transactions().IsIdle()) return "a lock of the transaction queue";
  for (uint32_t loop = 0; loop < shared.settings().loops; ++loop) {
    if (node.node(loop).client_requests() > 0) return "a client's request";
    if (node.node(loop).pending() > 0) return "a job";
  }
  return {};
}

// Background work comes and goes, so the nodes need not be at rest in the same moment.
std::string AwaitRest(World& world) {
  std::vector<size_t> busy(world.size());
  std::iota(busy.begin(), busy.end(), 0);
  const auto rests = [&world](size_t index) {
    return !world.node(index).up() || LeftoverOf(world.node(index)).empty();
  };
  // A node that has used times far ahead writes nothing until they have come.
  const uint64_t aside_us = world.has_nodes_aside() ? World::kClockAheadMaxMs * 1000 : 0;
  const uint64_t until_us = world.now_us() + aside_us + kRestWithinUs;
  for (std::erase_if(busy, rests); !busy.empty(); std::erase_if(busy, rests)) {
    if (world.now_us() >= until_us)
      return "node " + std::to_string(busy[0]) + " is left with " + LeftoverOf(world.node(busy[0]));
    world.RunUntil(world.now_us() + kRestStepUs);
  }
  return {};
}

}  // namespace kindred
