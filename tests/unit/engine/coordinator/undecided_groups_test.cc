// Groups of writes of which a node does not know whether they are decided: its own and others'.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "base/check.h"
#include "request/locate.h"
#include "state/decisions.h"
#include "store/keys.h"
#include "tests/fixtures/group_fixture.h"

namespace kindred {
namespace {

// A RENAME that has been sent to both others, of whom nobody has answered.
class GroupsOfUnknownOutcome : public ThreeNodesGroups {
 protected:
  void SetUp() override {
    ThreeNodesGroups::SetUp();
    const auto sent = Write({"RENAME", tag_ + "a", tag_ + "b"});
    ASSERT_EQ(sent.size(), 2u);
    written_ = sent[0].second;
  }
  // What this node tells a peer that asks for a record.
  Tell AskedFor(const std::string& record_key) {
    node_->outbox() = {};
    Receive(1, Ask{5, {{record_key}}});
    const Outbox out = ServeDisk();
    CHECK(out.answers.size() == 1);
    return out.answers[0].message.Get<Tell>();
  }
  void TimeOut() {
    now_ms_ += 1100;
    node_->OnTick(now_ms_);
    ASSERT_EQ(ServeDisk().replies.size(), 1u);
  }
  Guarded written_;
};

TEST_F(GroupsOfUnknownOutcome, NobodyIsToldOfThemAsLongAsItMayBeThatNobodyHasThem) {
  EXPECT_TRUE(AskedFor(written_.items[0].key).undecided.empty());
  TimeOut();
  EXPECT_EQ(AskedFor(written_.items[0].key).undecided.size(), 1u);
}

TEST_F(GroupsOfUnknownOutcome, AreInAPageOfAScanAlsoIfTheyAreShownWhileItIsRead) {
  TimeOut();
  Receive(1, ScanAsk{5, 0, {}, std::string(8, '\xff'), 100});
  const uint64_t ticket = node_->outbox().scans.back().ticket;
  Receive(1, GroupDecided{written_.items[0].key, written_.items[0].dot, {}});
  node_->OnScanned(ticket, Page(), now_ms_);  // as the store was before
  EXPECT_EQ(node_->outbox().answers.back().message.Get<ScanTell>().items.size(), 2u);
}

TEST_F(GroupsOfUnknownOutcome, AreForgottenWhenAllHaveRefusedThem) {
  Nack refused;
  refused.id = written_.id;
  Answer(1, refused);
  Answer(2, refused);
  EXPECT_TRUE(AskedFor(written_.items[0].key).undecided.empty());
}

TEST_F(GroupsOfUnknownOutcome, AreConcludedBeforeAnythingElseIsDoneWithTheirKeys) {
  TimeOut();
  now_ms_ += 200;
  node_->OnTick(now_ms_);
  GrantAll();
  std::string reply;
  Submit({"APPEND", tag_ + "b", "w"}, &reply);
  Outbox out = ServeDisk();
  const auto asked = SentIn<Ask>(out);
  ASSERT_EQ(asked.size(), 2u) << "about all of the group's keys";
  EXPECT_EQ(asked[0].second.items.size(), 2u);
  EXPECT_TRUE(SentIn<Guarded>(out).empty());
  Answer(1, BaseFor(asked[0].second));
  const auto concluding = Sent<Guarded>();
  ASSERT_EQ(concluding.size(), 2u);
  const Guarded& conclusion = concluding[0].second;
  EXPECT_EQ(conclusion.concluded, std::vector<Dot>{written_.items[0].dot});
  EXPECT_EQ(conclusion.items[0].change.what, Change::What::kDelete);
  EXPECT_EQ(conclusion.items[1].change.bytes, "v") << "adopted";
  Answer(1, Ack{conclusion.id});
  const auto appended = Sent<Guarded>();
  ASSERT_EQ(appended.size(), 2u);
  EXPECT_EQ(appended[0].second.items[0].change.bytes, "vw");
}

TEST_F(GroupsOfUnknownOutcome, AreConcludedAlsoIfNobodyTouchesThem) {
  TimeOut();
  for (int i = 0; i < 2; ++i) {
    now_ms_ += 1000;
    node_->OnTick(now_ms_);
    GrantAll();
  }
  EXPECT_EQ(Sent<Ask>().size(), 2u);
}

TEST_F(GroupsOfUnknownOutcome, HoldUpNobodyForLongerThanHeWouldWait) {
  TimeOut();
  node_->OnTick(now_ms_ += 200);
  GrantAll();
  std::string reply;
  Submit({"APPEND", tag_ + "b", "w"}, &reply);
  Submit({"RENAME", tag_ + "b", tag_ + "c"}, &reply);
  EXPECT_EQ(Sent<Ask>().size(), 2u) << "to conclude it";
  node_->outbox().conclusions.push_back(
      {{std::make_shared<Guarded>(written_)}});  // and a moment later once more
  node_->OnTick(now_ms_ += 900);
  EXPECT_TRUE(ServeDisk().replies.empty());
  node_->OnTick(now_ms_ += 100);
  const Outbox out = ServeDisk();
  ASSERT_EQ(out.replies.size(), 2u);
  for (const Outbox::Reply& each : out.replies) {
    EXPECT_NE(each.bytes.find("nothing was done"), std::string::npos) << each.bytes;
  }
}

TEST_F(GroupsOfUnknownOutcome, OfOthersAreConcludedWhenAReplicaTellsOfThem) {
  Answer(1, Ack{written_.id});
  std::string reply;
  Submit({"GET", tag_ + "c"}, &reply);
  node_->outbox() = {};
  Submit({"APPEND", tag_ + "c", "w"}, &reply);
  const auto asked = Sent<Ask>();
  ASSERT_EQ(asked.size(), 2u);
  Guarded theirs = written_;
  theirs.items[1].key = asked[0].second.items[0].key;
  for (Guarded::Item& item : theirs.items) item.dot = {99, item.dot.time};
  Tell tell = Same(asked[0].second.id);
  tell.undecided = {theirs};
  Answer(1, tell);
  const Outbox out = ServeDisk();
  EXPECT_EQ(SentIn<Ask>(out).size() + SentIn<Guarded>(out).size(), 2u);
  EXPECT_TRUE(SentIn<Guarded>(out).empty());
}

// "Done" may have gone since all had heard of it, and with it the part at who had to know.
TEST_F(ThreeNodesGroups, GroupsThatNameADecisionAreConcludedOnlyWhenAMajorityIsAskedOnceMore) {
  const auto written = Write({"RENAME", tag_ + "a", tag_ + "b"});
  ASSERT_EQ(written.size(), 2u);
  Answer(1, Ack{written[0].second.id});  // now this node need not ask for the keys' records
  Guarded part = written[0].second;
  for (Guarded::Item& item : part.items) item.dot = {99, item.dot.time + 1};
  LocateKey(node_->view().topology(), NameOfDecision(now_ms_ + 1000, {99, 1}, 2), kOwnDatabase,
            &part.decision);
  node_->outbox().conclusions.push_back({{std::make_shared<Guarded>(part)}});
  node_->OnTick(++now_ms_);
  EXPECT_TRUE(Sent<Guarded>().empty()) << "before it is known what stands there";
  Receive(1, Verdict{part.decision, true});
  const Outbox out = ServeDisk();
  EXPECT_EQ(SentIn<Ask>(out).size(), 2u);
  EXPECT_TRUE(SentIn<Guarded>(out).empty());
}

TEST_F(ThreeNodesGroups, ABaseThatIsToldOfAnUndecidedGroupIsNoneForOthersEither) {
  std::string reply;
  Submit({"RENAME", tag_ + "a", tag_ + "b"}, &reply);
  GrantAll();
  const Ask ask = Sent<Ask>().at(0).second;
  Guarded theirs;
  for (const Ask::Item& item : ask.items) {
    Guarded::Item& write = theirs.items.emplace_back();
    write.key = item.key;
    write.change = Change::Put({Kind::kString, kNever, "theirs"});
    write.dot = {99, TimeOfMs(kStartMs - 500) + theirs.items.size()};
  }
  Tell tell = BaseFor(ask);
  tell.items[0].same = true;
  tell.undecided = {theirs};
  Answer(1, tell);
  const Outbox out = ServeDisk();
  EXPECT_EQ(SentIn<Ask>(out).size(), 2u) << "who concludes it, too, asks anew";
  EXPECT_TRUE(SentIn<Guarded>(out).empty());
}

// A RENAME like that, and the disk is slow.
class GroupsThatAreNotSynced : public ThreeNodesGroups {
 protected:
  void SetUp() override {
    ThreeNodesGroups::SetUp();
    Submit({"RENAME", tag_ + "a", tag_ + "b"}, &reply_);
    GrantAll();
    Answer(1, BaseFor(Sent<Ask>().at(0).second));
    id_ = SentIn<Guarded>(node_->outbox()).at(0).second.id;
    node_->outbox().sends.clear();
  }
  size_t DecidedSent() const { return SentIn<GroupDecided>(node_->outbox()).size(); }
  void SyncAndTick() {
    store_.Sync();
    node_->OnTick(now_ms_ += 5);
    FlushFrames();
  }

