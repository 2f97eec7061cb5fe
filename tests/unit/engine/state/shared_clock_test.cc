// What a node makes of the clocks that others tell of, and of its own.

#include <gtest/gtest.h>

#include "base/random.h"
#include "request/locate.h"
#include "state/boot.h"
#include "tests/fixtures/node_fixture.h"

namespace kindred {
namespace {

class SharedClockTest : public NodeFixture {
 protected:
  // A peer's answer to a heartbeat of this moment.
  void Tell(Peer from, int64_t ahead_ms) {
    HeartbeatSeen seen;
    seen.clock = TimeOfMs(now_ms_);
    const uint64_t wall_ms = now_ms_ + static_cast<uint64_t>(ahead_ms);
    seen.clocks = {now_ms_, wall_ms, now_ms_};
    Answer(from, std::move(seen));
  }
  size_t PrimaryOfHowMany(Peer peer) {
    size_t vnodes = 0;
    for (uint32_t vnode = 0; vnode < node_->view().topology().vnode_count(); ++vnode) {
      vnodes += node_->view().PrimaryOf(vnode) == peer ? 1 : 0;
    }
    return vnodes;
  }
};

TEST_F(SharedClockTest, HeartbeatsTellTheWallClockAndTheAnswerRepeatsWhenItWasAsked) {
  Start(3);
  shared_->cluster().OnWallClock(now_ms_ + 700, now_ms_);
  node_->OnTick(now_ms_);
  const auto told = Sent<Heartbeat>();
  ASSERT_EQ(told.size(), 2u);
  EXPECT_EQ(told[0].second.clocks, (Clocks{now_ms_, now_ms_ + 700, 0}));
  Heartbeat asked;
  asked.clocks.asked_ms = 42;
  Receive(1, std::move(asked));
  const Outbox out = ServeDisk();
  ASSERT_EQ(out.answers.size(), 2u);
  EXPECT_TRUE(out.answers[0].message.Is<ClusterVersion>());
  EXPECT_EQ(out.answers[1].message.Get<HeartbeatSeen>().clocks.asked_ms, 42u);
}

TEST_F(SharedClockTest, APeerWhoseClockIsOffIsNoPrimaryAndIsSentNoWrites) {
  Start(3);
  Tell(1, 0), Tell(2, 150'000);
  EXPECT_EQ(PrimaryOfHowMany(2), 0u);
  EXPECT_FALSE(node_->view().alive(2));
  EXPECT_TRUE(node_->view().link_up(2));
  Tell(2, 0);
  EXPECT_GT(PrimaryOfHowMany(2), 0u);
}

TEST_F(SharedClockTest, ANodeWhoseOwnClockIsOffStandsAsideAsLongAsOthersAreThere) {
  Start(3);
  Tell(1, 0), Tell(2, 0);
  shared_->cluster().OnWallClock(now_ms_ + 150'000, now_ms_);
  EXPECT_EQ(PrimaryOfHowMany(kSelf), 0u);
  EXPECT_EQ(shared_->time().own_clock().state, ClusterClock::State::kOff);
  EXPECT_EQ(shared_->time().own_clock().off_ms, 150'000);
  EXPECT_EQ(shared_->clock().TimeMs(now_ms_), now_ms_) << "it knows the time all the same";
  node_->OnLinkDown(1, now_ms_);
  node_->OnLinkDown(2, now_ms_);
  EXPECT_EQ(PrimaryOfHowMany(kSelf), 8u) << "nobody else is left";
  node_->OnLinkUp(1, now_ms_);
  EXPECT_EQ(PrimaryOfHowMany(kSelf), 0u);
  shared_->cluster().OnWallClock(now_ms_, now_ms_);
  EXPECT_GT(PrimaryOfHowMany(kSelf), 0u);
}

// All replicas would lose them.
TEST_F(SharedClockTest, AMemberThatHasJustStartedBuriesNothingByItsOwnClock) {
  Start(3);
  std::string record_key;
  LocateKey(node_->view().topology(), "lock", 0, &record_key);
  Version lock;
  lock.dot = {9, TimeOfMs(now_ms_)};
  lock.kind = Kind::kString;
  lock.expires_ms = now_ms_ + 30'000;
  Receive(1, Replicate{0, record_key, Put({}, {}, lock), TimeOfMs(now_ms_)});
  ServeDisk();

  const uint64_t right_ms = std::exchange(now_ms_, now_ms_ + 40'000);
  Random random(8);
  auto booted = Boot(store_, BootOptions(), now_ms_, random);
  ASSERT_TRUE(booted.ok());
  node_.reset();
  shared_ = std::make_unique<Shared>(settings_, store_, booted->identity);
  shared_->cluster().OnWallClock(now_ms_, now_ms_);
  node_ = std::make_unique<Node>(*shared_, 0, 1);
  const auto sweep = [this] {
    now_ms_ += 1000;
    node_->OnTick(now_ms_);
    while (!ServeDisk().scans.empty()) continue;
    store_.Sync();
    return store_.Scan({Column::kExpiry, {}, {}}).empty();
  };
  EXPECT_FALSE(sweep());
  HeartbeatSeen seen;
  seen.clocks = {now_ms_, right_ms + 1000, right_ms + 1000};
  Answer(1, seen);
  EXPECT_FALSE(sweep()) << "it knows the time now";
  now_ms_ += 30'000;
  EXPECT_TRUE(sweep());
}

TEST_F(SharedClockTest, ATtlCountsFromTheArrivalOfItsCommandInALongTurn) {
  Start(1);
  node_->SetArrival(now_ms_ + 30);
  EXPECT_EQ(Run({"set", "k", "v", "px", "1000"}).text, "OK");
  now_ms_ += 30;
  EXPECT_EQ(Run({"pttl", "k"}).integer, 1000);
}

TEST_F(SharedClockTest, ALongTurnDistortsNoComparisonOfClocks) {
  Start(3);
  node_->SetArrival(now_ms_ + 30);
  Tell(1, 20), Tell(2, 20);
  EXPECT_EQ(shared_->clock().TimeMs(now_ms_ + 30), now_ms_ + 30);
  Receive(1, Heartbeat());
  const Outbox out = ServeDisk();
  ASSERT_FALSE(out.answers.empty());
  EXPECT_EQ(out.answers.back().message.Get<HeartbeatSeen>().clocks.wall_ms, now_ms_ + 30);
}

TEST_F(SharedClockTest, TheTimeFollowsAClockThatIsSetBackALittleWithoutAStepBack) {
  Start(1);
  shared_->cluster().OnWallClock(now_ms_, now_ms_);
  uint64_t before_ms = 0;
  for (int i = 1; i <= 2000; ++i) {
    ++now_ms_;
    if (i % 100 == 0) shared_->cluster().OnWallClock(now_ms_ - 500, now_ms_);
    const uint64_t time_ms = shared_->clock().TimeMs(now_ms_);
    ASSERT_GE(time_ms, std::exchange(before_ms, time_ms));
  }
  EXPECT_EQ(before_ms, now_ms_ - 500);
}

TEST_F(SharedClockTest, KeysExpireByTheClustersTime) {
  Start(1);
  EXPECT_EQ(Run({"set", "k", "v", "px", "1000"}).text, "OK");
  shared_->cluster().OnWallClock(now_ms_ - 3'600'000, now_ms_);
  EXPECT_EQ(Run({"pttl", "k"}).integer, 1000);
  EXPECT_EQ(Run({"pexpiretime", "k"}).integer, static_cast<int64_t>(now_ms_) + 1000 - 3'600'000);
  shared_->cluster().OnWallClock(now_ms_ + 1000, now_ms_);
  EXPECT_EQ(Run({"get", "k"}).type, ReplyNode::Type::kNil) << "that much time has passed";
}

}  // namespace
}  // namespace kindred
