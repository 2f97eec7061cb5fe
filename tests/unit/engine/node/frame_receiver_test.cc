#include "node/frame_receiver.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "request/locate.h"
#include "tests/cluster/info_at.h"
#include "tests/fixtures/node_fixture.h"
#include "topology/planner.h"

namespace kindred {
namespace {

using WriteIds = std::vector<uint64_t>;

class FrameReceiverTest : public NodeFixture {
 protected:
  void SetUp() override { settings_.rules.grants = false; }

  // By a writer of its own, which knows nothing of the key. `time` is also its id.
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
      if (const Nack* nack = answer.message.GetIf<Nack>()) {
        read.refused.push_back(nack->id);
        continue;
      }
      const Ack* one = answer.message.GetIf<Ack>();
      const Acks acks =
          one != nullptr ? Acks{{one->id}, {}, one->heard} : answer.message.Get<Acks>();
      WriteIds& ids = acks.heard ? read.heard : read.taken;
      ids.insert(ids.end(), acks.ids.begin(), acks.ids.end());
      std::ranges::sort(ids);
      EXPECT_TRUE(!acks.heard || answer.after == 0);
      if (!acks.heard) read.after = answer.after;
    }
    return read;
  }
  Answers Send(std::vector<Guarded> writes) {
    Receive(1, Writes{std::move(writes)});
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
  frame[2].to_reader = true;
  const uint64_t before = store_.last_sequence();
  const Answers answers = Send(frame);
  EXPECT_EQ(answers.taken, (WriteIds{1, 2, 3, 4}));
  EXPECT_EQ(answers.heard, WriteIds{3});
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
  Writes frame{{Write("a", 1), Write("b", 2)}};
  for (Guarded& write : frame.writes) write.of_epoch = next.dealt_epoch();
  Receive(shared_->cluster().PeerOf(joiner.id), std::move(frame));
  EXPECT_TRUE(node_->outbox().answers.empty());
  shared_->cluster().Install(next);
  EXPECT_EQ(Send({}).taken, (WriteIds{1, 2}));
}

}  // namespace
}  // namespace kindred
