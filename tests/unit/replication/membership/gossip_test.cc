#include "membership/gossip.h"

#include <gtest/gtest.h>

#include "tests/sim/gossip_world.h"

namespace kindred {
namespace {

constexpr uint64_t kA = 1, kB = 2, kC = 3;
constexpr std::array<uint64_t, 3> kMembers = {kA, kB, kC};
constexpr uint64_t kNowMs = 5000;

void Exchange(Gossip& one, Gossip& other) {
  const GossipTell tell = other.OnAsk(one.Ask());
  other.OnTell(one.OnTell(tell, kNowMs), kNowMs);
}

uint64_t EpochOf(const Gossip& gossip, uint64_t node) {
  return gossip.nodes().at(node).digest.epoch;
}

TEST(Gossip, ANodeIsCalledByTheBeginningOfItsId) {
  EXPECT_EQ(NumberOfNode("00000000000000ff1111111111111111"), 0xffU);
  EXPECT_EQ(NumberOfNode("a"), 10U);
  EXPECT_EQ(NumberOfNode(""), 0U);
}

TEST(Gossip, OneExchangeTellsBothWhatEitherKnows) {
  Gossip a(kA, 1), b(kB, 1);
  a.Tell({.version = {}, .epoch = 10}, kMembers, kNowMs);
  b.Tell({.version = {}, .epoch = 20}, kMembers, kNowMs);
  Exchange(a, b);
  EXPECT_EQ(EpochOf(a, kB), 20U);
  EXPECT_EQ(EpochOf(b, kA), 10U);
}

TEST(Gossip, NewsPassThroughOthers) {
  Gossip a(kA, 1), b(kB, 1), c(kC, 1);
  for (auto& [node, gossip] : {std::pair<uint64_t, Gossip*>{10, &a}, {20, &b}, {30, &c}}) {
    gossip->Tell({.version = {}, .epoch = node}, kMembers, kNowMs);
  }
  Exchange(a, b);
  Exchange(b, c);
  EXPECT_EQ(EpochOf(c, kA), 10U);
}

TEST(Gossip, TheLaterDigestIsRight) {
  Gossip a(kA, 1), b(kB, 1);
  a.Tell({.version = {}, .epoch = 10}, kMembers, kNowMs);
  b.Tell({}, kMembers, kNowMs);
  const GossipTell old = a.OnAsk(b.Ask());
  a.Tell({.version = {}, .epoch = 11}, kMembers, kNowMs);
  Exchange(a, b);
  b.OnTell(old, kNowMs);  // it comes late, and then again
  b.OnTell(old, kNowMs);
  EXPECT_EQ(EpochOf(b, kA), 11U);
}

// It begins to count anew, and an earlier life may have counted far.
TEST(Gossip, ANodeThatWasStartedAgainIsBelieved) {
  Gossip b(kB, 1);
  b.Tell({}, kMembers, kNowMs);
  Gossip before(kA, 1);
  for (int i = 0; i < 9; ++i) before.Tell({.version = {}, .epoch = 10}, kMembers, kNowMs);
  Exchange(before, b);
  Gossip after(kA, 2);
  after.Tell({.version = {}, .epoch = 11}, kMembers, kNowMs);
  Exchange(after, b);
  EXPECT_EQ(EpochOf(b, kA), 11U);
  EXPECT_EQ(EpochOf(after, kA), 11U) << "what it was in its earlier life is told to it";
}

TEST(Gossip, WhoIsNoMemberIsForgotten) {
  constexpr std::array<uint64_t, 2> kFewer = {kA, kB};
  Gossip a(kA, 1), c(kC, 1);
  a.Tell({}, kMembers, kNowMs);
  c.Tell({}, kMembers, kNowMs);
  Exchange(a, c);
  a.Tell({}, kFewer, kNowMs);
  Exchange(a, c);
  EXPECT_FALSE(a.nodes().contains(kC));
}

TEST(Gossip, NothingIsSaidTwice) {
  Gossip a(kA, 1), b(kB, 1);
  a.Tell({}, kMembers, kNowMs);
  b.Tell({}, kMembers, kNowMs);
  Exchange(a, b);
  const GossipTell tell = b.OnAsk(a.Ask());
  EXPECT_TRUE(tell.news.empty());
  EXPECT_TRUE(tell.missing.empty());
}

// The figures of docs/benchmarks/scaling.md, with a margin: tests/sim/gossip_table.cc prints them.
TEST(Gossip, ManyNodesLearnWhatIsNewAndWhoIsDead) {
  constexpr size_t kNodes = 40;
  for (uint64_t seed = 1; seed <= 5; ++seed) {
    GossipWorld world(kNodes, 0.2, seed);
    world.Run(30'000);
    for (size_t node = 0; node < kNodes; ++node) EXPECT_EQ(world.CountBurying(node), 0U) << seed;
    world.SetEpoch(0, 2);
    world.Crash(kNodes - 1);
    world.Run(8000);
    EXPECT_EQ(world.CountKnowing(0, 2), kNodes - 1) << seed;
    world.Run(8000);
    EXPECT_EQ(world.CountBurying(kNodes - 1), kNodes - 1) << seed;
  }
}

}  // namespace
}  // namespace kindred
