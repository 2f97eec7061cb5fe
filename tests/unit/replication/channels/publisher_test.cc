#include "channels/publisher.h"

#include <gtest/gtest.h>

#include "tests/unit/replication/channels/two_peers.h"

namespace kindred {
namespace {

constexpr uint64_t kNow = 1000;

class PublisherTest : public ::testing::Test {
 protected:
  void Subscribe(Peer peer, uint64_t clients) {
    if (peer == kSelf) return directory_.SetOwn(0, ChannelKind::kChannel, "c", clients);
    directory_.OnNews(peer, {.life = 1, .items = {{ChannelKind::kChannel, "c", clients}}});
  }
  Publisher::Begun Say(std::string_view message, bool counts_all = true) {
    const Publisher::What what{
        .channel = "c", .message = message, .counts_all = counts_all, .deadline_ms = kNow + 100};
    return publisher_.Begin(what, Alive, &out_);
  }

  ChannelDirectory directory_;
  Publisher publisher_{directory_, 0};
  Outbox out_;
};

TEST_F(PublisherTest, NobodyListensAndNothingHappens) {
  EXPECT_EQ(Say("m").clients, 0);
  EXPECT_TRUE(out_.empty());
}

TEST_F(PublisherTest, OwnClientsGetItAtOnce) {
  Subscribe(kSelf, 3);
  const Publisher::Begun begun = Say("m");
  EXPECT_EQ(begun.request, 0);
  EXPECT_EQ(begun.clients, 3);
  ASSERT_EQ(out_.publishes.size(), 1);
  EXPECT_EQ(out_.publishes[0].message, "m");
  EXPECT_TRUE(out_.sends.empty());
}

TEST_F(PublisherTest, EachNodeWithSubscribersGetsItOnceAndAllAreCounted) {
  Subscribe(kSelf, 1);
  Subscribe(kA, 2);
  Subscribe(kB, 3);
  const uint64_t request = Say("m").request;
  ASSERT_NE(request, 0);
  ASSERT_EQ(out_.sends.size(), 2);
  const uint64_t id = out_.sends[0].message.Get<Publish>().id;
  publisher_.OnPublished(kA, {id, 2}, &out_);
  publisher_.OnPublished(kA, {id, 2}, &out_);
  EXPECT_TRUE(out_.replies.empty());
  publisher_.OnPublished(kB, {id, 4}, &out_);
  ASSERT_EQ(out_.replies.size(), 1);
  EXPECT_EQ(out_.replies[0].request, request);
  EXPECT_EQ(out_.replies[0].bytes, ":7\r\n") << "those that got it, whatever was known before";
}

TEST_F(PublisherTest, OfTheNodeAloneItWaitsForTheOthersEvenSo) {
  Subscribe(kSelf, 1);
  Subscribe(kA, 2);
  ASSERT_NE(Say("m", /*counts_all=*/false).request, 0);
  publisher_.OnPublished(kA, {out_.sends[0].message.Get<Publish>().id, 2}, &out_);
  EXPECT_EQ(out_.replies.at(0).bytes, ":1\r\n");
}

TEST_F(PublisherTest, WhoIsGoneSuspectOrLateIsNotWaitedFor) {
  Subscribe(kA, 2);
  Say("lost link");
  publisher_.OnTick(kNow, Alive, &out_);
  EXPECT_TRUE(out_.replies.empty());
  publisher_.OnLinkDown(kA, &out_);
  EXPECT_EQ(out_.replies.size(), 1);
  Say("suspect");
  publisher_.OnTick(
      kNow, [](Peer) { return false; }, &out_);
  EXPECT_EQ(out_.replies.size(), 2);
  Say("late");
  publisher_.OnTick(kNow + 100, Alive, &out_);
  ASSERT_EQ(out_.replies.size(), 3);
  EXPECT_EQ(out_.replies[2].bytes, ":0\r\n");
}

TEST_F(PublisherTest, WhatOthersPublishIsForOwnClientsOnly) {
  Subscribe(kA, 2);
  EXPECT_EQ(publisher_.OnPublish(kA, {9, false, "c", "m"}, &out_).clients, 0);
  EXPECT_TRUE(out_.empty());
  Subscribe(kSelf, 1);
  const Published published = publisher_.OnPublish(kA, {9, false, "c", "m"}, &out_);
  EXPECT_EQ(published.id, 9);
  EXPECT_EQ(published.clients, 1);
  EXPECT_EQ(out_.publishes.size(), 1);
  EXPECT_TRUE(out_.sends.empty());
}

}  // namespace
}  // namespace kindred
