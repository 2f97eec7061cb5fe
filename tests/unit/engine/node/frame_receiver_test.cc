#include "node/frame_receiver.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "message/frame_entries.h"
#include "request/locate.h"
#include "tests/cluster/info_at.h"
#include "tests/fixtures/node_fixture.h"
#include "topology/planner.h"

namespace kindred {
namespace {

using WriteIds = std::vector<uint64_t>;

class FrameReceiverTest : public NodeFixture {
 protected:
  void SetUp() override {
    settings_.rules.grants = false;
    keeps_frames_ = true;
  }

  // By a writer of its own, which knows nothing of the key. `time` is also its index.
  Guarded Write(const std::string& key, uint64_t time) {
    Guarded write{time, {{{}, {}, {time, time}, Change::Put({Kind::kString, kNever, "v"}), {}}}};
    LocateKey(node_->view().topology(), key, 0, &write.items[0].key);
    write.of_epoch = node_->view().dealt_epoch();
    return write;
  }

  struct Answers {
    WriteIds taken, heard, refused;
    size_t messages = 0;
    uint64_t after = 0;  // of the ack
  };
  static Answers Read(const std::vector<Outbox::Answer>& answers) {
    Answers read;
    for (const Outbox::Answer& answer : answers) {
      ++read.messages;
      std::vector<Message> entries = Unframe(answer.message);
      if (entries.empty()) entries = {answer.message};
      for (const Message& entry : entries) {
        const Ack* ack = entry.GetIf<Ack>();
        WriteIds& ids = ack == nullptr ? read.refused : ack->heard ? read.heard : read.taken;
        ids.push_back(EntryIndex(0, ack == nullptr ? entry.Get<Nack>().id : ack->id));
        EXPECT_TRUE(&ids != &read.heard || answer.after == 0);
      }
      read.after = std::max(read.after, answer.after);
    }
    return read;
  }
  static WriteFrame FrameOf(const std::vector<Guarded>& writes, bool to_reader = false) {
    WriteFrame frame;
    frame.to_reader = to_reader;
    frame.history.resize(writes.size());
    for (const Guarded& write : writes) AppendWrite(write.id, write, {}, &frame.entries);
    return frame;
  }

  Answers Send(const std::vector<Guarded>& writes, bool to_reader = false) {
    Receive(1, FrameOf(writes, to_reader));
    return Read(std::exchange(node_->outbox().answers, {}));
  }
  Answers SendWithColdKey() {
    Start(3);
    for (const char* key : {"{a}1", "{a}3"}) {
      std::string record_key;
      shared_->stripes()
          .OfVnode(LocateKey(node_->view().topology(), key, 0, &record_key))
          .Find(record_key);
    }
    store_.set_not_in_memory_chance(1);
    return Send({Write("{a}1", 1), Write("{a}cold", 2), Write("{a}3", 3)});
  }
  Answers SendConflict() {
    Start(3);
    return Send({Write("a", 1), Write("a", 2), Write("b", 3)});
  }
};

TEST_F(FrameReceiverTest, EachStripeHasOneBatchAndTheAckWaitsForTheLast) {
  Start(3);
  std::vector frame = {Write("{a}1", 1), Write("{b}2", 2), Write("{a}3", 3), Write("{b}4", 4)};
  const uint64_t before = store_.last_sequence();
  const Answers answers = Send(frame, /*to_reader=*/true);
  EXPECT_EQ(answers.taken, (WriteIds{1, 2, 3, 4}));
  EXPECT_EQ(answers.heard, answers.taken);
  EXPECT_EQ(answers.messages, 2u);
  EXPECT_EQ(store_.last_sequence(), before + 2);
  EXPECT_EQ(answers.after, before + 2);
}

TEST_F(FrameReceiverTest, AWriteThatDoesNotKnowAnEarlierOneOfItsFrameFailsAlone) {
  const Answers answers = SendConflict();
  EXPECT_EQ(answers.taken, (WriteIds{1, 3}));
  EXPECT_EQ(answers.refused, WriteIds{2});
}

TEST_F(FrameReceiverTest, WithoutGuardInOrderItIsTaken) {
  settings_.rules.guard_in_order = false;
  EXPECT_EQ(SendConflict().taken, (WriteIds{1, 2, 3}));
}

TEST_F(FrameReceiverTest, AColdKeyIsNeitherTakenNorRefusedAndDelaysNoOther) {
  const Answers answers = SendWithColdKey();
  EXPECT_EQ(answers.taken, (WriteIds{1, 3}));
  EXPECT_TRUE(answers.refused.empty());
  EXPECT_EQ(answers.messages, 1u);
  ServeDisk();
  EXPECT_EQ(Read(node_->outbox().answers).taken, WriteIds{2});
}

TEST_F(FrameReceiverTest, WithoutAckNoPendingItIsAcknowledgedUnwritten) {
  settings_.rules.ack_no_pending = false;
  EXPECT_EQ(SendWithColdKey().taken, (WriteIds{1, 2, 3}));
}

TEST_F(FrameReceiverTest, AFrameFromAMemberOfTheNextEpochWaitsForThatEpoch) {
  Start(2);
  NodeInfo joiner = InfoAt(7009);
  joiner.id = std::string(40, '9');
  const Topology next = *PlanJoin(node_->view().topology(), joiner);
  WriteFrame frame = FrameOf({Write("a", 1), Write("b", 2)});
  frame.of_epoch = next.dealt_epoch();
  node_->OnMessage(shared_->cluster().PeerOf(joiner.id), 2, std::move(frame), now_ms_);
  EXPECT_TRUE(node_->outbox().answers.empty());
  shared_->cluster().Install(next);
  EXPECT_EQ(Send({}).taken, (WriteIds{1, 2}));
}

TEST_F(FrameReceiverTest, WritesOutsideAFrameAreAnsweredOutsideOne) {
  Start(3);
  Receive(1, Write("a", 7));
  ASSERT_EQ(node_->outbox().answers.size(), 1u);
  EXPECT_EQ(node_->outbox().answers.back().message.Get<Ack>().id, 7u);
  Receive(1, Write("a", 9));
  EXPECT_EQ(node_->outbox().answers.back().message.Get<Nack>().id, 9u);
}

}  // namespace
}  // namespace kindred
