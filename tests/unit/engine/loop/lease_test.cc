// Leases: as a reader, this node answers what is in step as long as one lasts; as the one who has
// given it, it waits for its end before it does what a reader is not told of.

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "base/hybrid_clock.h"
#include "replica/changes.h"
#include "tests/fixtures/group_fixture.h"
#include "tests/fixtures/lease_fixture.h"

namespace kindred {
namespace {

constexpr uint64_t kLeaseMs = 40;

// --- reading under one

// A key of the far peer, in step.
class HeldLease : public LeaseFixture {
 protected:
  void SetUp() override {
    LeaseFixture::SetUp();
    key_ = KeyOf(kFar);
    PutInStep(key_);
    EXPECT_TRUE(IsCovered(key_));
  }
  LeaseAsk AskAgain() {
    IsCovered(key_);
    const Questions questions = EndTurn();
    EXPECT_EQ(questions.size(), 1u);
    return questions.empty() ? LeaseAsk() : questions[0].second;
  }

  std::string key_;
};

TEST_F(HeldLease, LastsThreeQuartersOfWhatWasGivenFromWhenItWasAskedFor) {
  Pass(30);
  EXPECT_FALSE(IsCovered(key_));
  const LeaseAsk ask = AskAgain();
  EXPECT_TRUE(ask.lease);
  Pass(10);
  Lend(kFar, ask.id);
  EXPECT_TRUE(IsCovered(key_));
  Pass(19);
  EXPECT_TRUE(IsCovered(key_));
  Pass(1);
  EXPECT_FALSE(IsCovered(key_));
}

TEST_F(HeldLease, IsAskedForAgainBeforeItEnds) {
  Pass(19);
  EXPECT_TRUE(IsCovered(key_));
  EXPECT_FALSE(node_->WantsEndTurn());
  Pass(2);
  EXPECT_TRUE(IsCovered(key_));
  EXPECT_TRUE(node_->WantsEndTurn());
  Lend(kFar, AskAgain().id);
  Pass(25);
  EXPECT_TRUE(IsCovered(key_));
}

TEST_F(HeldLease, IsNotAskedForAgainAtOnceIfNoneIsGiven) {
  Pass(30);
  Lease none = LeaseOf(kFar, AskAgain().id);
  none.lease_us = 0;
  Send(kFar, none);
  IsCovered(key_);
  EXPECT_TRUE(EndTurn().empty());
  Pass(50);
  EXPECT_TRUE(AskAgain().lease);
}

TEST_F(HeldLease, IsOfNoUseToWhatIsInNoStep) {
  const std::string other = KeyOf(kFar, 1);
  WriteOutOfStep(other);
  EXPECT_FALSE(IsCovered(other));
}

TEST_F(HeldLease, IsOneOfThePeerWhoVouches) {
  const std::string other = KeyOf(kNear);
  PutInStep(other);
  Pass(30);
  IsCovered(key_);
  for (const auto& [peer, ask] : EndTurn()) Lend(kFar, ask.id);
  EXPECT_TRUE(IsCovered(key_));
  EXPECT_FALSE(IsCovered(other));
}

TEST_F(HeldLease, IsAskedForAfterAPauseWithThoseThatWereUsedAlong) {
  const std::string other = KeyOf(kNear);
  PutInStep(other);
  Pass(1);
  EXPECT_TRUE(IsCovered(key_) && IsCovered(other));
  Pass(1000);
  IsCovered(key_);
  const Questions both = EndTurn();
  EXPECT_EQ(both.size(), 2u);
  for (const auto& [peer, ask] : both) Lend(peer, ask.id);
  Pass(1000);
  IsCovered(key_);
  EXPECT_EQ(EndTurn().size(), 1u) << "the other one was not used";
}

TEST_F(HeldLease, LeavesOutClosedVnodes) {
  Pass(21);
  Lease lease = LeaseOf(kFar, AskAgain().id);
  lease.closed = {VnodeOf(key_)};
  Send(kFar, lease);
  EXPECT_TRUE(IsCovered(key_)) << "by the earlier lease";
  EXPECT_FALSE(node_->WantsEndTurn());
  Pass(5);
  lease.id = AskAgain().id;
  Send(kFar, lease);
  Pass(3);
  EXPECT_TRUE(IsCovered(key_));
  Pass(1);
  EXPECT_FALSE(IsCovered(key_)) << "neither renewal has extended that";
  Pass(1);
  Lend(kFar, AskAgain().id);
  EXPECT_TRUE(IsCovered(key_)) << "as soon as the other gives it without that";
}

TEST_F(HeldLease, CoversAllKeysOfACommandOrNone) {
  const std::string other = KeyOf(kFar, 1);
  WriteOutOfStep(other);
  std::string reply;
  EXPECT_TRUE(Submit({"MGET", key_, key_}, &reply).done);
  EXPECT_EQ(reply, "*2\r\n$1\r\nv\r\n$1\r\nv\r\n");
  EXPECT_FALSE(Submit({"MGET", key_, other}, &reply).done);
}

TEST_F(HeldLease, IsNotUsedWhileAFlushIsComing) {
  Send(kNear, Flush{1, 0xffff, 0});
  EXPECT_FALSE(IsCovered(key_));
  EXPECT_FALSE(answers_.empty()) << "the flush has been answered";
}

TEST_F(HeldLease, ThatTellsOfAFlushIsHeardWithIt) {
  Lease lease = LeaseOf(kFar, 0);
  lease.flushed = {TimeOfMs(now_ms_ + 1)};
  Send(kFar, lease);
  EXPECT_NE(GetAtOnce(key_), "$1\r\nv\r\n");
}

// Whoever writes what this node may read does not wait for its disk.
TEST_F(HeldLease, IsNoReasonToWaitForItsDisk) {
  Guarded guarded;
  guarded.id = 9;
  guarded.items.push_back({RecordKeyOf(key_),
                           written_[key_],
                           {ActorOf(kFar), TimeOfMs(now_ms_) + 50},
                           Change::Delete(),
                           {}});
  guarded.to_reader = true;
  answers_.clear();
  Receive(kFar, guarded);
  const auto& answers = node_->outbox().answers;
  ASSERT_EQ(answers.size(), 2u);
  EXPECT_TRUE(answers[0].message.Get<Ack>().heard);
  EXPECT_EQ(answers[0].after, 0u);
  EXPECT_FALSE(answers[1].message.Get<Ack>().heard);
  EXPECT_GT(answers[1].after, store_.durable());
  EXPECT_FALSE(IsCovered(key_));
}

// --- what ends a step, though the lease lasts

TEST_F(HeldLease, DoesNotCoverAVnodeThatHasChangedThere) {
  ++standing_[kFar].changes;
  Lease lease = LeaseOf(kFar, 0);
  lease.changed = {(VnodeOf(key_) + 1) % 8};
  Send(kFar, lease);
  EXPECT_TRUE(IsCovered(key_));
  ++standing_[kFar].changes;
  lease = LeaseOf(kFar, 0);
  lease.changed = {VnodeOf(key_)};
  Send(kFar, lease);
  EXPECT_FALSE(IsCovered(key_));
}

TEST_F(HeldLease, DoesNotCoverWhatWasTheSameBeforeMuchHasChanged) {
  ++standing_[kFar].missed;
  Lease lease = LeaseOf(kFar, 0);
  lease.all = true;
  Send(kFar, lease);
  EXPECT_FALSE(IsCovered(key_));
}

TEST_F(HeldLease, OfANewLifeCoversNothingYet) {
  ++standing_[kFar].life;
  Lend(kFar, 0);
  EXPECT_FALSE(IsCovered(key_));
}

TEST_F(HeldLease, OfAnEarlierLifeIsNone) {
  Pass(30);
  const LeaseAsk ask = AskAgain();
  --standing_[kFar].life;
  Lend(kFar, ask.id);
  EXPECT_FALSE(IsCovered(key_));
}

TEST_F(HeldLease, DoesNotCoverAVnodeThatACopyHasChangedHere) {
  Version version;
  version.dot = {5, TimeOfMs(now_ms_)};
  version.kind = Kind::kString;
  std::string other;
  for (size_t i = 1; other.empty() || VnodeOf(other) != VnodeOf(key_); ++i) other = KeyOf(kFar, i);
  Send(kNear, Replicate{0, RecordKeyOf(other), Put({}, {}, version)});
  EXPECT_FALSE(IsCovered(key_));
}

TEST_F(HeldLease, DoesNotCoverAVnodeThatAnotherHasTakenOver) {
  Grant(key_, kNear);
  EXPECT_FALSE(IsCovered(key_));
}

TEST_F(HeldLease, OfWhoseLinkIsDownIsGone) {
  node_->OnLinkDown(kFar, now_ms_);
  EXPECT_EQ(shared_->generations().Known(kFar), Standing());
  node_->OnLinkUp(kFar, now_ms_);
  Serve();
  EXPECT_FALSE(IsCovered(key_));
  const Questions questions = EndTurn();
  ASSERT_EQ(questions.size(), 1u);
  EXPECT_EQ(questions[0].first, kFar);
  EXPECT_EQ(questions[0].second.known, Standing()) << "much may have happened between";
}

// --- giving one

class GivenLease : public LeaseFixture {
 protected:
  Lease LeaseFor(Peer from, bool wanted) {
    Receive(from, LeaseAsk{7, shared_->changes().StandingFor(from), wanted,
                           shared_->cluster().view()->epoch()});
    return Sent<Lease>().at(0).second;
  }
  size_t AnswersAfter(uint64_t ms) {
    Pass(ms);
    node_->OnTick(now_ms_ += ms);
    Serve();
    return answers_.size();
  }
};

TEST_F(GivenLease, IsGivenToWhoAsksForIt) {
  EXPECT_EQ(LeaseFor(kNear, false).lease_us, 0u);
  EXPECT_EQ(LeaseFor(kNear, true).lease_us, kLeaseMs * 1000);
}

TEST_F(GivenLease, AVnodeIsGrantedToAnotherOnlyWhenItsHolderHasNone) {
  const std::string key = KeyOf(kFar);
  Grant(key, kFar);
  LeaseFor(kFar, true);
  answers_.clear();
  Grant(key, kNear);
  EXPECT_TRUE(answers_.empty());
  EXPECT_EQ(LeaseFor(kFar, true).closed, std::vector<uint32_t>{VnodeOf(key)});
  EXPECT_EQ(AnswersAfter(kLeaseMs - 1), 0u);
  EXPECT_EQ(AnswersAfter(1), 1u) << "whatever leases were given since";
  EXPECT_NE(answers_[0].message.Get<Prepared>().items.at(0).since, 0u);
  EXPECT_TRUE(LeaseFor(kFar, true).closed.empty());
}

TEST_F(GivenLease, AVnodeIsGrantedToAnotherAtOnceIfItsHolderHasNone) {
  const std::string key = KeyOf(kFar);
  Grant(key, kFar);
  LeaseFor(kNear, true);
  answers_.clear();
  Grant(key, kNear);
  EXPECT_EQ(answers_.size(), 1u);
}

TEST_F(GivenLease, ItsHolderIsGrantedMoreTimeAllTheSame) {
  const std::string key = KeyOf(kFar);
  Grant(key, kFar);
  LeaseFor(kFar, true);
  answers_.clear();
  Grant(key, kFar);
  EXPECT_EQ(answers_.size(), 1u);
}

TEST_F(GivenLease, ACopyIsAcknowledgedWhenItHasEndedIfItIsAnothersToRead) {
  const std::string key = KeyOf(kFar);
  LeaseFor(kNear, true);
  for (const Peer writer : {kNear, kFar}) {
    answers_.clear();
    Version version;
    version.dot = {5u + writer, TimeOfMs(now_ms_)};
    version.kind = Kind::kString;
    Send(writer, Replicate{9, RecordKeyOf(key), Put({}, {}, version)});
    EXPECT_EQ(answers_.size(), writer == kNear ? 1u : 0u);
  }
  EXPECT_EQ(AnswersAfter(kLeaseMs - 1), 0u);
  EXPECT_EQ(AnswersAfter(1), 1u);
}

// Else nothing that is only read would be covered after its primary has become another.
TEST_F(GivenLease, WhoReadsAVnodeThatItsPrimaryHoldsNotHasItAskForIt) {
  const std::string key = KeyOf(kSelf);
  for (const bool wanted : {false, true}) {
    Receive(kNear, Ask{1, {{RecordKeyOf(key)}}, wanted});
    const auto asked = Sent<Prepare>();
    ASSERT_EQ(asked.size(), wanted ? 2u : 0u);
    for (const auto& each : asked) EXPECT_EQ(each.second.items.at(0).vnode, VnodeOf(key));
  }
  Get(key);
  EXPECT_TRUE(Sent<Prepare>().empty()) << "once";
}

// --- writing what may be read under one

class WritesUnderLease : public ThreeNodesWrites {
 protected:
  void SetUp() override {
    settings_.lease_ms = kLeaseMs;
    ThreeNodesWrites::SetUp();
    GiveLease();
  }
  void Pass(uint64_t ms) {
    steady_us_ += ms * 1000;
    node_->SetSteady(steady_us_);
  }
  // To peer 2.
  void GiveLease() {
    Receive(2, LeaseAsk{7, {}, true, shared_->cluster().view()->epoch()});
    EXPECT_EQ(Sent<Lease>().at(0).second.lease_us, kLeaseMs * 1000);
  }
  void Hear(Peer peer) {
    Ack heard{id_};
    heard.heard = true;
    Answer(peer, heard);
  }
  std::string ReplyAfter(uint64_t ms) {
    Pass(ms);
    node_->OnTick(now_ms_ += ms);
    return Reply();
  }
  std::string Reply() {
    std::string bytes;
    for (const Outbox::Reply& each : ServeDisk().replies) bytes += each.bytes;
    return bytes;
  }
  bool IsShown() {
    consistency_.read = Level::Local();
    const bool shown = Run({"EXISTS", tag_ + "a"}).integer == 1;
    consistency_.read = {};
    return shown;
  }

