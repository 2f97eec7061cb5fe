#include "replica/changes.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace kindred {
namespace {

constexpr uint64_t kLife = 100;
constexpr size_t kMissedKeysBytes = 1u << 20;
constexpr Peer kNearPeer = 1, kFarPeer = 2;
constexpr uint32_t kLane = 3, kWrittenVnode = 5;
constexpr uint64_t kRound = 50;

using Numbers = std::vector<uint32_t>;

// A frame with a write of "key" in each of these vnodes, from this node to both others.
void BeginFrame(Changes& changes, uint64_t id, const Numbers& vnodes = {kWrittenVnode},
                uint64_t sent_ms = 0, uint32_t spared = 0) {
  const Peer all[] = {kSelf, kNearPeer, kFarPeer};
  const auto frame = std::make_shared<SentFrame>();
  frame->id = id;
  frame->lane = kLane;
  frame->sent_ms = sent_ms;
  frame->quorums.push_front({ReplicaSet(1, PeerList(all)), 0b110 & ~spared, spared});
  for (const uint32_t vnode : vnodes) {
    frame->writes.push_back({&frame->quorums.front(), vnode});
    changes.AddKey(*frame, "key", 1000, /*is_wanted=*/true);
  }
  changes.BeginFrame(frame);
}

// False: the peer had answered before.
bool Acknowledge(Changes& changes, Peer peer, uint64_t id) {
  return changes.OnAck(peer, changes.Find(id), {&AckFrame::kTaken, 1}).any();
}

// --- changes

TEST(Changes, AStandingCountsThem) {
  Changes changes(kLife, kMissedKeysBytes);
  EXPECT_EQ(changes.StandingFor(kNearPeer), (Standing{kLife, 0, 0}));
  changes.Note(7);
  changes.Note(7);
  EXPECT_EQ(changes.StandingFor(kNearPeer), (Standing{kLife, 2, 0}));
  EXPECT_EQ(changes.StandingFor(kFarPeer), (Standing{kLife, 2, 0})) << "whoever asks";
}

TEST(Changes, ALeaseNamesTheVnodesOfThoseThatTheAskerHasNotHeardOf) {
  Changes changes(kLife, kMissedKeysBytes);
  changes.Note(1);
  const Standing heard = changes.StandingFor(kNearPeer);
  for (uint32_t vnode : {9, 4, 9, 6}) changes.Note(vnode);
  const Lease lease = changes.LeaseFor(kNearPeer, heard);
  EXPECT_FALSE(lease.all);
  EXPECT_EQ(lease.changed, (Numbers{4, 6, 9})) << "sorted, each once";
  EXPECT_EQ(lease.standing, (Standing{kLife, 5, 0}));
}

TEST(Changes, APeerIsBehindSinceItsOldestUnconfirmedWriteUntilThatIsRepaired) {
  using Times = std::map<Peer, uint64_t>;
  Changes changes(kLife, kMissedKeysBytes);
  for (uint64_t i = 0; i < 2; ++i) {
    BeginFrame(changes, kRound + i, {0}, 1000 + i);
    changes.EndWrite(changes.Find(kRound + i), true);
  }
  Acknowledge(changes, kNearPeer, kRound);
  EXPECT_EQ(changes.BehindSinceMs(), (Times{{kNearPeer, 1001}, {kFarPeer, 1000}}));
  Acknowledge(changes, kNearPeer, kRound + 1);
  changes.OnLinkDown(kFarPeer, kLane);
  EXPECT_EQ(changes.BehindSinceMs(), (Times{{kFarPeer, 1000}}));
  changes.missed_writes().TakeVnodes(kFarPeer);
  EXPECT_EQ(changes.BehindSinceMs(), Times{});
}

TEST(Changes, WhoHasHeardOfAllIsToldOfNone) {
  Changes changes(kLife, kMissedKeysBytes);
  changes.Note(1);
  const Lease lease = changes.LeaseFor(kNearPeer, changes.StandingFor(kNearPeer));
  EXPECT_FALSE(lease.all);
  EXPECT_TRUE(lease.changed.empty());
  EXPECT_TRUE(lease.closed.empty());
}

TEST(Changes, WhatWasHeardOfAnotherLifeIsWorthNothing) {
  Changes changes(kLife, kMissedKeysBytes);
  changes.Note(1);
  for (uint64_t life : {uint64_t{0}, kLife - 1, kLife + 1}) {
    const Lease lease = changes.LeaseFor(kNearPeer, {life, 1, 0});
    EXPECT_TRUE(lease.all) << life;
    EXPECT_TRUE(lease.changed.empty()) << life;
  }
}

TEST(Changes, OnlyTheLastAreKnownOneByOne) {
  constexpr uint64_t kRemembered = 256;
  Changes changes(kLife, kMissedKeysBytes);
  for (uint32_t vnode = 0; vnode <= kRemembered; ++vnode) changes.Note(vnode);
  EXPECT_TRUE(changes.LeaseFor(kNearPeer, {kLife, 0, 0}).all) << "the first has been forgotten";
  const Lease lease = changes.LeaseFor(kNearPeer, {kLife, 1, 0});
  EXPECT_FALSE(lease.all);
  ASSERT_EQ(lease.changed.size(), kRemembered);
  EXPECT_EQ(lease.changed.front(), 1u);
  EXPECT_EQ(lease.changed.back(), kRemembered);
}

TEST(Changes, WhoSeemsToHaveHeardOfMoreThanThereAreIsToldAll) {
  Changes changes(kLife, kMissedKeysBytes);
  changes.Note(1);
  EXPECT_TRUE(changes.LeaseFor(kNearPeer, {kLife, 2, 0}).all);
}

// --- writes

// A write of "key" on its way from this node to both others.
class ChangesOfAWrite : public testing::Test {
 protected:
  void Begin(uint64_t round = kRound) { BeginFrame(changes_, round); }

