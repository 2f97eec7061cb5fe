#include <gtest/gtest.h>

#include "request/locate.h"
#include "tests/golden/command_cluster.h"

namespace kindred {

namespace {

// The client is at B, and A is the primary of all keys with the tag {k}.
class FrameStory : public CommandCluster {
 public:
  static constexpr size_t kPrimary = 0, kClient = 1, kThird = 2;

  explicit FrameStory(const Rules& rules = {}) : CommandCluster({.rules = rules}) {
    for (std::string_view key : {"{k}1", "{k}2", "{k}3"}) Run(kPrimary, {"set", key, "0"});
    arrived.clear();
  }

  // Two INCRs with this command between them, in one loop iteration.
  void SendAround(const Words& middle = {"incr", "{k}2"}) {
    nodes.HoldTurn(kClient);
    answers_ = {Start(kClient, {"incr", "{k}1"}), Start(kClient, middle),
                Start(kClient, {"incr", "{k}3"})};
    nodes.EndTurn(kClient);
  }
  // The four steps, and nothing that follows from them.
  void RunOneRound() {
    nodes.Deliver(kClient, kPrimary);
    nodes.Deliver(kPrimary, kThird);
    nodes.Deliver(kThird, kPrimary);
    nodes.Deliver(kPrimary, kClient);
  }
  std::string Replies() const {
    std::string all;
    for (const Answer& answer : answers_) all += answer->empty() ? "?" : answer->substr(1, 1);
    return all;
  }
  std::string FinalReplies() {
    for (const Answer& answer : answers_) Await(answer);
    return Replies();
  }

  // These two concern the middle key.
  void MakeCold(size_t node) {
    StripeAt(node).Uncache(key_, nodes.node(node).store().durable());
    nodes.node(node).store().set_not_in_memory_chance(1);
  }
  void AddUnknownActor(size_t node) {
    Stripe& stripe = StripeAt(node);
    Record record = stripe.Find(key_)->record;
    record.context.Add({7, 1});
    stripe.Write(*stripe.Find(key_), record);
  }

 private:
  Stripe& StripeAt(size_t node) { return nodes.node(node).shared().stripes().OfVnode(vnode_); }

  std::string key_;
  const uint32_t vnode_ = LocateKey(nodes.node(0).node().view().topology(), "{k}2", 0, &key_);
  std::vector<Answer> answers_;
};

TEST(Frames, TheWritesOfOneIterationShareSixMessagesAndOneBatch) {
  FrameStory story;
  const Store& store = story.nodes.node(FrameStory::kPrimary).store();
  const uint64_t before = store.last_sequence();
  story.SendAround();
  EXPECT_EQ(story.FinalReplies(), "111");
  EXPECT_EQ(story.arrived.size(), 6u);
  EXPECT_EQ(store.last_sequence(), before + 1);
}

TEST(Frames, ABusyKeyWaitsAlone) {
  FrameStory story;
  story.SendAround({"incr", "{k}1"});
  story.RunOneRound();
  EXPECT_EQ(story.Replies(), "1?1");
  EXPECT_EQ(story.FinalReplies(), "121");
}

TEST(Frames, AColdKeyWaitsAlone) {
  FrameStory story;
  story.MakeCold(FrameStory::kPrimary);
  story.SendAround();
  story.RunOneRound();
  EXPECT_EQ(story.Replies(), "1?1");
  EXPECT_EQ(story.FinalReplies(), "111");
}

TEST(Frames, ALargeWriteTravelsApart) {
  FrameStory story;
  const std::string large(kFramedBytesMax, 'x');
  story.SendAround({"set", "{k}2", large});
  EXPECT_EQ(story.FinalReplies(), "1O1");
  EXPECT_EQ(Unframe(story.Arrived<ForwardFrame>().at(0)).size(), 2u);
  EXPECT_EQ(Unframe(story.Arrived<WriteFrame>().at(0)).size(), 2u);
}

TEST(Frames, AnErrorIsThatOfItsCommandAlone) {
  FrameStory story;
  story.SendAround({"lpush", "{k}2", "x"});
  EXPECT_EQ(story.FinalReplies(), "1W1");
}

TEST(Frames, OnlyTheWriteThatWasRefusedRunsAgain) {
  const auto tell = [](const Rules& rules) {
    FrameStory story(rules);
    for (size_t replica : {FrameStory::kClient, FrameStory::kThird}) story.AddUnknownActor(replica);
    story.SendAround();
    return story.FinalReplies();
  };
  EXPECT_EQ(tell({}), "111");
  EXPECT_EQ(tell({.refuse_alone = false}), "212");
}

TEST(Frames, AWriteThatIsPendingDoesNotRunAgain) {
  const auto tell = [](const Rules& rules) {
    FrameStory story(rules);
    for (size_t replica : {FrameStory::kClient, FrameStory::kThird}) story.MakeCold(replica);
    story.SendAround();
    return story.FinalReplies();
  };
  EXPECT_EQ(tell({}), "111");
  EXPECT_EQ(tell({.nack_no_pending = false}), "121");
}

// The third node takes the vnode and deletes the key, and the old primary hears nothing of it.
TEST(Frames, AWriteThatChangesNothingDoesNotTrustAnOutdatedPrimary) {
  const auto tell = [](Rules rules) {
    rules.first_alive_is_primary = false;
    FrameStory story(rules);
    const auto deleted = story.Start(FrameStory::kThird, {"del", "{k}1"});
    for (int round = 0; round < 4; ++round) {
      story.nodes.Deliver(FrameStory::kThird, FrameStory::kClient);
      story.nodes.Deliver(FrameStory::kClient, FrameStory::kThird);
    }
    story.nodes.Lose(FrameStory::kThird, FrameStory::kPrimary);
    EXPECT_EQ(*deleted, ":1\r\n");
    return story.Run(FrameStory::kPrimary, {"setnx", "{k}1", "1"});
  };
  EXPECT_EQ(tell({}), ":1\r\n");
  EXPECT_EQ(tell({.unchanged_under_lease = false}), ":0\r\n");
}

TEST(Frames, EachCommandOfALostFrameIsAppliedOnce) {
  FrameStory story;
  story.SendAround({"incrby", "{k}1", "5"});
  story.nodes.Deliver(FrameStory::kClient, FrameStory::kPrimary);
  story.nodes.Deliver(FrameStory::kPrimary, FrameStory::kThird);
  story.nodes.Crash(FrameStory::kPrimary);
  EXPECT_EQ(story.FinalReplies(), "161");
}

}  // namespace

}  // namespace kindred
