// Messages that decode and make no sense, and stored bytes that do not decode: the node goes on.
// KINDRED_SEEDS=n draws more of the messages.

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <cstdlib>
#include <deque>

#include "base/hybrid_clock.h"
#include "families/families.h"
#include "message/message_codec.h"
#include "replica/stored_entries.h"
#include "replica/stored_group.h"
#include "replica/valid_entries.h"
#include "replica/valid_messages.h"
#include "request/locate.h"
#include "resp/reply_parser.h"
#include "state/boot.h"
#include "store/keys.h"
#include "tests/fixtures/message_describe.h"
#include "tests/fixtures/node_fixture.h"
#include "tests/unit/engine/node/plausible_message.h"
#include "tests/unit/replication/message/random_message.h"

namespace kindred {
namespace {

class Nonsense : public NodeFixture {
 public:
  void TestBody() override {}

  // Peer 3 is no member.
  void StartWithPeers() {
    Start(3);
    shared_->cluster().PeerOf(std::string(40, 'f'));
  }

  // As it would come out of the codec, if it does.
  void Feed(Peer from, LinkId link, const Message& message) {
    std::string bytes;
    EncodeMessage(message, &bytes);
    ByteReader in(bytes);
    Message decoded;
    if (DecodeMessage(in, &decoded)) node_->OnMessage(from, link, std::move(decoded), now_ms_);
  }

  void FeedArbitrary() {
    for (int i = 0; i < 5; ++i) {
      Receive(1, DrawMessage());
      Answer(2, DrawMessage());
      Pass(1);
    }
  }

  // Clients and peers in turn. What the node asks is mostly answered, with anything.
  void FeedPlausible(uint64_t seed) {
    Random random(seed);
    store_.set_not_in_memory_chance(0.2);
    for (int step = 0; step < 400 && !HasFailure(); ++step) {
      PlausibleDrawer drawer(random, *shared_->cluster().view(), now_ms_);
      if (random.Chance(0.3)) SubmitIfKnown(drawer.Command());
      const auto from = static_cast<Peer>(random.Chance(0.95) ? 1 + random.Below(2) : 3);
      Feed(from, random.Chance(0.9) ? from : 0, drawer.Request());
      for (const Outbox::Send& send : Pass(random.Chance(0.02) ? 700 : random.Below(10))) {
        const int answers = random.Chance(0.1) ? 2 : random.Chance(0.9) ? 1 : 0;
        for (int i = 0; i < answers; ++i) Feed(send.to, 0, drawer.AnswerTo(send.message));
      }
      // A hold would keep the clients out for the rest of the run.
      if (step % 8 == 0) EndHolds();
    }
  }

  void EndHolds() {
    for (const Holds::Hold& hold : shared_->holds().All()) shared_->holds().End(hold.ask.name);
    shared_->holds().EndPauses(0, false);
  }

  std::string VictimKey() {
    std::string key;
    LocateKey(shared_->cluster().view()->topology(), "victim", 0, &key);
    return key;
  }

 private:
  void SubmitIfKnown(const Words& words) {
    static const CommandTable table(DataCommandFamilies());
    const CommandRow* row = table.Find(words[0]);
    std::string reply;
    if (row != nullptr && row->ArityFits(words.size())) Submit(words, &reply);
  }

  // What the node says is something that another one, and a client, would take.
  std::vector<Outbox::Send> Pass(uint64_t ms) {
    now_ms_ += ms;
    node_->SetSteady((now_ms_ - kStartMs) * 1000);
    node_->OnTick(now_ms_);
    node_->EndTurn(now_ms_);
    Outbox out = ServeDisk();
    for (const Outbox::Sync& sync : out.syncs) node_->OnSynced(sync.round, now_ms_);
    for (const auto& send : out.sends) {
      EXPECT_TRUE(IsValidMessage(send.message)) << Describe(send.message);
    }
    for (const auto& answer : out.answers) {
      EXPECT_TRUE(IsValidMessage(answer.message)) << Describe(answer.message);
    }
    for (const Outbox::Reply& reply : out.replies) {
      const auto length = ReplyLength(reply.bytes);
      EXPECT_TRUE(length.ok() && *length == reply.bytes.size()) << reply.bytes;
    }
    return std::move(out.sends);
  }

