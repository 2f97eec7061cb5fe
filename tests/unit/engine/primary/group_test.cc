#include <algorithm>
#include <string>
#include <vector>

#include "request/commands.h"
#include "request/locate.h"
#include "request/shared_drafts.h"
#include "tests/fixtures/group_fixture.h"

namespace kindred {
namespace {

class CommandsTest : public testing::Test {
 protected:
  // A command on keys that are named by their places.
  void Add(const Words& words, std::initializer_list<size_t> keys) {
    const std::vector<std::string_view> args(words.begin(), words.end());
    Commands::Command& command = commands_.list.emplace_back();
    command.row = NodeCommands().Find(args[0]);
    command.args = OwnedArgs(args);
    command.keys = keys;
  }
  // What the commands make of the keys; changes_ has one for each.
  std::string Run() {
    commands_.keys.clear();
    for (size_t i = 0; i < records_.size(); ++i)
      commands_.keys.push_back(RecordKeyOf({0, 0, 0, std::to_string(i)}));
    const Rules rules;
    SharedDrafts drafts(rules, 1000);
    for (size_t i = 0; i < records_.size(); ++i) drafts.Add(commands_.keys[i], records_[i]);
    Call call;
    call.now_ms = 1000;
    NoPages pages;
    call.pages = &pages;
    std::string reply;
    drafts.Run(commands_, call, {}, &reply);
    changes_ = drafts.TakeChanges();
    return reply;
  }
  bool IsChanged() const {
    return std::ranges::any_of(
        changes_, [](const Change& change) { return change.what != Change::What::kNone; });
  }