  // The vnodes that a lease for the peer leaves out, as it is behind with a write there.
  Numbers Behind(Peer peer) const {
    return changes_.LeaseFor(peer, changes_.StandingFor(peer)).closed;
  }
  bool IsBehind(Peer peer) const { return Behind(peer) == Numbers{kWrittenVnode}; }
  uint64_t Missed(Peer peer) const { return changes_.StandingFor(peer).missed; }

  Changes changes_{kLife, kMissedKeysBytes};
};

TEST_F(ChangesOfAWrite, WhoHasNotAnsweredItIsBehind) {
  Begin();
  EXPECT_TRUE(IsBehind(kNearPeer));
  EXPECT_TRUE(IsBehind(kFarPeer));
  Acknowledge(changes_, kNearPeer, kRound);
  EXPECT_TRUE(Behind(kNearPeer).empty());
  EXPECT_TRUE(IsBehind(kFarPeer)) << "the other one still is";
}

TEST_F(ChangesOfAWrite, ItIsNoChangeOfAVnode) {
  Begin();
  Acknowledge(changes_, kNearPeer, kRound);
  changes_.EndWrite(changes_.Find(kRound), true);
  EXPECT_EQ(changes_.StandingFor(kNearPeer), (Standing{kLife, 0, 0}));
}

TEST_F(ChangesOfAWrite, WhoHasNotAnsweredADecidedOneIsBehindUntilItDoes) {
  Begin();
  Acknowledge(changes_, kFarPeer, kRound);
  changes_.EndWrite(changes_.Find(kRound), true);
  EXPECT_TRUE(IsBehind(kNearPeer));
  Acknowledge(changes_, kNearPeer, kRound);
  EXPECT_TRUE(Behind(kNearPeer).empty());
  EXPECT_EQ(Missed(kNearPeer), 0u);
}

TEST_F(ChangesOfAWrite, ARefusedOneIsMissedOnceItIsDecided) {
  Begin();
  changes_.OnNack(kNearPeer, changes_.Find(kRound));
  EXPECT_TRUE(IsBehind(kNearPeer)) << "it may yet be decided";
  EXPECT_EQ(Missed(kNearPeer), 0u);
  Acknowledge(changes_, kFarPeer, kRound);
  changes_.EndWrite(changes_.Find(kRound), true);
  EXPECT_TRUE(Behind(kNearPeer).empty());
  EXPECT_EQ(Missed(kNearPeer), 1u);
  EXPECT_EQ(Missed(kFarPeer), 0u);
}

TEST_F(ChangesOfAWrite, ADecidedOneThatIsRefusedLaterIsMissedAtOnce) {
  Begin();
  Acknowledge(changes_, kFarPeer, kRound);
  changes_.EndWrite(changes_.Find(kRound), true);
  changes_.OnNack(kNearPeer, changes_.Find(kRound));
  EXPECT_TRUE(Behind(kNearPeer).empty());
  EXPECT_EQ(Missed(kNearPeer), 1u);
}

TEST_F(ChangesOfAWrite, OneThatWasNotSentIsMissedOnceItIsDecided) {
  BeginFrame(changes_, kRound, {kWrittenVnode}, 0, /*spared=*/0b010);
  EXPECT_TRUE(IsBehind(kNearPeer));
  changes_.EndWrite(changes_.Find(kRound), true);
  EXPECT_TRUE(Behind(kNearPeer).empty());
  EXPECT_EQ(Missed(kNearPeer), 1u);
  EXPECT_TRUE(IsBehind(kFarPeer)) << "who was sent it may still answer";
}

TEST_F(ChangesOfAWrite, OneThatWasCutOffIsMissedOnceItIsDecided) {
  Begin();
  changes_.OnLinkDown(kNearPeer, kLane);
  EXPECT_TRUE(IsBehind(kNearPeer));
  EXPECT_EQ(Missed(kNearPeer), 0u);
  changes_.EndWrite(changes_.Find(kRound), true);
  EXPECT_TRUE(Behind(kNearPeer).empty());
  EXPECT_EQ(Missed(kNearPeer), 1u);
}

TEST_F(ChangesOfAWrite, ADecidedOneThatIsCutOffIsMissedAtOnce) {
  Begin();
  changes_.EndWrite(changes_.Find(kRound), true);
  changes_.OnLinkDown(kNearPeer, kLane);
  EXPECT_EQ(Missed(kNearPeer), 1u);
  EXPECT_TRUE(IsBehind(kFarPeer));
}

TEST_F(ChangesOfAWrite, ALinkOfAnotherLaneCutsNothingOff) {
  Begin();
  changes_.OnLinkDown(kNearPeer, kLane + 1);
  changes_.EndWrite(changes_.Find(kRound), true);
  EXPECT_TRUE(IsBehind(kNearPeer)) << "its answer may still come";
  EXPECT_EQ(Missed(kNearPeer), 0u);
}

TEST_F(ChangesOfAWrite, WhoHasTakenItMissesNothingWhenItsLinkBreaks) {
  Begin();
  Acknowledge(changes_, kNearPeer, kRound);
  changes_.OnLinkDown(kNearPeer, kLane);
  changes_.EndWrite(changes_.Find(kRound), true);
  EXPECT_TRUE(Behind(kNearPeer).empty());
  EXPECT_EQ(Missed(kNearPeer), 0u);
}

TEST_F(ChangesOfAWrite, WhoLacksAnAbandonedOneIsBehindUntilNobodyCanTakeIt) {
  Begin();
  changes_.OnNack(kNearPeer, changes_.Find(kRound));
  changes_.EndWrite(changes_.Find(kRound), false);
  EXPECT_TRUE(IsBehind(kNearPeer));
  EXPECT_EQ(Missed(kNearPeer), 0u);
  Acknowledge(changes_, kFarPeer, kRound);
  EXPECT_TRUE(Behind(kNearPeer).empty());
  EXPECT_EQ(Missed(kNearPeer), 1u);
  EXPECT_EQ(Missed(kFarPeer), 0u);
}

TEST_F(ChangesOfAWrite, AnAbandonedOneThatAllHaveAnsweredIsMissedAtOnce) {
  Begin();
  Acknowledge(changes_, kNearPeer, kRound);
  changes_.OnNack(kFarPeer, changes_.Find(kRound));
  changes_.EndWrite(changes_.Find(kRound), false);
  EXPECT_TRUE(Behind(kFarPeer).empty());
  EXPECT_EQ(Missed(kNearPeer), 0u);
  EXPECT_EQ(Missed(kFarPeer), 1u);
}

TEST_F(ChangesOfAWrite, WhoHasMissedOneIsToldAllUntilItHasHeardThat) {
  Begin();
  const Standing before = changes_.StandingFor(kNearPeer);
  changes_.OnNack(kNearPeer, changes_.Find(kRound));
  changes_.EndWrite(changes_.Find(kRound), true);
  EXPECT_TRUE(changes_.LeaseFor(kNearPeer, before).all);
  EXPECT_FALSE(changes_.LeaseFor(kNearPeer, changes_.StandingFor(kNearPeer)).all);
}

TEST_F(ChangesOfAWrite, VnodesOfSeveralAreToldOnceAndInOrder) {
  BeginFrame(changes_, kRound, {7, 2, 7});
  EXPECT_EQ(Behind(kNearPeer), (Numbers{2, 7}));
}

TEST_F(ChangesOfAWrite, EachWriteOfAFrameIsAnsweredByItself) {
  BeginFrame(changes_, kRound, {1, 2, 3});
  const std::string taken = {AckFrame::kTaken, AckFrame::kNotTaken, AckFrame::kTaken,
                             AckFrame::kTaken};
  EXPECT_EQ(changes_.OnAck(kNearPeer, changes_.Find(kRound), taken), Changes::Indexes(0b101));
  EXPECT_EQ(Behind(kNearPeer), Numbers{2});
  EXPECT_TRUE(Acknowledge(changes_, kNearPeer, EntryId(kRound, 1)));
  EXPECT_TRUE(Behind(kNearPeer).empty());
  EXPECT_EQ(changes_.Find(EntryId(kRound, 3)).frame, nullptr);
}

TEST_F(ChangesOfAWrite, OnlyTheFirstAnswerCountsAndTheFrameGoesWithTheLast) {
  Begin();
  EXPECT_TRUE(Acknowledge(changes_, kNearPeer, kRound));
  EXPECT_FALSE(Acknowledge(changes_, kNearPeer, kRound));
  EXPECT_FALSE(Acknowledge(changes_, kFarPeer, kRound + 1)) << "nobody knows of such a write";
  changes_.EndWrite(changes_.Find(kRound), true);
  EXPECT_TRUE(Acknowledge(changes_, kFarPeer, kRound));
  EXPECT_EQ(changes_.Find(kRound).frame, nullptr);
}

TEST_F(ChangesOfAWrite, AnAnswerAfterTheLinkBrokeDoesNotCount) {
  Begin();
  changes_.OnLinkDown(kNearPeer, kLane);
  EXPECT_FALSE(Acknowledge(changes_, kNearPeer, kRound));
  changes_.EndWrite(changes_.Find(kRound), true);
  EXPECT_EQ(Missed(kNearPeer), 1u);
}

// --- what is undecided

TEST_F(ChangesOfAWrite, ItsKeyIsUndecidedWhileItIsOpen) {
  EXPECT_FALSE(changes_.HasUndecided("key"));
  Begin();
  EXPECT_TRUE(changes_.HasUndecided("key"));
  EXPECT_FALSE(changes_.HasUndecided("other"));
  Acknowledge(changes_, kNearPeer, kRound);
  Acknowledge(changes_, kFarPeer, kRound);
  EXPECT_TRUE(changes_.HasUndecided("key"));
  changes_.EndWrite(changes_.Find(kRound), true);
  EXPECT_FALSE(changes_.HasUndecided("key"));
}

TEST_F(ChangesOfAWrite, ADecidedOneThatNotAllHaveAnsweredIsDecidedAllTheSame) {
  Begin();
  changes_.EndWrite(changes_.Find(kRound), true);
  EXPECT_FALSE(changes_.HasUndecided("key"));
  Acknowledge(changes_, kNearPeer, kRound);
  changes_.OnNack(kFarPeer, changes_.Find(kRound));
  EXPECT_FALSE(changes_.HasUndecided("key"));
}

TEST_F(ChangesOfAWrite, AnAbandonedOneIsUndecidedUntilAllHaveAnswered) {
  Begin();
  changes_.EndWrite(changes_.Find(kRound), false);
  EXPECT_TRUE(changes_.HasUndecided("key"));
  changes_.OnNack(kNearPeer, changes_.Find(kRound));
  EXPECT_TRUE(changes_.HasUndecided("key"));
  changes_.OnLinkDown(kFarPeer, kLane);
  EXPECT_FALSE(changes_.HasUndecided("key"));
}

TEST_F(ChangesOfAWrite, AKeyIsUndecidedAsLongAsOneOfItsWritesIs) {
  Begin(kRound);
  changes_.EndWrite(changes_.Find(kRound), false);
  Begin(kRound + 1);
  changes_.EndWrite(changes_.Find(kRound + 1), true);
  EXPECT_TRUE(changes_.HasUndecided("key")) << "somebody may yet take the first";
  changes_.OnNack(kNearPeer, changes_.Find(kRound));
  changes_.OnNack(kFarPeer, changes_.Find(kRound));
  EXPECT_FALSE(changes_.HasUndecided("key"));
}

// --- what is kept for repair

TEST(Changes, ADecidedWriteThatStaysUnansweredIsMissed) {
  Changes changes(kLife, kMissedKeysBytes);
  BeginFrame(changes, kRound);
  Acknowledge(changes, kNearPeer, kRound);
  changes.EndWrite(changes.Find(kRound), true);
  changes.SweepUnanswered();
  EXPECT_TRUE(changes.missed_writes().peers().empty()) << "its ack may be on its way";
  changes.SweepUnanswered();
  EXPECT_EQ(changes.missed_writes().peers(), std::vector{kFarPeer});
  EXPECT_EQ(changes.missed_writes().TakeKeys(kFarPeer, 9), std::vector<std::string>{"key"});
  EXPECT_EQ(changes.StandingFor(kFarPeer).missed, 1u) << "its leases end";
}

TEST(Changes, AWriteThatWasGivenUpMayBeAtOthersOnly) {
  Changes changes(kLife, kMissedKeysBytes);
  BeginFrame(changes, kRound);
  changes.EndWrite(changes.Find(kRound), false);
  changes.SweepUnanswered();
  changes.SweepUnanswered();
  EXPECT_EQ(changes.missed_writes().peers(), std::vector{kSelf});
  EXPECT_TRUE(changes.HasUndecided("key")) << "it may still be taken";
}

}  // namespace
}  // namespace kindred
