#include "routing/read_frames.h"

#include <gtest/gtest.h>

#include "message/frame_entries.h"
#include "message/message_version.h"
#include "tests/fixtures/node_fixture.h"

namespace kindred {

namespace {

// This node holds none of the keys, has had a leased answer, and has just sent two reads.
class ReadFramesTest : public NodeFixture {
 protected:
  void SetUp() override {
    keeps_frames_ = true;
    settings_.lease_ms = 60;
    Start(5);
    const Topology& topology = node_->view().topology();
    while (node_->view().IsReplica(topology.VnodeOf(topology.SlotOf(tag_)))) tag_.insert(1, "x");
    Read("get");
    const auto [peer, ask] = Sent<Ask>().at(0);
    Answer(peer, TellOfEntry({ask.id, {}}, 0, {}));
    ASSERT_EQ(Replies(), "$-1\r\n");
    Read("get");
    Read("llen");
    const auto frames = Sent<AskFrame>();
    ASSERT_EQ(frames.size(), 1u);
    std::tie(replica_, frame_) = frames.front();
  }

  void Read(const std::string& command) {
    std::string reply;
    EXPECT_FALSE(Submit({command, tag_ + command}, &reply).done);
  }
  TellFrame Told(std::initializer_list<size_t> indexes) const {
    const Dot dot{7, TimeOfMs(kStartMs - 1)};
    Record record;
    record.context.Add(dot);
    record.versions.push_back(VersionOf(dot, Change::Put({Kind::kString, kNever, "v"}), true));
    TellFrame told{frame_.id, {}};
    for (size_t index : indexes) AppendTell(index, record, 0, 0, &told.entries);
    return told;
  }
  std::string Replies() {
    std::string all;
    for (const Outbox::Reply& reply : ServeDisk().replies) all += reply.bytes;
    return all;
  }
  size_t AsksOfOthers() {
    const auto asks = Sent<Ask>();
    for (const auto& [peer, ask] : asks) EXPECT_NE(peer, replica_);
    return asks.size();
  }

  const std::string no_list_ =
      "-WRONGTYPE Operation against a key holding the wrong kind of value\r\n";
  std::string tag_ = "{x}";
  Peer replica_ = kSelf;
  AskFrame frame_;
};

TEST_F(ReadFramesTest, EachReadIsAnsweredOnce) {
  Answer(replica_, Told({0, 0, 2, 1, 1}));
  EXPECT_EQ(Replies(), "$1\r\nv\r\n" + no_list_);
  EXPECT_EQ(node_->pending(), 0u);
  EXPECT_EQ(node_->client_requests(), 0u);
}

TEST_F(ReadFramesTest, AnAnswerWithoutALeaseNeedsASecondAndHoldsUpNoOther) {
  Tell tell = Unframe(Told({0})).at(0).Get<Tell>();
  tell.is_leased = false;
  Answer(replica_, tell);
  const Peer second = Sent<Ask>().at(0).first;
  Answer(replica_, Told({1}));
  EXPECT_EQ(Replies(), no_list_);
  Answer(second, tell);
  EXPECT_EQ(Replies(), "$1\r\nv\r\n");
}

TEST_F(ReadFramesTest, ASlowReplicaIsHedgedAndItsLateAnswerCounts) {
  node_->OnTick(now_ms_ += settings_.hedge_ms_min);
  EXPECT_EQ(AsksOfOthers(), 2u);
  Answer(replica_, Told({0, 1}));
  EXPECT_EQ(Replies(), "$1\r\nv\r\n" + no_list_);
}

TEST_F(ReadFramesTest, ALostLinkSendsAllReadsElsewhereAtOnce) {
  Read("get");
  node_->OnLinkDown(replica_, now_ms_);
  EXPECT_EQ(AsksOfOthers(), 3u);
}

TEST_F(ReadFramesTest, AFlushThatTheReplicaHasMissedIsHeeded) {
  shared_->flushes().Flush(1, TimeOfMs(kStartMs), now_ms_);
  Answer(replica_, Told({0, 1}));
  EXPECT_EQ(Replies(), "$-1\r\n:0\r\n");
}

}  // namespace

}  // namespace kindred
