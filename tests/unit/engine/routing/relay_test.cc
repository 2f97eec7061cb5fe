// Commands that go to their primary through a third node. The test is peers 1 and 2.
#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "tests/fixtures/node_fixture.h"

namespace kindred {
namespace {

class RelayTest : public NodeFixture {
 protected:
  void SetUp() override { Start(3); }
  // Every node has a broken link, and this node's to peer 1 is bridged by peer 2.
  std::string BreakLinksAndFindKeyOfPeerOne() {
    std::string key = "k";
    while (node_->RouteOf(key) != 1) key += "k";
    shared_->cluster().SetCuts({{kSelf, 1, 2}, {2, kSelf}});
    return key;
  }
  Relayed<Forward> IncrFor(Peer to) {
    Forward forward;
    forward.id = 77;
    forward.deadline_in_ms = 1000;
    forward.write_level = "QUORUM";
    forward.commands.push_back({0, {"incr", "k"}});
    return {node_->view().NumberOf(to), forward};
  }
  Forwarded AnswerToPeer() {
    for (const Outbox::Answer& answer : ServeDisk().answers) {
      if (const auto* forwarded = answer.message.GetIf<Forwarded>()) return *forwarded;
      if (const auto* failed = answer.message.GetIf<ForwardFailed>()) return failed->answer;
    }
    return {};
  }
};

TEST_F(RelayTest, AReplicaThatAllReachBecomesThePrimary) {
  shared_->cluster().SetCuts({{kSelf, 1, 2}});
  for (uint32_t vnode = 0; vnode < 8; ++vnode) EXPECT_EQ(node_->view().PrimaryOf(vnode), 2);
}

TEST_F(RelayTest, ACommandGoesThroughTheRelayAndNoGrantIsAskedFor) {
  std::string reply;
  Submit({"incr", BreakLinksAndFindKeyOfPeerOne()}, &reply);
  const Outbox out = ServeDisk();
  const auto sent = SentIn<Relayed<Forward>>(out);
  ASSERT_EQ(sent.size(), 1u);
  EXPECT_EQ(sent[0].first, 2);
  EXPECT_EQ(sent[0].second.to, node_->view().NumberOf(1));
  EXPECT_TRUE(SentIn<Prepare>(out).empty());
}

TEST_F(RelayTest, TheRelayPassesOnTheCommandAndItsAnswer) {
  Receive(2, IncrFor(1));
  const auto sent = Sent<Forward>();
  ASSERT_EQ(sent.size(), 1u);
  EXPECT_EQ(sent[0].first, 1);
  Answer(1, Forwarded{sent[0].second.id, Outcome::kDone, ":5\r\n"});
  const Forwarded answer = AnswerToPeer();
  EXPECT_EQ(answer.id, 77u);
  EXPECT_EQ(answer.reply, ":5\r\n");
}

TEST_F(RelayTest, TheOutcomeIsUnknownIfTheRelayLosesThePrimary) {
  Receive(2, IncrFor(1));
  ServeDisk();
  node_->OnLinkDown(1, now_ms_);
  EXPECT_EQ(AnswerToPeer().outcome, Outcome::kUnknown);
}

TEST_F(RelayTest, ACommandForAnUnreachableOrUnknownNodeIsReturned) {
  node_->OnLinkDown(1, now_ms_);
  Relayed<Forward> relayed = IncrFor(1);
  Receive(2, relayed);
  EXPECT_EQ(AnswerToPeer().outcome, Outcome::kNotHere);
  relayed.to = node_->view().NumberOf(kSelf);
  Receive(2, relayed);
  EXPECT_EQ(AnswerToPeer().outcome, Outcome::kNotHere) << "only reads are delegated";
  relayed.to = 12345;
  Receive(2, relayed);
  EXPECT_EQ(AnswerToPeer().outcome, Outcome::kNotHere);
}

}  // namespace
}  // namespace kindred