  uint64_t steady_us_ = 0;
};

TEST_F(WritesUnderLease, AreNotKnownBeforeTheReaderHasThem) {
  StartSet();
  Answer(1, Ack{id_});
  EXPECT_EQ(Reply(), "");
  EXPECT_FALSE(IsShown());
  Answer(2, Ack{id_});
  EXPECT_EQ(Reply(), "+OK\r\n");
}

TEST_F(WritesUnderLease, AreKnownOnceHeHasHeardOfThemAndEnoughHaveSynced) {
  StartSet();
  Hear(2);
  EXPECT_EQ(Reply(), "") << "hearing is not syncing";
  Answer(1, Ack{id_});
  EXPECT_EQ(Reply(), "+OK\r\n");
}

TEST_F(WritesUnderLease, OfGroupsAreKnownLikewise) {
  StartRename();
  Answer(1, Ack{id_});
  ServeDisk();
  node_->OnSynced(id_, now_ms_);
  EXPECT_EQ(Reply(), "");
  Hear(2);
  EXPECT_EQ(Reply(), "+OK\r\n");
}

TEST_F(WritesUnderLease, AskWhoHasOneToSayThatHeHasHeard) {
  Submit({"SET", tag_ + "a", "v"}, &reply_);
  GrantAll();
  for (const auto& [peer, ask] : Sent<Ask>()) Answer(peer, Same(ask.id));
  const auto sent = Sent<Guarded>();
  ASSERT_EQ(sent.size(), 2u);
  for (const auto& [peer, guarded] : sent) EXPECT_EQ(guarded.to_reader, peer == 2);
}

TEST_F(WritesUnderLease, AreNotKnownBeforeTheLeaseHasEndedIfHeDoesNotAnswer) {
  StartSet();
  Answer(1, Ack{id_});
  EXPECT_EQ(ReplyAfter(kLeaseMs - 1), "");
  EXPECT_FALSE(IsShown());
  EXPECT_EQ(ReplyAfter(1), "+OK\r\n");
}

TEST_F(WritesUnderLease, ThatHeRefusesHaveNotReachedHim) {
  StartSet();
  Refuse(2);
  Answer(1, Ack{id_});
  EXPECT_EQ(Reply(), "");
  EXPECT_EQ(ReplyAfter(kLeaseMs), "+OK\r\n");
}

TEST_F(WritesUnderLease, WaitForNobodyWhoHasNone) {
  StartSet();
  Answer(2, Ack{id_});
  EXPECT_EQ(Reply(), "+OK\r\n");
}

TEST_F(WritesUnderLease, OfGroupsWaitLikewise) {
  StartRename();
  Answer(1, Ack{id_});
  ServeDisk();
  node_->OnSynced(id_, now_ms_);
  EXPECT_EQ(Reply(), "");
  EXPECT_EQ(ReplyAfter(kLeaseMs), "+OK\r\n");
}

TEST_F(WritesUnderLease, WithAContextWaitIfAMajorityIsToHaveThem) {
  consistency_.context = Context();
  for (const uint32_t need : {1u, 2u}) {
    consistency_.write = Level::Number(need);
    Submit({"SET", tag_ + "a", "v"}, &reply_);
    const auto sent = Sent<Replicate>();
    ASSERT_EQ(sent.size(), 2u);
    if (need == 1) continue;
    Answer(1, Ack{sent[0].second.id});
    EXPECT_EQ(Reply(), "");
    EXPECT_EQ(ReplyAfter(kLeaseMs), "+OK\r\n");
  }
}

TEST_F(WritesUnderLease, LeaveTheirVnodeOutOfTheNextLease) {
  StartSet();
  Receive(2, LeaseAsk{7, {}, true, shared_->cluster().view()->epoch()});
  EXPECT_EQ(Sent<Lease>().at(0).second.closed, std::vector<uint32_t>{vnode_}) << "he lacks it";
  Answer(1, Ack{id_});
  Answer(2, Ack{id_});
  Receive(2, LeaseAsk{8, {}, true, shared_->cluster().view()->epoch()});
  EXPECT_EQ(Sent<Lease>().at(0).second.closed, std::vector<uint32_t>{});
}

// This node's own replica has promised the old primary not to.
TEST_F(WritesUnderLease, BeginWhenNoOtherPrimaryReadsUnderOne) {
  Pass(kLeaseMs);
  Receive(2, Prepare{5, 99, {{vnode_, TimeOfMs(now_ms_), TimeOfMs(now_ms_) + 1}}});
  ServeDisk();
  GiveLease();
  Submit({"SET", tag_ + "a", "v"}, &reply_);
  EXPECT_TRUE(Sent<Prepare>().empty());
  ReplyAfter(kLeaseMs - 1);
  EXPECT_TRUE(Sent<Prepare>().empty());
  Pass(1);
  node_->OnTick(++now_ms_);
  EXPECT_EQ(Sent<Prepare>().size(), 2u);
}

TEST_F(WritesUnderLease, AreNotBegunAgainWhileAnotherPrimaryReadsUnderOne) {
  Pass(kLeaseMs);
  Submit({"SET", tag_ + "a", "v"}, &reply_);
  const auto asked = Sent<Prepare>();
  ASSERT_EQ(asked.size(), 2u);
  const uint64_t from = asked[0].second.items.at(0).until;
  Receive(2, Prepare{5, 99, {{vnode_, from, from + 1}}});
  ASSERT_EQ(shared_->stripes().OfVnode(vnode_).grants().Of(vnode_).holder, 99u);
  GiveLease();
  for (const auto& [peer, prepare] : asked) {
    Answer(peer, Prepared{prepare.id, {{vnode_, 0, from + 1}}});
  }
  EXPECT_TRUE(Sent<Prepare>().empty());
}

// --- flushes

class FlushUnderLeases : public WritesUnderLease {
 protected:
  std::vector<std::pair<Peer, Flush>> StartFlush() {
    std::string reply;
    static const CommandRow row = [] {
      CommandRow flush;
      flush.name = "flushall";
      flush.kind = RowKind::kKeyspace;
      return flush;
    }();
    const std::string_view args[] = {"FLUSHALL"};
    Request request;
    request.row = &row;
    request.args = args;
    request.consistency = &consistency_;
    request.deadline_ms = now_ms_ + 1000;
    node_->Submit(request, &reply, now_ms_);
    return Sent<Flush>();
  }
};

TEST_F(FlushUnderLeases, SuspendsThemFirst) {
  const auto first = StartFlush();
  ASSERT_EQ(first.size(), 2u);
  EXPECT_EQ(first[0].second.time, 0u);
  EXPECT_TRUE(shared_->leases().IsSuspended(steady_us_));
  EXPECT_EQ(shared_->flushes().flushed(0), 0u);
  Answer(1, Flushed{first[0].second.id, 0});
  EXPECT_TRUE(Sent<HoldAsk>().empty());
  Answer(2, Flushed{first[0].second.id, 0});
  const auto second = Sent<HoldAsk>();
  ASSERT_EQ(second.size(), 2u);
  EXPECT_EQ(second[0].second.scope, HoldScope::kFlush);
  EXPECT_EQ(shared_->flushes().flushed(0), 0u);
}

class FlushUnderLeasesOfThePreviousRelease : public FlushUnderLeases {
 protected:
  void SetUp() override {
    settings_.unknown_peer_version = kOldestMessageVersion;
    FlushUnderLeases::SetUp();
  }
};

TEST_F(FlushUnderLeasesOfThePreviousRelease, SuspendsThemAndHoldsAndThenTakesEffect) {
  const auto first = StartFlush();
  ASSERT_EQ(first.size(), 2u);
  EXPECT_TRUE(shared_->leases().IsSuspended(steady_us_));
  Answer(1, Flushed{first[0].second.id, 0});
  EXPECT_TRUE(Sent<Flush>().empty());
  Answer(2, Flushed{first[0].second.id, 0});
  const auto second = Sent<Flush>();
  ASSERT_EQ(second.size(), 2u);
  EXPECT_TRUE(second[0].second.begins_hold);
  EXPECT_EQ(shared_->flushes().flushed(0), 0u);
  for (const auto& [peer, hold] : second) Answer(peer, Flushed{hold.id, 0});
  EXPECT_NE(Sent<Flush>().at(0).second.time, 0u);
  node_->OnTick(now_ms_);
  EXPECT_NE(shared_->flushes().flushed(0), 0u);
}

TEST_F(FlushUnderLeases, WaitsForTheLeasesOfWhoDoesNotAnswer) {
  const auto first = StartFlush();
  Answer(1, Flushed{first.at(0).second.id, 0});
  Pass(149);
  node_->OnTick(now_ms_);
  EXPECT_TRUE(Sent<HoldAsk>().empty());
  Pass(1);
  node_->OnTick(now_ms_);
  EXPECT_EQ(Sent<HoldAsk>().size(), 2u);
}

TEST_F(FlushUnderLeases, NeedsAMajorityToKnowThatTheyAreSuspended) {
  StartFlush();
  Pass(500);
  node_->OnTick(now_ms_);
  EXPECT_TRUE(Sent<HoldAsk>().empty());
}

}  // namespace
}  // namespace kindred
