#include "state/cache_generations.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "tests/fixtures/node_fixture.h"
#include "topology/planner.h"

namespace kindred {
namespace {

constexpr Peer kNear = 1, kFar = 2;
constexpr uint64_t kLife = 100;
constexpr uint64_t kView = 4;
constexpr uint32_t kVnodes = 8;

using Peers = std::vector<Peer>;

// Three nodes of which this is the first. It is the primary of some vnodes, for which the near peer
// vouches as long as it is alive, then the far one; for the others their primaries do.
std::shared_ptr<const ClusterView> ViewOf(uint64_t version, bool near_is_alive = true) {
  std::vector<NodeInfo> nodes;
  for (uint16_t i = 0; i < 3; ++i) {
    nodes.push_back(InfoAt(static_cast<uint16_t>(7001 + i)));
    nodes.back().id = std::string(40, static_cast<char>('a' + i));
  }
  Topology topology = PlanFirst(nodes[0], 3, kVnodes);
  for (size_t i = 1; i < nodes.size(); ++i) topology = *PlanJoin(topology, nodes[i]);
  const auto peer_of = [](const NodeInfo& node) { return static_cast<Peer>(node.id[0] - 'a'); };
  std::vector<ClusterView::PeerState> states(3, {true, true});
  states[kNear] = {near_is_alive, near_is_alive};
  return std::make_shared<const ClusterView>(std::make_shared<const Topology>(topology), peer_of,
                                             states, version);
}

class CacheGenerationsTest : public testing::Test {
 protected:
  void SetUp() override { generations_.OnView(ViewOf(kView)); }

  static Lease LeaseOf(const Standing& standing, std::vector<uint32_t> changed = {}) {
    Lease lease;
    lease.standing = standing;
    lease.changed = std::move(changed);
    return lease;
  }

  // Which vnodes are not in the generation any more that they were in when this was asked last.
  std::set<uint32_t> Left() {
    std::set<uint32_t> left;
    for (uint32_t vnode = 0; vnode < kVnodes; ++vnode) {
      if (generations_.Of(vnode) != was_[vnode]) left.insert(vnode);
      was_[vnode] = generations_.Of(vnode);
    }
    return left;
  }
  // Those for which the peer vouches.
  std::set<uint32_t> VnodesOf(Peer peer, bool near_is_alive = true) {
    std::set<uint32_t> vnodes;
    const auto view = ViewOf(kView, near_is_alive);
    for (uint32_t vnode = 0; vnode < kVnodes; ++vnode) {
      if (view->VouchersOf(vnode).front() == peer) vnodes.insert(vnode);
    }
    EXPECT_FALSE(vnodes.empty());
    return vnodes;
  }

  std::optional<uint64_t> Join(uint32_t vnode, const std::vector<std::pair<Peer, Standing>>& told,
                               uint64_t view_version = kView) {
    return generations_.Join(vnode, view_version, told);
  }

