// The peers run the previous release, so no commit record has to be played.
// tests/sim/holds_test.cc has flushes with one.
#include "hold/flusher.h"

#include <gtest/gtest.h>

#include <string>

#include "tests/fixtures/node_fixture.h"

namespace kindred {
namespace {

class FlusherTest : public NodeFixture {
 protected:
  void SetUp() override {
    settings_.unknown_peer_version = kOldestMessageVersion;
    Start(3);
  }

  std::string ReplyTo(const Submitted& submitted) {
    std::string reply;
    for (const Outbox::Reply& each : ServeDisk().replies) {
      if (each.request == submitted.id) reply = each.bytes;
    }
    return reply;
  }

  std::string reply_;
};

TEST_F(FlusherTest, TrackingClientsHearOfAFlushOnce) {
  shared_->channels().SetInterests(kWantsChanges, kWantsChanges);
  for (const uint64_t time : {uint64_t{0}, TimeOfMs(now_ms_), TimeOfMs(now_ms_)})
    Receive(1, Flush{1, 1, time});
  EXPECT_EQ(ServeDisk().changed.size(), 1u);
}

TEST_F(FlusherTest, AFlushDoesNotWaitForWhoHasFallenSilent) {
  const Submitted submitted = Submit({"FLUSHALL"}, &reply_);
  for (const auto& [peer, hold] : Sent<Flush>()) Answer(peer, Flushed{hold.id, 0});
  const auto told = Sent<Flush>();
  ASSERT_EQ(told.size(), 2u);
  Answer(1, Flushed{told[0].second.id, 0});
  EXPECT_EQ(ReplyTo(submitted), "") << "peer 2 may still answer";
  for (uint64_t ms = 0; ms <= settings_.suspect_after_ms; ms += 100) {
    now_ms_ += 100;
    Answer(1, DecidedNews{});
    node_->OnTick(now_ms_);
  }
  EXPECT_EQ(ReplyTo(submitted), "+OK\r\n");
}

TEST_F(FlusherTest, ALinkThatBreaksDoesNotRepeatAFlush) {
  const Submitted submitted = Submit({"FLUSHALL"}, &reply_);
  for (const auto& [peer, hold] : Sent<Flush>()) Answer(peer, Flushed{hold.id, 0});
  const Flush install = Sent<Flush>().at(0).second;
  node_->OnLinkDown(2, now_ms_);
  Answer(1, Flushed{install.id, 0});
  EXPECT_EQ(ReplyTo(submitted), "+OK\r\n");
  EXPECT_EQ(shared_->flushes().flushed(0), install.time);
}

TEST_F(FlusherTest, AFlushThatLosesItsMajorityEndsItsHold) {
  const Submitted submitted = Submit({"FLUSHALL"}, &reply_);
  EXPECT_NE(shared_->holds().flushed_dbs(), 0);
  for (const Peer peer : {1, 2}) node_->OnLinkDown(peer, now_ms_);
  EXPECT_TRUE(ReplyTo(submitted).ends_with("nothing was done\r\n"));
  EXPECT_EQ(shared_->holds().flushed_dbs(), 0);
}

TEST_F(FlusherTest, CommandsWaitForAHoldOfTheirDatabaseUntilItLapses) {
  consistency_.read = Level::Local();
  Receive(1, Flush{.id = 1, .dbs = 2, .hold = 7, .begins_hold = true});
  EXPECT_TRUE(Submit({"GET", "k"}, &reply_).done);
  Receive(1, Flush{.id = 2, .dbs = 1, .hold = 8, .begins_hold = true});
  const Submitted held = Submit({"GET", "k"}, &reply_);
  ASSERT_FALSE(held.done);
  node_->OnTick(now_ms_ += 4 * settings_.heartbeat_ms - 1);
  EXPECT_EQ(ReplyTo(held), "");
  node_->OnTick(++now_ms_);
  EXPECT_EQ(ReplyTo(held), "$-1\r\n");
}

class FlushTimeTest : public FlusherTest {
 protected:
  void SetUp() override {
    settings_.max_clock_drift_ms = 500;
    FlusherTest::SetUp();
  }

  // FLUSHALL, heard by both peers, whose clocks are as those of the flush before; its time.
  uint64_t Flush(std::string* reply) {
    reply->clear();
    const Submitted submitted = Submit({"FLUSHALL"}, reply);
    uint64_t time = 0;
    for (const auto& [peer, hold] : Sent<kindred::Flush>()) Answer(peer, Flushed{hold.id, last_});
    for (const Outbox::Reply& each : node_->outbox().replies) *reply = each.bytes;
    for (const auto& [peer, flush] : Sent<kindred::Flush>()) {
      time = flush.time;
      Answer(peer, Flushed{flush.id, last_});
    }
    last_ = time;
    for (const Outbox::Reply& each : ServeDisk().replies) {
      if (each.request == submitted.id) *reply = each.bytes;
    }
    return time;
  }

  uint64_t last_ = 0;
};

TEST_F(FlushTimeTest, FlushesThatFollowEachOtherDoNotRunAheadOfTheWallClock) {
  for (int i = 0; i < 2'000; ++i) {
    ++now_ms_;
    std::string reply;
    ASSERT_LE(Flush(&reply), TimeOfMs(now_ms_ + 11));
    ASSERT_EQ(reply, "+OK\r\n") << i;
  }
}

TEST_F(FlushTimeTest, AFlushHasRoomAheadOfTheClustersTime) {
  constexpr uint64_t kAheadMs = 3'600'000;
  shared_->clock().SetTime(kAheadMs);
  std::string reply;
  EXPECT_GE(Flush(&reply), TimeOfMs(now_ms_ + kAheadMs + 10));
}

TEST_F(FlushTimeTest, AFlushThatNobodyWouldBelieveIsNotBegun) {
  std::string reply;
  while (const uint64_t time = Flush(&reply)) {
    ASSERT_LE(time, TimeOfMs(now_ms_ + settings_.max_clock_drift_ms + 4 * settings_.grant_ms + 1));
  }
  EXPECT_EQ(reply, "-TRYAGAIN times are too far ahead; nothing was done\r\n");
  now_ms_ += 2;
  EXPECT_NE(Flush(&reply), 0u);
  EXPECT_EQ(reply, "+OK\r\n");
}

}  // namespace
}  // namespace kindred