 public:
  // Nothing that peers have made it store keeps it from starting again.
  void ExpectValidStore() {
    store_.Sync();
    for (const Column column : {Column::kRecords, Column::kExpiry, Column::kHints}) {
      for (const Entry& entry : store_.Scan({column, {}, {}})) {
        EXPECT_TRUE(IsValidEntry(column, entry.key, entry.value));
      }
    }
    EXPECT_EQ(BootAgain(), absl::OkStatus());
  }

  absl::Status BootAgain() {
    store_.Sync();
    Random random(1);
    return Boot(store_, {}, now_ms_, random).status();
  }
};

RC_GTEST_PROP(ArbitraryMessages, LeaveANodeWhole, ()) {
  Nonsense node;
  node.StartWithPeers();
  node.FeedArbitrary();
  node.ExpectValidStore();
}

TEST_F(Nonsense, NearlyRightMessagesLeaveANodeWhole) {
  const char* wanted = std::getenv("KINDRED_SEEDS");
  const uint64_t seeds = wanted == nullptr ? 10 : std::strtoull(wanted, nullptr, 10);
  for (uint64_t seed = 1; seed <= seeds && !HasFailure(); ++seed) {
    SCOPED_TRACE(testing::Message() << "seed " << seed);
    Nonsense node;
    node.StartWithPeers();
    node.FeedPlausible(seed);
    node.ExpectValidStore();
  }
}

TEST_F(Nonsense, ARecordThatDoesNotDecodeIsNeitherMissingNorOverwritten) {
  Start(1);
  Batch batch;
  batch.Put(Column::kRecords, VictimKey(), "nonsense");
  store_.Commit(std::move(batch));
  store_.Sync();
  std::string reply, stored;
  EXPECT_FALSE(Submit({"get", "victim"}, &reply).done);
  EXPECT_FALSE(Submit({"append", "victim", "x"}, &reply).done);
  EXPECT_TRUE(ServeDisk().replies.empty());
  EXPECT_TRUE(ServeDisk().replies.empty());
  store_.Load(Column::kRecords, VictimKey(), &stored);
  EXPECT_EQ(stored, "nonsense");
}

TEST_F(Nonsense, CountsOfNoDatabaseAreDamage) {
  Start(1);
  Batch batch;
  batch.counts.push_back({0, 200, 1});
  store_.Commit(std::move(batch));
  EXPECT_TRUE(absl::IsDataLoss(BootAgain()));
}

TEST_F(Nonsense, AGroupThatMakesNoRecordIsDamage) {
  Start(1);
  Guarded group;
  Guarded::Item& item = group.items.emplace_back();
  item.key = VictimKey();
  item.dot = {7, 5};
  item.change = Change::Delete();
  item.base.Add(item.dot);
  Batch batch;
  batch.Put(Column::kMeta, MetaKeyOfGroup(group), EncodeGroup(group));
  store_.Commit(std::move(batch));
  EXPECT_TRUE(absl::IsDataLoss(BootAgain()));
}

TEST_F(Nonsense, EntriesAreValidOnlyWithKeysAndValuesThatDecode) {
  Start(1);
  Run({"set", "victim", "v"});
  store_.Sync();
  const std::string key = VictimKey(), node(40, 'a'), hint_head("\1\0\0\0\0\0\0\0\0\0", 10);
  std::string record;
  store_.Load(Column::kRecords, key, &record);
  EXPECT_TRUE(IsValidEntry(Column::kRecords, key, record));
  EXPECT_TRUE(IsValidEntry(Column::kExpiry, ExpiryKey(5, key), ""));
  EXPECT_TRUE(IsValidEntry(Column::kHints, node + key, hint_head + record));
  for (const std::string& bad : {record + "x", record.substr(0, record.size() - 1)}) {
    EXPECT_FALSE(IsValidEntry(Column::kRecords, key, bad));
    EXPECT_FALSE(IsValidEntry(Column::kHints, node + key, hint_head + bad));
  }
  for (const std::string& bad :
       {key.substr(0, 6), RecordKeyOf({kSlots, 0, 0, "k"}), RecordKeyOf({0, 0, 17, "k"})}) {
    EXPECT_FALSE(IsValidEntry(Column::kRecords, bad, record));
    EXPECT_FALSE(IsValidEntry(Column::kExpiry, ExpiryKey(5, bad), ""));
    EXPECT_FALSE(IsValidEntry(Column::kHints, node + bad, hint_head + record));
  }
}

}  // namespace
}  // namespace kindred