  Commands commands_;
  std::vector<Record> records_;
  std::vector<Change> changes_;
};

TEST_F(CommandsTest, EachCommandSeesWhatThoseBeforeItDid) {
  records_ = {StringRecord("1", 1), Record()};
  commands_.multi = true;
  Add({"INCR", "a"}, {0});
  Add({"RENAME", "a", "b"}, {0, 1});
  Add({"MGET", "a", "b"}, {0, 1});
  Add({"APPEND", "b", "x"}, {1});
  EXPECT_EQ(Run(), "*4\r\n:2\r\n+OK\r\n*2\r\n$-1\r\n$1\r\n2\r\n:2\r\n");
  EXPECT_EQ(changes_[0].what, Change::What::kDelete);
  EXPECT_EQ(changes_[1].bytes, "2x");
}

TEST_F(CommandsTest, AnErrorEndsOneCommandOnly) {
  records_ = {StringRecord("word", 1)};
  commands_.multi = true;
  Add({"INCR", "a"}, {0});
  Add({"COPY", "a", "a", "NONSENSE"}, {0, 0});
  Add({"SET", "a", "2"}, {0});
  EXPECT_EQ(Run(),
            "*3\r\n-ERR value is not an integer or out of range\r\n-ERR syntax error\r\n+OK\r\n");
  EXPECT_EQ(changes_[0].bytes, "2");
}

TEST_F(CommandsTest, WhatOnlyReadsChangesNothing) {
  records_ = {StringRecord("v", 1), Record()};
  Add({"DEL", "b"}, {1});
  Add({"EXISTS", "a", "b", "a"}, {0, 1, 0});
  commands_.multi = true;
  EXPECT_EQ(Run(), "*2\r\n:0\r\n:2\r\n");
  EXPECT_FALSE(IsChanged());
}

TEST_F(CommandsTest, AWatchHoldsUntilItsKeyIsWritten) {
  records_ = {StringRecord("v", 5)};
  Add({"SET", "a", "w"}, {0});
  commands_.watches = {{0, WatchedState::Of(records_[0], 1000)}};
  Run();
  EXPECT_TRUE(IsChanged());
  records_ = {StringRecord("v", 6)};
  EXPECT_EQ(Run(), "*-1\r\n");
  EXPECT_FALSE(IsChanged());
  commands_.protocol = 3;
  EXPECT_EQ(Run(), "_\r\n");
}

TEST_F(CommandsTest, AWatchEndsWithItsKeyEvenWhereNothingIsLeftToTell) {
  records_ = {Record()};
  Add({"SET", "a", "w"}, {0});
  commands_.watches = {{0, {StringRecord("v", 5).context}}};
  Run();
  EXPECT_TRUE(IsChanged());
  commands_.watches[0].state.existed = true;
  Run();
  EXPECT_FALSE(IsChanged()) << "a flush leaves no trace";
}

class OneNodeGroups : public NodeFixture {};

TEST_F(OneNodeGroups, RunWhereTheNodeIsAlone) {
  Start(1);
  Run({"SET", "{t}a", "v"});
  EXPECT_EQ(Run({"RENAME", "{t}a", "{t}b"}).text, "OK");
  EXPECT_EQ(Run({"GET", "{t}b"}).text, "v");
  EXPECT_EQ(Run({"EXISTS", "{t}a"}).integer, 0);
  EXPECT_EQ(Run({"MSETNX", "{t}c", "1", "{t}b", "2"}).integer, 0);
  EXPECT_EQ(Run({"EXISTS", "{t}c"}).integer, 0);
}

TEST_F(OneNodeGroups, AWriteOfPagesIsAnsweredAtOnceAndIsOneBatch) {
  constexpr int kMembers = 2000;
  Start(1);
  const auto write_at_once = [this](const Words& words) {
    const uint64_t before = store_.last_sequence();
    std::string reply;
    const Submitted submitted = Submit(words, &reply);
    return submitted.done && submitted.after == before + 1 && store_.last_sequence() == before + 1;
  };
  for (int i = 0; i < kMembers; ++i)
    ASSERT_TRUE(write_at_once({"ZADD", "z", std::to_string(i), "member:" + std::to_string(i)}));
  for (int i = 0; i < kMembers / 2; ++i) ASSERT_TRUE(write_at_once({"ZPOPMIN", "z"}));
  store_.Sync();
  ASSERT_GT(store_.Scan({}).size(), 10u);
  Start(1);
  for (int i = 0; i < kMembers; ++i) {
    const ReplyNode rank = Run({"ZRANK", "z", "member:" + std::to_string(i)});
    ASSERT_EQ(rank.integer, std::max(i - kMembers / 2, 0));
  }
}

TEST_F(ThreeNodesGroups, ABaseIsWhatOneMajorityHasOfAllKeysAtOneMoment) {
  std::string reply;
  Submit({"RENAME", tag_ + "a", tag_ + "b"}, &reply);
  GrantAll();
  const auto asked = Sent<Ask>();
  ASSERT_EQ(asked.size(), 2u);
  ASSERT_EQ(asked[0].second.items.size(), 2u);
  Answer(1, BaseFor(asked[0].second));
  const auto sent = Sent<Guarded>();
  ASSERT_EQ(sent.size(), 2u) << "one message to each of the others";
  ASSERT_EQ(sent[0].second.items.size(), 2u);
  EXPECT_EQ(sent[0].second.items[0].change.what, Change::What::kDelete);
  EXPECT_EQ(sent[0].second.items[1].change.bytes, "v");
  Answer(2, Ack{sent[0].second.id});
  const Outbox out = ServeDisk();
  ASSERT_EQ(out.replies.size(), 1u);
  EXPECT_EQ(out.replies[0].bytes, "+OK\r\n");
}

TEST_F(ThreeNodesGroups, OnlyWhoHasGrantedTheVnodeCountsForABase) {
  std::string reply;
  Submit({"RENAME", tag_ + "a", tag_ + "b"}, &reply);
  GrantAll();
  Tell tell = BaseFor(Sent<Ask>().at(0).second);
  tell.not_granted = true;
  Answer(1, tell);
  EXPECT_TRUE(Sent<Guarded>().empty());
  tell.not_granted = false;
  Answer(2, tell);
  EXPECT_EQ(Sent<Guarded>().size(), 2u);
}

TEST_F(ThreeNodesGroups, AGrantThatIsLostIsAskedForBeforeABaseIsAskedForAgain) {
  std::string reply;
  Submit({"RENAME", tag_ + "a", tag_ + "b"}, &reply);
  GrantAll();
  EXPECT_EQ(Sent<Ask>().size(), 2u);
  std::string key;
  const uint32_t vnode = LocateKey(node_->view().topology(), tag_ + "a", 0, &key);
  const uint64_t from = TimeOfMs(now_ms_ + 2 * settings_.grant_ms);
  Receive(1, Prepare{5, 99, {{vnode, from, from + 1}}});
  ServeDisk();
  node_->OnTick(now_ms_ += 200);
  node_->OnTick(now_ms_ += 5);
  const Outbox out = ServeDisk();
  EXPECT_TRUE(SentIn<Ask>(out).empty());
  EXPECT_EQ(SentIn<Prepare>(out).size(), 2u);
}

TEST_F(ThreeNodesGroups, OnlyWhoHasGrantedTheVnodeCountsForTheBaseOfOneKey) {
  std::string reply;
  Submit({"APPEND", tag_ + "a", "v"}, &reply);
  GrantAll();
  Tell tell = Same(Sent<Ask>().at(0).second.id);
  tell.not_granted = true;
  Answer(1, tell);
  EXPECT_TRUE(Sent<Guarded>().empty());
  tell.not_granted = false;
  Answer(2, tell);
  EXPECT_EQ(Sent<Guarded>().size(), 2u);
}

TEST_F(ThreeNodesGroups, ARejectedWriteIsRunAgain) {
  const auto sent = Write({"COPY", tag_ + "a", tag_ + "b"});
  ASSERT_EQ(sent.size(), 2u);
  EXPECT_EQ(sent[0].second.items.size(), 2u) << "replicas differ: written as it is";
  Nack refused;
  refused.id = sent[0].second.id;
  Answer(1, refused);
  EXPECT_TRUE(Sent<Ask>().empty()) << "the other may have it";
  Answer(2, refused);
  EXPECT_EQ(Sent<Ask>().size(), 2u);
}

// A marker's dot would cover that write, and replace nothing of what it has replaced.
class AfterAWriteOfUnknownOutcome : public ThreeNodesWrites {
 protected:
  // Of a key that a group only reads.
  bool GetsAMarker(const std::string& key) {
    Submit({"PFMERGE", tag_ + "sum", tag_ + key}, &reply_);
    for (int round = 0; round < 6; ++round) {
      node_->OnTick(now_ms_ += 5);
      const Outbox out = ServeDisk();
      if (const auto sent = SentIn<Guarded>(out); !sent.empty())
        return sent[0].second.items.at(1).is_marker();
      for (const auto& [peer, prepare] : SentIn<Prepare>(out)) {
        Prepared prepared{prepare.id, {}};
        for (const auto& item : prepare.items) prepared.items.push_back({item.vnode, 1, 0});
        Answer(peer, prepared);
      }
      for (const auto& [peer, ask] : SentIn<Ask>(out)) Answer(peer, Same(ask.id, ask.items.size()));
    }
    ADD_FAILURE() << "nothing was written: " << reply_;
    return false;
  }
  void LetASetTimeOut() {
    StartSet();
    Refuse(1);
    node_->OnTick(now_ms_ += settings_.request_timeout_ms + 100);
    GrantAll();
  }
};

TEST_F(AfterAWriteOfUnknownOutcome, ItsKeyIsWrittenAgainAndNotMarked) {
  LetASetTimeOut();
  EXPECT_FALSE(GetsAMarker("a"));
}

TEST_F(AfterAWriteOfUnknownOutcome, OtherKeysAreMarked) {
  LetASetTimeOut();
  EXPECT_TRUE(GetsAMarker("other"));
}

}  // namespace
}  // namespace kindred
