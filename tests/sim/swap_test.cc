#include <gtest/gtest.h>

#include "tests/sim/seeds.h"
#include "tests/sim/world.h"
#include "topology/planner.h"

namespace kindred {
namespace {

const Topology& TopologyAt(World& world, size_t node) {
  return world.node(node).node().view().topology();
}

void HealAndWait(World& world) {
  world.Heal();
  for (uint64_t second = 0; second < 6; ++second) {
    world.RunUntil(world.now_us() + 1'000'000);
    world.PassSecond();
  }
}

TEST(Swap, WhatWasAgreedOnIsInstalledThoughNobodyRunsItAnyMore) {
  WorldOptions calm;
  calm.calm = true;
  World world(1, calm);
  const Topology next = PlanSwap(TopologyAt(world, 0), 0, 1);
  for (size_t node = 1; node < world.size(); ++node)
    world.node(node).OnRequestMessage(0, 1, SuccessorAsk{{1, next.Encode()}, next.epoch() - 1},
                                      world.NowMs(node));
  HealAndWait(world);
  for (size_t node = 0; node < world.size(); ++node) EXPECT_EQ(TopologyAt(world, node), next);
}

TEST(Swap, AllNodesHaveItOrHoldWhenItIsAnsweredAndAgreeInTheEndWhateverFails) {
  const uint64_t seeds = QuickOrFull(40, 200);
  uint64_t answered = 0;
  for (uint64_t seed = 1; seed <= seeds; ++seed) {
    SCOPED_TRACE(seed);
    World world(seed, {});
    bool is_done = false, is_healed = false;
    const auto expect_all = [&](uint8_t stored) {
      for (size_t node = 0; node < world.size(); ++node) {
        if (!world.node(node).up() || (!is_healed && !world.node(node).shared().holds().empty()))
          continue;
        EXPECT_EQ(TopologyAt(world, node).databases().Stored(0), stored) << node;
      }
    };
    const uint64_t life = world.node(0).life();
    const auto number = world.node(0).shared().requested_change().Request({"swapdb", "0", "1"});
    while (!is_done && world.now_us() < 1'000'000 && world.node(0).up() &&
           world.node(0).life() == life) {
      is_done = world.node(0).shared().requested_change().TakeOutcome(*number) == "";
      if (is_done) expect_all(1);
      world.RunUntil(world.now_us() + 1000);
    }
    answered += is_done ? 1 : 0;
    HealAndWait(world);
    is_healed = true;
    expect_all(is_done ? 1 : TopologyAt(world, 0).databases().Stored(0));
  }
  EXPECT_GT(answered, seeds / 4);
}

}  // namespace
}  // namespace kindred
