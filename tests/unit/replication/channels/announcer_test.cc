#include "channels/announcer.h"

#include <gtest/gtest.h>

#include <map>

#include "tests/unit/replication/channels/two_peers.h"

namespace kindred {
namespace {

class AnnouncerTest : public ::testing::Test {
 protected:
  // Takes what was sent to the peer: the clients of each name, and the number to answer.
  std::map<std::string, uint64_t> Told(Peer peer) {
    std::map<std::string, uint64_t> told;
    for (const Outbox::Send& send : out_.sends) {
      if (send.to != peer) continue;
      const auto& news = send.message.Get<Audience>();
      if (news.anew) told["(anew)"] = 1;
      for (const auto& item : news.items) told[item.name] = item.clients;
      last_[peer] = news.id;
    }
    std::erase_if(out_.sends, [peer](const Outbox::Send& send) { return send.to == peer; });
    return told;
  }
  void Answer(Peer peer) {
    Told(peer);
    announcer_.OnSeen(peer, {last_[peer]}, &out_);
  }
  void Link(Peer peer) {
    announcer_.OnLinkUp(peer, &out_);
    Answer(peer);
  }
  uint64_t Subscribe(std::string_view name) {
    announcer_.Add(kChannel, name);
    std::string reply = "subscribed";
    return announcer_.ReplyWhenHeard(&reply, kNow, &out_);
  }

  static constexpr uint64_t kNow = 1000;
  ChannelDirectory directory_;
  Announcer announcer_{directory_, 0, 7};
  Outbox out_;
  std::map<Peer, uint64_t> last_;
};

using Names = std::map<std::string, uint64_t>;

TEST_F(AnnouncerTest, AloneTheReplyLeavesAtOnce) {
  EXPECT_EQ(Subscribe("c"), 0);
  EXPECT_TRUE(out_.empty());
  EXPECT_EQ(directory_.Reached(false, "c"), (std::map<Peer, uint64_t>{{kSelf, 1}}));
}

TEST_F(AnnouncerTest, TheReplyWaitsForAllWhoAreLinked) {
  Link(kA);
  Link(kB);
  const uint64_t request = Subscribe("c");
  ASSERT_NE(request, 0);
  EXPECT_EQ(Told(kA), (Names{{"c", 1}}));
  Answer(kA);
  EXPECT_TRUE(out_.replies.empty());
  Answer(kB);
  ASSERT_EQ(out_.replies.size(), 1);
  EXPECT_EQ(out_.replies[0].request, request);
  EXPECT_EQ(out_.replies[0].bytes, "subscribed");
}

TEST_F(AnnouncerTest, WhoIsGoneOrSuspectOrLateHoldsUpNobody) {
  Link(kA);
  Subscribe("c");
  announcer_.OnTick(kNow, Alive, &out_);
  EXPECT_TRUE(out_.replies.empty());
  announcer_.OnTick(
      kNow, [](Peer) { return false; }, &out_);
  EXPECT_EQ(out_.replies.size(), 1);
  Subscribe("d");
  announcer_.OnTick(kNow + 60'000, Alive, &out_);
  EXPECT_EQ(out_.replies.size(), 2);
  Subscribe("e");
  announcer_.OnLinkDown(kA, &out_);
  EXPECT_EQ(out_.replies.size(), 3);
  EXPECT_EQ(Subscribe("f"), 0);
}

TEST_F(AnnouncerTest, AClientThatIsGoneGetsNoReply) {
  Link(kA);
  announcer_.Abandon(Subscribe("c"));
  Answer(kA);
  EXPECT_TRUE(out_.replies.empty());
}

TEST_F(AnnouncerTest, ANewLinkHearsEverythingAnew) {
  Subscribe("c");
  Subscribe("c");
  Subscribe("d");
  announcer_.Remove(kChannel, "d");
  announcer_.OnLinkUp(kA, &out_);
  EXPECT_EQ(Told(kA), (Names{{"(anew)", 1}, {"c", 2}}));
  announcer_.OnLinkDown(kA, &out_);
  announcer_.Remove(kChannel, "c");
  announcer_.Remove(kChannel, "c");
  announcer_.OnLinkUp(kA, &out_);
  EXPECT_EQ(Told(kA), (Names{{"(anew)", 1}}));
}

TEST_F(AnnouncerTest, ChangesThatComeTogetherAreToldTogether) {
  Link(kA);
  announcer_.Add(kChannel, "c");
  announcer_.Add(kChannel, "c");
  announcer_.Add(kChannel, "d");
  announcer_.Remove(kChannel, "d");
  announcer_.Tell(&out_);
  EXPECT_EQ(out_.sends.size(), 1);
  EXPECT_EQ(Told(kA), (Names{{"c", 2}, {"d", 0}}));
  announcer_.Tell(&out_);
  EXPECT_TRUE(out_.sends.empty());
}

TEST_F(AnnouncerTest, ManyNamesTravelInSeveralMessages) {
  for (char c : {'a', 'b', 'c'}) announcer_.Add(kChannel, std::string(700'000, c));
  announcer_.OnLinkUp(kA, &out_);
  ASSERT_EQ(out_.sends.size(), 2);
  EXPECT_TRUE(out_.sends[0].message.Get<Audience>().anew);
  EXPECT_FALSE(out_.sends[1].message.Get<Audience>().anew);
  EXPECT_EQ(Told(kA).size(), 4);
}

}  // namespace
}  // namespace kindred
