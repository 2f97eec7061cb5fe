#include "channels/event_delivery.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

namespace kindred {
namespace {

class EventDeliveryTest : public testing::Test {
 protected:
  static constexpr Peer kListener = 1;

  EventDeliveryTest() { Subscribe(/*life=*/1); }

  void Subscribe(uint64_t life) {
    directory_.OnNews(kListener, {.life = life, .items = {{ChannelKind::kChannel, "c", 1}}});
  }
  uint64_t Send(std::string key, uint64_t version = 1) {
    Outbox out;
    delivery_.Send("c", std::move(key), version, 0, &out);
    return out.sends.at(0).message.Get<Publish>().id;
  }
  // The keys that are sent again within two rounds.
  std::vector<std::string> Resent(bool is_alive = true) {
    Outbox out;
    for (int round = 0; round < 2; ++round) {
      out = Outbox();
      now_ms_ += EventDelivery::kResendMs;
      delivery_.OnTick(
          now_ms_, members_, [is_alive](Peer) { return is_alive; }, &out);
    }
    std::vector<std::string> keys;
    keys.reserve(out.sends.size());
    for (const auto& send : out.sends) keys.push_back(send.message.Get<Publish>().message);
    return keys;
  }

  ChannelDirectory directory_;
  EventDelivery delivery_{directory_, true, true};
  std::vector<Peer> members_ = {kSelf, kListener};
  uint64_t now_ms_ = 0;
};

TEST_F(EventDeliveryTest, WhatIsNotAnsweredIsSentAgainWhenTheNodeIsBack) {
  Send("a");
  delivery_.OnPublished(kListener, Send("b"));
  Send("c");
  EXPECT_TRUE(Resent(/*is_alive=*/false).empty());
  EXPECT_EQ(Resent(), (std::vector<std::string>{"a", "c"}));
  EXPECT_TRUE(delivery_.IsWaiting([](Peer) { return true; }));
}

TEST_F(EventDeliveryTest, ANodeThatHasRestartedGetsNothingOfItsEarlierLife) {
  Send("a");
  Subscribe(/*life=*/2);
  EXPECT_TRUE(Resent().empty());
}

TEST_F(EventDeliveryTest, AMemberThatWasJustMetGetsAllUntilItsSubscriptionsAreKnown) {
  members_.push_back(2);
  Resent();
  delivery_.OnPublished(kListener, Send("a"));
  directory_.OnNews(2, {.life = 7});
  EXPECT_EQ(Resent(), std::vector<std::string>{"a"});
  now_ms_ += EventDelivery::kMeetingMs;
  Resent();
  delivery_.OnPublished(kListener, Send("b"));
  EXPECT_EQ(Resent(), std::vector<std::string>{"a"});
}

TEST_F(EventDeliveryTest, NothingIsKeptForAMemberThatNeverTellsOfItself) {
  members_.push_back(2);
  Resent();
  delivery_.OnPublished(kListener, Send("a"));
  now_ms_ += EventDelivery::kMeetingMs;
  EXPECT_TRUE(Resent().empty());
}

TEST_F(EventDeliveryTest, TheSameVersionIsARepeatAndTheNextOneIsNot) {
  EXPECT_FALSE(delivery_.IsRepeat(Send("a", 1)));
  EXPECT_TRUE(delivery_.IsRepeat(Send("a", 1)));
  EXPECT_FALSE(delivery_.IsRepeat(Send("a", 2)));
}

TEST_F(EventDeliveryTest, TheOldestAreDroppedBeyondTheLimit) {
  Send("first");
  Send(std::string(EventDelivery::kKeptBytesMax, 'k'));
  Send("last");
  EXPECT_EQ(Resent(), std::vector<std::string>{"last"});
}

}  // namespace
}  // namespace kindred
