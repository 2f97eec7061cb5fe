// How members take a node in the place of one that is gone (cluster/members_join.cc).
#include <string>

#include "tests/fixtures/node_fixture.h"

namespace kindred {
namespace {

constexpr Peer kOther = 1, kGone = 2;

class ReplaceTest : public NodeFixture {
 protected:
  // With a third peer, which wants to join. This node has the lowest id: it runs joins.
  void StartWithout(Peer gone) {
    before_peer_ids_ = 'c';
    Start(3);
    ASSERT_LT(shared_->cluster().self_id(), peer_ids_[0]);
    node_->OnLinkDown(gone, now_ms_);
    node_->outbox() = {};
    fresh_ = InfoAt(7050);
    fresh_.id = std::string(40, 'f');
    joiner_ = shared_->cluster().PeerOf(fresh_.id);
  }
  void Ask(const std::string& replaces) {
    node_->OnMessage(joiner_, 99, JoinAsk{5, fresh_, replaces}, now_ms_);
  }
  std::string Told() {
    for (const Outbox::Answer& answer : ServeDisk().answers) {
      if (answer.link != 99) continue;
      if (answer.message.Is<JoinTell>()) return "ok";
      if (const auto* failed = answer.message.GetIf<ChangeFailed>()) return failed->failure.Text();
    }
    return "nothing";
  }
  // The members hear of its replacement before anybody goes by that.
  void Agree() {
    NodeInfo other;
    other.id = peer_ids_[0];
    TopologyPaxos voter(other, {}, {});
    for (int phase = 0; phase < 2; ++phase) {
      store_.Sync();
      Pass(10);
      const SuccessorAsk ask = Sent<SuccessorAsk>().at(0).second;
      Answer(kOther, SuccessorTell{voter.OnAsk(ask.ask), ask.at_epoch});
    }
    Answer(kOther, HoldTell{.id = Sent<HoldAsk>().at(0).second.id, .is_drained = true});
  }
  void Pass(uint64_t ms) {
    for (; ms > 0; ms -= 10) node_->OnTick(now_ms_ += 10);
  }

  NodeInfo fresh_;
  Peer joiner_ = 0;
};

TEST_F(ReplaceTest, OnlyWhoIsGoneCanBeReplaced) {
  StartWithout(kGone);
  Ask(peer_ids_[0]);
  EXPECT_NE(Told().find("is alive"), std::string::npos);
  Ask("0123");
  EXPECT_EQ(Told(), "it has no node 0123");
  Ask("");
  EXPECT_EQ(Told(), "nothing") << "it is at no member's address, and joins as one more";
  EXPECT_TRUE(Sent<Freeze>().empty()) << "the members agree on that first";
}

TEST_F(ReplaceTest, WhoStillReachesItHasAWord) {
  StartWithout(kGone);
  Ask(peer_ids_[1].substr(0, 8));
  const auto freezes = Sent<Freeze>();
  ASSERT_EQ(freezes.size(), 1u);
  EXPECT_EQ(freezes[0].first, kOther);
  EXPECT_EQ(freezes[0].second.gone, peer_ids_[1]);
  Answer(kOther, Frozen{freezes[0].second.id, 3, true});
  EXPECT_NE(Told().find("may not be gone yet; try again"), std::string::npos);
}

TEST_F(ReplaceTest, TakesItsPlaceWhenItsLeasesHaveEnded) {
  StartWithout(kGone);
  const ReplicaSet before = shared_->cluster().view()->ReplicasOf(0);
  Ask(peer_ids_[1]);
  Answer(kOther, Frozen{Sent<Freeze>().at(0).second.id, 3, false});
  Pass(140);
  store_.Sync();
  node_->OnTick(now_ms_);
  EXPECT_TRUE(Sent<SuccessorAsk>().empty());
  Pass(20);
  Agree();
  const auto installs = Sent<Install>();
  ASSERT_EQ(installs.size(), 1u);
  Answer(kOther, Installed{installs[0].second.id, 4});
  EXPECT_EQ(Told(), "ok");
  const auto view = shared_->cluster().view();
  EXPECT_FALSE(view->IsMember(kGone));
  EXPECT_TRUE(view->IsFilling(joiner_));
  EXPECT_GT(view->ReplicasOf(0).epoch(), before.epoch()) << "what is on its way may count on it";
}

TEST_F(ReplaceTest, WhoHasTheAddressOfTheGoneOneIsTakenForIt) {
  StartWithout(kGone);
  fresh_.peer_port = InfoAt(7003).peer_port;
  Ask("");
  const auto freezes = Sent<Freeze>();
  ASSERT_EQ(freezes.size(), 1u);
  EXPECT_EQ(freezes[0].second.gone, peer_ids_[1]);
}

// It does not know yet that it is no member any more.
TEST_F(ReplaceTest, NobodyHeedsTheOldNode) {
  StartWithout(kGone);
  Ask(peer_ids_[1]);
  Answer(kOther, Frozen{Sent<Freeze>().at(0).second.id, 3, false});
  Pass(160);
  Agree();
  Answer(kOther, Installed{Sent<Install>().at(0).second.id, 4});
  ServeDisk();
  DigestAsk ask;
  Receive(kGone, ask);
  EXPECT_TRUE(ServeDisk().answers.empty());
  Receive(kOther, ask);
  EXPECT_FALSE(ServeDisk().answers.empty());
}

}  // namespace
}  // namespace kindred
