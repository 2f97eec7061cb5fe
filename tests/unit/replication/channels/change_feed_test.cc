#include "channels/change_feed.h"

#include <gtest/gtest.h>

#include <string>

#include "tests/unit/replication/channels/two_peers.h"

namespace kindred {
namespace {

class ChangeFeedTest : public ::testing::Test {
 protected:
  // Another node's clients subscribe to everything, and it has these interests.
  void HearOf(Peer peer, uint64_t version, uint32_t events) {
    Audience news{.life = 1, .items = {{ChannelKind::kPattern, "*", 1}}};
    news.interests = {version, events};
    directory_.OnNews(peer, news);
  }
  std::string Told() {
    std::string told;
    for (const Outbox::Send& send : out_.sends) {
      if (const auto* publish = send.message.GetIf<Publish>()) {
        told += publish->channel + " " + publish->message + ";";
      }
    }
    out_ = {};
    return told;
  }

  ChannelDirectory directory_;
  Outbox out_;
  const KeyEvents events_ = {{"k", 3, '$', "set"}, {"k", 3, 'g', "expire"}};
};

TEST_F(ChangeFeedTest, OnlyWhatSomebodyWantsIsTold) {
  HearOf(kA, 1, EventBit('K') | EventBit('$'));
  TellNotifications(directory_, events_, {}, 0, &out_);
  EXPECT_EQ(Told(), "__keyspace@3__:k set;");
  HearOf(kA, 2, EventBit('E') | kUsualEvents);
  TellNotifications(directory_, events_, {}, 0, &out_);
  EXPECT_EQ(Told(), "__keyevent@3__:set k;__keyevent@3__:expire k;");
}

TEST_F(ChangeFeedTest, OfTwoInterestsTheLaterOneHoldsWhicheverComesFirst) {
  HearOf(kA, 2, 0);
  HearOf(kA, 1, kUsualEvents);
  EXPECT_EQ(directory_.wanted_events(), 0u);
  directory_.SetInterests(kUsualEvents, EventBit('x'));
  EXPECT_EQ(directory_.wanted_events(), EventBit('x'));
  HearOf(kB, 1, EventBit('g'));
  EXPECT_EQ(directory_.wanted_events(), EventBit('x') | EventBit('g'));
}

TEST_F(ChangeFeedTest, ChangedKeysGoOnceToWhoseClientsKeepCopies) {
  TellChangedKeys(directory_, events_, 7, 0, &out_);
  EXPECT_TRUE(out_.empty());
  directory_.SetInterests(kWantsChanges, kWantsChanges);
  HearOf(kA, 1, kWantsChanges);
  HearOf(kB, 1, kUsualEvents);
  TellChangedKeys(directory_, events_, 7, 0, &out_);
  ASSERT_EQ(out_.changed.size(), 1u);
  EXPECT_EQ(out_.changed[0].keys, std::vector<std::string>{"k"});
  ASSERT_EQ(out_.sends.size(), 1u);
  EXPECT_EQ(out_.sends[0].to, kA);
  EXPECT_EQ(out_.sends[0].message.Get<KeysChanged>().writer, 7u);
}

}  // namespace
}  // namespace kindred