  std::string reply_;
  uint64_t id_ = 0;
};

TEST_F(GroupsThatAreNotSynced, AreDecidedByTheOwnCopyOnceItIs) {
  Submit({"APPEND", tag_ + "b", "w"}, &reply_);
  Answer(1, Ack{id_});
  node_->OnTick(now_ms_ += 5);
  FlushFrames();
  EXPECT_EQ(DecidedSent(), 0u);
  EXPECT_TRUE(SentIn<Guarded>(node_->outbox()).empty()) << "it is computed from the group";
  SyncAndTick();
  EXPECT_EQ(DecidedSent(), 2u);
  EXPECT_EQ(SentIn<Guarded>(node_->outbox()).size(), 2u);
}

TEST_F(GroupsThatAreNotSynced, AreDecidedByTheOthersAsSoonAsTheySay) {
  Answer(1, Ack{id_});
  EXPECT_EQ(DecidedSent(), 0u);
  Answer(2, Ack{id_});
  EXPECT_EQ(DecidedSent(), 2u);
}

TEST_F(GroupsThatAreNotSynced, WaitForTheOwnCopyAlsoWhenAllHaveAnswered) {
  Nack refused;
  refused.id = id_;
  Answer(1, Ack{id_});
  Answer(2, refused);
  EXPECT_EQ(DecidedSent(), 0u);
  SyncAndTick();
  EXPECT_EQ(DecidedSent(), 2u);
}

// Kept for another primary.
class GroupsOfOthers : public ThreeNodesGroups {
 protected:
  void SetUp() override {
    settings_.suspect_after_ms = 10'000;
    StartWithTagOf(1);
    uint32_t vnode = 0;
    for (const std::string& key : {tag_ + "a", tag_ + "b"}) {
      Guarded::Item item;
      vnode = LocateKey(node_->view().topology(), key, 0, &item.key);
      item.change = Change::Put({Kind::kString, kNever, "theirs"});
      item.dot = {99, TimeOfMs(now_ms_) + group_.items.size()};
      group_.items.push_back(item);
    }
    group_.id = 5;
    const Prepare prepare{4, 99, {{vnode, TimeOfMs(now_ms_ - 10), TimeOfMs(now_ms_ + 1000)}}};
    Receive(1, prepare);
    Receive(1, group_);
    ASSERT_EQ(ServeDisk().answers.size(), 2u);
  }
  void TellDecided() {
    const Guarded::Item& first = group_.items.front();
    Receive(1, GroupDecided{first.key, first.dot, {}});
  }
  bool AreStored() {
    store_.Sync();
    const std::string prefix(kUndecidedGroupPrefix);
    return !store_.Scan({Column::kMeta, prefix, prefix + '\xff'}).empty();
  }
  Guarded group_;
};

TEST_F(GroupsOfOthers, AreToldToAPrimaryTogetherWithWhetherItHasTheGrant) {
  for (const uint64_t actor : {99, 98}) {
    Receive(1, Ask{6, {{group_.items[0].key}}, false, actor});
    const Outbox out = ServeDisk();
    ASSERT_EQ(out.answers.size(), 1u);
    const auto& tell = out.answers[0].message.Get<Tell>();
    EXPECT_EQ(tell.not_granted, actor == 98);
    EXPECT_EQ(tell.undecided.size(), 1u);
  }
}

TEST_F(GroupsOfOthers, ShowWhenTheirWriterSaysThatTheyAreDecided) {
  std::string bytes;
  EXPECT_EQ(store_.Load(Column::kRecords, group_.items[1].key, &bytes), Found::kMissing);
  TellDecided();
  store_.Sync();
  EXPECT_EQ(store_.Load(Column::kRecords, group_.items[1].key, &bytes), Found::kFound);
}

TEST_F(GroupsOfOthers, AreNotOvertakenByTheirDecisionWhileAPageIsLoaded) {
  TellDecided();
  ServeDisk();
  store_.set_not_in_memory_chance(1);
  Guarded::Item &cached = group_.items[0], &cold = group_.items[1];
  cached.base.Add(cached.dot);
  const std::string owner = tag_ + "a";
  LocateKey(node_->view().topology(), PageName{cached.dot, 1, owner}.Encode(), kPageFlag,
            &cold.key);
  for (Guarded::Item& item : group_.items) item.dot.time += 10;
  Receive(1, group_);
  TellDecided();
  while (!ServeDisk().loads.empty()) continue;
  std::string bytes;
  EXPECT_EQ(store_.Load(Column::kRecords, cold.key, &bytes), Found::kFound);
  EXPECT_FALSE(AreStored());
}

TEST_F(GroupsOfOthers, AreSeenBeforeThatByWhoIsContentWithWhatThisNodeHasHeard) {
  consistency_.read = Level::Local();
  EXPECT_EQ(Run({"GET", tag_ + "b"}).text, "theirs");
}

TEST_F(GroupsOfOthers, MakeAReadOfAMajorityAskThePrimary) {
  std::string reply;
  Submit({"GET", tag_ + "b"}, &reply);
  const auto asked = Sent<Ask>();
  ASSERT_EQ(asked.size(), 1u);
  Answer(asked[0].first, Same(asked[0].second.id));
  const auto forwarded = Sent<Forward>();
  ASSERT_EQ(forwarded.size(), 1u);
  EXPECT_TRUE(forwarded[0].second.confirm);
}

TEST_F(GroupsOfOthers, AreForThePrimaryToConcludeIfNothingIsHeardOfThem) {
  for (int i = 0; i < 2; ++i) node_->OnTick(now_ms_ += 1000);
  EXPECT_EQ(Sent<Forward>().size(), 2u) << "one look at each key";
}

TEST_F(GroupsOfOthers, AreForgottenWhenTheirKeysHaveGoneOn) {
  for (const Guarded::Item& item : group_.items) {
    Record later = StringRecord("later", TimeOfMs(now_ms_ + 5));
    later.context.Add(item.dot);
    Receive(1, Replicate{0, item.key, later});
  }
  node_->OnTick(now_ms_ += 1000);
  EXPECT_FALSE(AreStored());
}

TEST_F(GroupsOfOthers, AreForgottenWhenOthersHaveConcludedThem) {
  const Guarded::Item& first = group_.items.front();
  GroupDecided conclusion{first.key, {99, first.dot.time + 9}, {}};
  Receive(1, conclusion);
  EXPECT_TRUE(AreStored());
  conclusion.concluded = {first.dot};
  Receive(1, conclusion);
  EXPECT_FALSE(AreStored());
}

}  // namespace
}  // namespace kindred
