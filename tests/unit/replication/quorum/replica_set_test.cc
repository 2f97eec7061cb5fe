#include "quorum/replica_set.h"

#include <gtest/gtest.h>

#include <vector>

namespace kindred {
namespace {

PeerList Peers(std::initializer_list<Peer> peers) {
  PeerList list;
  for (Peer peer : peers) list.push_back(peer);
  return list;
}

// 3 takes the place of 2.
const ReplicaSet kMoving(1, Peers({0, 1, 2}), {}, Peers({0, 1, 3}));

TEST(ReplicaSet, AMajorityWhileDataMovesIsOneOfTheOldAndOfTheNew) {
  EXPECT_TRUE(kMoving.IsMajority(Peers({0, 1})));
  EXPECT_TRUE(kMoving.IsMajority(Peers({0, 2, 3})));
  EXPECT_FALSE(kMoving.IsMajority(Peers({0, 2}))) << "the new ones could do without them";
  EXPECT_FALSE(kMoving.IsMajority(Peers({1, 3}))) << "so could the old ones";
}

TEST(ReplicaSet, WhoIsToHoldAVnodeVotesBeforeItCounts) {
  EXPECT_TRUE(kMoving.Has(3));
  EXPECT_TRUE(kMoving.Votes(3));
  EXPECT_FALSE(kMoving.Counts(3));
  EXPECT_TRUE(kMoving.HasToFill(3));
  EXPECT_FALSE(kMoving.HasToFill(0));
  EXPECT_FALSE(kMoving.Suffice(Peers({3}), 1)) << "what it has goes if nothing comes of the move";
  EXPECT_TRUE(kMoving.Suffice(Peers({2}), 1));
  EXPECT_EQ(kMoving.n(), 3u);
  EXPECT_EQ(kMoving.size(), 4u);
}

TEST(ReplicaSet, WhoIsFilledFromTheseLacksNothingThatAMajorityHas) {
  EXPECT_TRUE(kMoving.MeetsEachMajority(Peers({0, 2})));
  EXPECT_FALSE(kMoving.MeetsEachMajority(Peers({0, 3})));
}

// A majority of three could lack what three of five had.
TEST(ReplicaSet, WhereThereWillBeFewerEachOfThemIsFilled) {
  const ReplicaSet fewer(1, Peers({0, 1, 2, 3, 4}), {}, Peers({0, 1, 2}));
  EXPECT_TRUE(fewer.HasToFill(0));
  EXPECT_FALSE(fewer.HasToFill(4));
  EXPECT_FALSE(fewer.IsMajority(Peers({2, 3, 4})));
  EXPECT_TRUE(fewer.IsMajority(Peers({1, 2, 3})));
}

TEST(ReplicaSet, TheSameSetTwiceIsOne) {
  EXPECT_EQ(ReplicaSet(1, Peers({0, 1, 2}), {}, Peers({2, 1, 0})), ReplicaSet(1, Peers({0, 1, 2})));
}

}  // namespace
}  // namespace kindred
