#include "replica/leases.h"

#include <gtest/gtest.h>

#include <array>
#include <vector>

namespace kindred {
namespace {

constexpr Peer kNear = 1, kFar = 2;
constexpr std::array<Peer, 3> kReplicas = {kSelf, kNear, kFar};
constexpr std::array<Peer, 1> kOnlyFar = {kFar};
constexpr uint64_t kMs = 1000;

class LeasesTest : public testing::Test {
 protected:
  // The closed vnodes.
  std::vector<uint32_t> Give(Peer peer) {
    std::vector<uint32_t> closed;
    EXPECT_EQ(leases_.Give(peer, now_us_, &closed), 40 * kMs);
    return closed;
  }
  bool Close(uint32_t vnode) { return leases_.Close(vnode, kReplicas, now_us_); }

  Leases leases_{40, false};
  uint64_t now_us_ = 1;
};

TEST_F(LeasesTest, WhoHasOneMayReadUntilItEnds) {
  Give(kNear);
  const uint64_t until_us = now_us_ + 40 * kMs;
  now_us_ = until_us - 1;
  const auto readers = leases_.ReadersOf(kReplicas, now_us_);
  ASSERT_EQ(readers.size(), 1u);
  EXPECT_EQ(readers[0].peer, kNear);
  EXPECT_EQ(readers[0].until_us, until_us);
  EXPECT_TRUE(leases_.ReadersOf(kOnlyFar, now_us_).empty());
  EXPECT_TRUE(leases_.ReadersOf(kReplicas, until_us).empty());
}

TEST_F(LeasesTest, AVnodeThatIsToChangeHandsWaitsOnceHoweverManyAreGivenSince) {
  EXPECT_FALSE(Close(5)) << "nobody reads it";
  Give(kNear);
  now_us_ += 10 * kMs;
  EXPECT_TRUE(Close(5));
  EXPECT_EQ(Give(kNear), std::vector<uint32_t>{5});
  now_us_ += 30 * kMs - 1;
  EXPECT_TRUE(Close(5));
  ++now_us_;
  EXPECT_FALSE(Close(5)) << "the lease that had it has ended";
  EXPECT_TRUE(Close(6)) << "the other one has this one";
}

TEST_F(LeasesTest, OnlyThoseWhoCountOnItAreWaitedFor) {
  Give(kNear);
  EXPECT_FALSE(leases_.Close(5, kOnlyFar, now_us_));
  Give(kFar);
  EXPECT_TRUE(leases_.Close(5, kOnlyFar, now_us_));
}

TEST_F(LeasesTest, AVnodeThatHasChangedHandsIsInThemAgain) {
  Give(kNear);
  Close(5);
  leases_.Open(5);
  EXPECT_TRUE(Give(kNear).empty());
}

TEST_F(LeasesTest, AVnodeThatNobodyAsksForAnyMoreIsInThemAgain) {
  Give(kNear);
  Close(5);
  now_us_ += 500 * kMs - 1;
  EXPECT_EQ(Give(kNear), std::vector<uint32_t>{5});
  ++now_us_;
  EXPECT_TRUE(Give(kNear).empty());
}

TEST_F(LeasesTest, NoneIsGivenWhileTheyAreSuspended) {
  leases_.Suspend(now_us_ + 10);
  leases_.Suspend(now_us_ + 5);
  std::vector<uint32_t> closed;
  now_us_ += 9;
  EXPECT_TRUE(leases_.IsSuspended(now_us_));
  EXPECT_EQ(leases_.Give(kNear, now_us_, &closed), 0u);
  ++now_us_;
  EXPECT_FALSE(leases_.IsSuspended(now_us_));
  Give(kNear);
}

TEST_F(LeasesTest, ALeaseToAnotherSiteIsLongerButEndsBeforeTheNextLifeForgetsIt) {
  std::vector<uint32_t> closed;
  EXPECT_GT(Leases::UsableUs(leases_.Give(kFar, now_us_, &closed, 150)), 2 * 150 * kMs);
  const uint64_t longest_us = leases_.Give(kFar, now_us_, &closed, 10'000);
  Leases again(40, true, Leases::kFarMsMax);
  again.BeginAt(now_us_);
  EXPECT_TRUE(again.IsYoung(now_us_ + longest_us - 1));
  EXPECT_FALSE(again.IsYoung(now_us_ + longest_us));
}

TEST_F(LeasesTest, AfterAStartAnyoneMayHaveOneOfAnEarlierLife) {
  Leases again(40, true);
  again.BeginAt(now_us_);
  now_us_ += Leases::kMsMax * kMs - 1;
  EXPECT_TRUE(again.IsYoung(now_us_));
  EXPECT_EQ(again.ReadersOf(kReplicas, now_us_).size(), 2u);
  EXPECT_TRUE(again.Close(5, kOnlyFar, now_us_));
  ++now_us_;
  EXPECT_FALSE(again.IsYoung(now_us_));
  EXPECT_TRUE(again.ReadersOf(kReplicas, now_us_).empty());
  EXPECT_FALSE(again.Close(5, kOnlyFar, now_us_));
  EXPECT_FALSE(leases_.IsYoung(1)) << "this one had no earlier life";
}

TEST_F(LeasesTest, WithoutThemNobodyIsWaitedFor) {
  Leases none(0, true);
  std::vector<uint32_t> closed;
  EXPECT_FALSE(none.IsYoung(now_us_));
  EXPECT_TRUE(none.ReadersOf(kReplicas, now_us_).empty());
  EXPECT_FALSE(none.Close(5, kReplicas, now_us_));
  EXPECT_EQ(none.Give(kNear, now_us_, &closed), 0u);
}

}  // namespace
}  // namespace kindred
