#include "replica/grants.h"

#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

namespace kindred {
namespace {

constexpr uint64_t kActorA = 10, kActorB = 11;
constexpr uint32_t kGrantedVnode = 7;

TEST(Grants, NobodyMayNameAnythingAtFirst) {
  Grants grants;
  EXPECT_FALSE(grants.Of(kGrantedVnode).Allows(kActorA, 1));
  EXPECT_FALSE(grants.Of(kGrantedVnode).Allows(0, 0)) << "nobody is no holder";
}

TEST(Grants, TheHolderMayNameWhatIsBelowItsTime) {
  Grants grants;
  const auto answer = grants.OnPrepare(kGrantedVnode, kActorA, 100, 200);
  EXPECT_TRUE(answer.granted);
  EXPECT_EQ(answer.log, (Grant{kActorA, 100, 200}));
  EXPECT_EQ(answer.since, 100u);
  EXPECT_TRUE(grants.Of(kGrantedVnode).Allows(kActorA, 199));
  EXPECT_FALSE(grants.Of(kGrantedVnode).Allows(kActorA, 200));
  EXPECT_FALSE(grants.Of(kGrantedVnode).Allows(kActorB, 150));
  EXPECT_FALSE(grants.Of(kGrantedVnode + 1).Allows(kActorA, 150));
}

TEST(Grants, ARenewalKeepsWhenItBegan) {
  Grants grants;
  grants.OnPrepare(kGrantedVnode, kActorA, 100, 200);
  const auto answer = grants.OnPrepare(kGrantedVnode, kActorA, 150, 250);
  EXPECT_TRUE(answer.granted);
  EXPECT_EQ(answer.since, 100u);
  EXPECT_TRUE(grants.Of(kGrantedVnode).Allows(kActorA, 249));
}

TEST(Grants, ARenewalAfterItRanOutIsUnbrokenIfNobodyElseAsked) {
  Grants grants;
  grants.OnPrepare(kGrantedVnode, kActorA, 100, 200);
  EXPECT_EQ(grants.OnPrepare(kGrantedVnode, kActorA, 900, 1000).since, 100u);
}

TEST(Grants, AShorterRenewalTakesNothingBack) {
  Grants grants;
  grants.OnPrepare(kGrantedVnode, kActorA, 100, 200);
  const auto answer = grants.OnPrepare(kGrantedVnode, kActorA, 110, 150);
  EXPECT_TRUE(answer.granted);
  EXPECT_FALSE(answer.log.has_value()) << "nothing has to be stored";
  EXPECT_TRUE(grants.Of(kGrantedVnode).Allows(kActorA, 199));
}

TEST(Grants, AnotherIsRefusedBelowTheHoldersTime) {
  Grants grants;
  grants.OnPrepare(kGrantedVnode, kActorA, 100, 200);
  const auto answer = grants.OnPrepare(kGrantedVnode, kActorB, 199, 300);
  EXPECT_FALSE(answer.granted);
  EXPECT_FALSE(answer.log.has_value());
  EXPECT_EQ(answer.refused_below, 200u);
  EXPECT_TRUE(grants.Of(kGrantedVnode).Allows(kActorA, 150)) << "the holder keeps what it has";
}

TEST(Grants, WhoTakesOverNamesLaterTimesOnly) {
  Grants grants;
  grants.OnPrepare(kGrantedVnode, kActorA, 100, 200);
  const auto answer = grants.OnPrepare(kGrantedVnode, kActorB, 200, 300);
  EXPECT_TRUE(answer.granted);
  EXPECT_EQ(answer.since, 200u);
  EXPECT_FALSE(grants.Of(kGrantedVnode).Allows(kActorA, 150))
      << "even below the old time it is too late";
  EXPECT_TRUE(grants.Of(kGrantedVnode).Allows(kActorB, 250));
}

TEST(Grants, WhoComesBackBeginsAnew) {
  Grants grants;
  grants.OnPrepare(kGrantedVnode, kActorA, 100, 200);
  grants.OnPrepare(kGrantedVnode, kActorB, 200, 300);
  EXPECT_EQ(grants.OnPrepare(kGrantedVnode, kActorA, 300, 400).since, 300u)
      << "the break can be seen";
}

TEST(Grants, WhatIsHeldForLongIsLoggedForLonger) {
  Grants grants;
  std::vector<uint64_t> logged;
  for (uint64_t from = 1000; from < 3000; from += 50) {
    const auto answer = grants.OnPrepare(kGrantedVnode, kActorA, from, from + 100);
    if (answer.log.has_value()) logged.push_back(answer.log->until);
    EXPECT_EQ(grants.Of(kGrantedVnode).until, from + 100)
        << "another may have it as soon as before";
    EXPECT_GE(logged.back(), from + 100);
    EXPECT_LE(logged.back(), from + std::max<uint64_t>(100, (from - 1000) / 2));
    EXPECT_LE(logged.back(), from + Grants::kLoggedMax * 100);
  }
  EXPECT_LT(logged.size(), 15u) << "of 40 renewals";
}

// However nodes ask, and whenever the replica forgets what it has not logged: times that may be
// named under one holder lie above all that the one before could name.
RC_GTEST_PROP(Grants, HoldersFollowEachOtherInTime, ()) {
  Grants grants;
  Grant logged;
  uint64_t named_max = 0, holder = 0;
  const auto asks = *rc::gen::inRange(1, 40);
  for (int i = 0; i < asks; ++i) {
    const auto actor = *rc::gen::inRange<uint64_t>(1, 4);
    const auto from = *rc::gen::inRange<uint64_t>(1, 100);
    const auto until = from + *rc::gen::inRange<uint64_t>(1, 30);
    const auto answer = grants.OnPrepare(kGrantedVnode, actor, from, until);
    if (answer.log.has_value()) logged = *answer.log;
    RC_ASSERT(logged.until >= grants.Of(kGrantedVnode).until);
    if (!answer.granted) {
      RC_ASSERT(holder != actor && from < answer.refused_below);
    } else {
      if (actor != holder) RC_ASSERT(from > named_max && answer.since == from);
      holder = actor;
      named_max = grants.Of(kGrantedVnode).until - 1;
    }
    if (*rc::gen::inRange(0, 8) == 0) {
      grants = Grants();
      grants.Restore(kGrantedVnode, logged);
    }
  }
}

TEST(Grants, WhatAnotherReplicaHasGrantedHoldsHere) {
  Grants grants;
  const auto log = grants.Heed(1, 7, 100);
  ASSERT_TRUE(log.has_value());
  EXPECT_EQ(*log, (Grant{7, 100, 100}));
  EXPECT_EQ(grants.OnPrepare(1, 8, 99, 200).refused_below, 100u);
  EXPECT_EQ(grants.OnPrepare(1, 7, 50, 150).since, 100u) << "before that it knows of nobody";
  EXPECT_FALSE(grants.Heed(1, 8, 150).has_value()) << "nothing new";
  EXPECT_TRUE(grants.OnPrepare(1, 8, 150, 200).granted);
}

TEST(Grants, AreStoredAsTheyAre) {
  const Grant grant{kActorA, 1000, 2003};
  Grant read;
  ASSERT_TRUE(Grant::Decode(grant.Encode(), &read));
  EXPECT_EQ(read, grant);
  EXPECT_FALSE(Grant::Decode(grant.Encode() + "x", &read));
  EXPECT_FALSE(Grant::Decode(grant.Encode().substr(1), &read));
  EXPECT_FALSE(Grant::Decode("", &read));
}

TEST(Grants, AMetaKeyNamesItsVnode) {
  uint32_t vnode = 0;
  ASSERT_TRUE(Grants::VnodeOfMetaKey(Grants::MetaKey(1023), &vnode));
  EXPECT_EQ(vnode, 1023u);
  EXPECT_FALSE(Grants::VnodeOfMetaKey("grant/", &vnode));
  EXPECT_FALSE(Grants::VnodeOfMetaKey("identity", &vnode));
  EXPECT_FALSE(Grants::VnodeOfMetaKey(Grants::MetaKey(1) + "x", &vnode));
}

TEST(Grants, WhatWasStoredHoldsAgain) {
  Grants grants;
  grants.Restore(kGrantedVnode, {kActorA, 100, 200});
  EXPECT_TRUE(grants.Of(kGrantedVnode).Allows(kActorA, 150));
  EXPECT_FALSE(grants.OnPrepare(kGrantedVnode, kActorB, 150, 300).granted);
}

}  // namespace
}  // namespace kindred