  CacheGenerations generations_;
  uint64_t was_[kVnodes] = {};
};

// --- numbers

TEST_F(CacheGenerationsTest, NoneIsZeroAndNoneIsThereTwice) {
  std::set<uint64_t> seen;
  for (uint32_t vnode = 0; vnode < kVnodes; ++vnode) seen.insert(generations_.Of(vnode));
  for (int i = 0; i < 3; ++i) {
    generations_.Leave(5);
    seen.insert(generations_.Of(5));
  }
  EXPECT_EQ(seen.size(), kVnodes + 3u);
  EXPECT_FALSE(seen.contains(0));
}

TEST_F(CacheGenerationsTest, TheVeryFirstOnesAreNotZeroEither) {
  EXPECT_NE(CacheGenerations().Of(0), 0u);
}

TEST_F(CacheGenerationsTest, WhatHasHappenedHereEndsTheGenerationOfItsVnodeOnly) {
  Left();
  generations_.Leave(5);
  EXPECT_EQ(Left(), (std::set<uint32_t>{5}));
}

TEST_F(CacheGenerationsTest, AnotherViewIsKnownByItsVersionAndEndsThoseForWhichAnotherVouches) {
  Left();
  generations_.OnView(ViewOf(kView + 1));
  EXPECT_TRUE(Left().empty());
  EXPECT_EQ(generations_.view_version(), kView + 1);
  generations_.OnView(ViewOf(kView + 2, false));
  EXPECT_EQ(Left(), VnodesOf(kNear));
}

// --- what others tell

TEST_F(CacheGenerationsTest, TheFirstWordOfAPeerEndsAllThatItVouchesFor) {
  EXPECT_EQ(generations_.Known(kNear), Standing());
  Left();
  EXPECT_TRUE(generations_.Hear(kNear, LeaseOf({kLife, 3, 1})));
  EXPECT_EQ(Left(), VnodesOf(kNear));
  EXPECT_EQ(generations_.Known(kNear), (Standing{kLife, 3, 1}));
  EXPECT_EQ(generations_.Known(kFar), Standing());
}

TEST_F(CacheGenerationsTest, AVnodeThatHasChangedThereIsLeft) {
  generations_.Hear(kNear, LeaseOf({kLife, 3, 1}));
  Left();
  EXPECT_TRUE(generations_.Hear(kNear, LeaseOf({kLife, 5, 1}, {2, 6})));
  EXPECT_EQ(Left(), (std::set<uint32_t>{2, 6}));
  EXPECT_EQ(generations_.Known(kNear), (Standing{kLife, 5, 1}));
}

TEST_F(CacheGenerationsTest, ChangesThatAreNotKnownOneByOneEndAll) {
  generations_.Hear(kNear, LeaseOf({kLife, 3, 1}));
  Left();
  Lease lease = LeaseOf({kLife, 3, 2});
  lease.all = true;
  EXPECT_TRUE(generations_.Hear(kNear, lease));
  EXPECT_EQ(Left(), VnodesOf(kNear));
  EXPECT_EQ(generations_.Known(kNear), (Standing{kLife, 3, 2}));
}

TEST_F(CacheGenerationsTest, ANewLifeEndsAllAndIsCountedAnew) {
  generations_.Hear(kNear, LeaseOf({kLife, 3, 1}));
  Left();
  EXPECT_TRUE(generations_.Hear(kNear, LeaseOf({kLife + 1, 0, 0})));
  EXPECT_EQ(Left(), VnodesOf(kNear));
  EXPECT_EQ(generations_.Known(kNear), (Standing{kLife + 1, 0, 0}));
}

TEST_F(CacheGenerationsTest, TheSameStandingEndsNothing) {
  generations_.Hear(kNear, LeaseOf({kLife, 3, 1}));
  Left();
  EXPECT_TRUE(generations_.Hear(kNear, LeaseOf({kLife, 3, 1})));
  EXPECT_TRUE(Left().empty());
}

TEST_F(CacheGenerationsTest, AnOlderStandingSaysNothingNew) {
  generations_.Hear(kNear, LeaseOf({kLife, 5, 1}));
  Left();
  Lease lease = LeaseOf({kLife, 4, 1}, {2});
  lease.all = true;
  EXPECT_TRUE(generations_.Hear(kNear, lease));
  EXPECT_TRUE(Left().empty());
  EXPECT_EQ(generations_.Known(kNear), (Standing{kLife, 5, 1}));
}

TEST_F(CacheGenerationsTest, AWordFromAnEarlierLifeIsNone) {
  generations_.Hear(kNear, LeaseOf({kLife, 3, 1}));
  Left();
  EXPECT_FALSE(generations_.Hear(kNear, LeaseOf({kLife - 1, 9, 9}, {2})));
  EXPECT_TRUE(Left().empty());
  EXPECT_EQ(generations_.Known(kNear), (Standing{kLife, 3, 1}));
}

TEST_F(CacheGenerationsTest, WhoIsForgottenHasToBeHeardAnew) {
  generations_.Hear(kNear, LeaseOf({kLife, 3, 1}));
  Left();
  generations_.Forget(kNear);
  EXPECT_EQ(Left(), VnodesOf(kNear));
  EXPECT_EQ(generations_.Known(kNear), Standing());
  EXPECT_FALSE(Join(5, {{kNear, {kLife, 3, 1}}}).has_value());
  EXPECT_TRUE(generations_.Hear(kNear, LeaseOf({kLife, 3, 1})));
  EXPECT_EQ(Left(), VnodesOf(kNear)) << "much may have happened between";
}

// --- joining

TEST_F(CacheGenerationsTest, WhatIsTheSameAtPeersOfKnownStandingsJoinsTheGenerationOfItsVnode) {
  generations_.Hear(kNear, LeaseOf({kLife, 3, 1}));
  generations_.Hear(kFar, LeaseOf({kLife, 7, 0}));
  EXPECT_EQ(Join(5, {{kNear, {kLife, 3, 1}}}), generations_.Of(5));
  EXPECT_EQ(Join(5, {{kNear, {kLife, 3, 1}}, {kFar, {kLife, 7, 0}}}), generations_.Of(5));
  EXPECT_FALSE(generations_.WantsToHear());
}

TEST_F(CacheGenerationsTest, NewsThatHaveNotBeenHeardYetEndTheGenerationWhenTheyAre) {
  generations_.Hear(kFar, LeaseOf({kLife, 7, 0}));
  EXPECT_EQ(Join(5, {{kFar, {kLife, 8, 0}}}), generations_.Of(5));
  EXPECT_EQ(Join(5, {{kFar, {kLife, 7, 1}}}), generations_.Of(5));
  EXPECT_FALSE(generations_.WantsToHear());
  Left();
  generations_.Hear(kFar, LeaseOf({kLife, 8, 0}, {5}));
  EXPECT_EQ(Left(), (std::set<uint32_t>{5}));
}

TEST_F(CacheGenerationsTest, WhatWasTheSameBeforeNewsThatHaveBeenHeardDoesNotJoin) {
  generations_.Hear(kFar, LeaseOf({kLife, 7, 1}));
  EXPECT_FALSE(Join(5, {{kFar, {kLife, 6, 1}}}).has_value());
  EXPECT_FALSE(Join(5, {{kFar, {kLife, 7, 0}}}).has_value());
}

TEST_F(CacheGenerationsTest, WhoHasBegunAnotherLifeIsToBeHeard) {
  generations_.Hear(kNear, LeaseOf({kLife, 3, 1}));
  generations_.Hear(kFar, LeaseOf({kLife, 7, 0}));
  EXPECT_FALSE(Join(5, {{kNear, {kLife, 3, 1}}, {kFar, {kLife + 1, 7, 0}}}).has_value());
  EXPECT_EQ(generations_.TakeToHear(), Peers{kFar});
}

TEST_F(CacheGenerationsTest, AllWhoAreNotKnownAreToBeHeardOnce) {
  EXPECT_FALSE(Join(5, {{kFar, {kLife, 7, 0}}, {kNear, {kLife, 3, 1}}}).has_value());
  EXPECT_FALSE(Join(6, {{kFar, {kLife, 7, 0}}}).has_value());
  EXPECT_EQ(generations_.TakeToHear(), (Peers{kNear, kFar}));
  EXPECT_FALSE(generations_.WantsToHear());
  EXPECT_TRUE(generations_.TakeToHear().empty());
}

TEST_F(CacheGenerationsTest, ATurnThatLooksAtAnotherViewJoinsNothing) {
  generations_.Hear(kNear, LeaseOf({kLife, 3, 1}));
  const Standing known = {kLife, 3, 1};
  EXPECT_FALSE(Join(5, {{kNear, known}}, kView - 1).has_value());
  EXPECT_FALSE(Join(5, {{kNear, known}}, kView + 1).has_value());
  EXPECT_FALSE(generations_.WantsToHear()) << "hearing the peer would not help";
}

TEST_F(CacheGenerationsTest, APeerIsHeardBecauseSomebodyWantsIt) {
  EXPECT_FALSE(generations_.WantsToHear());
  generations_.WantToHear(kFar);
  EXPECT_TRUE(generations_.WantsToHear());
  EXPECT_EQ(generations_.TakeToHear(), Peers{kFar});
}

}  // namespace
}  // namespace kindred
