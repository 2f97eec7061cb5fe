// Letting go of dead keys; the test plays the two other replicas of every key.
#include "maintenance/settler.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "request/locate.h"
#include "store/keys.h"
#include "tests/fixtures/node_fixture.h"
#include "value/pages.h"

namespace kindred {
namespace {

class SettlerTest : public NodeFixture {
 protected:
  static constexpr uint64_t kAfterMs = 2000, kRestMs = 500, kEveryMs = 50;

  void SetUp() override {
    settings_.settle_after_ms = kAfterMs;
    settings_.settle_rest_ms = kRestMs;
    settings_.suspect_after_ms = 60'000;  // the others say nothing meanwhile
    Start(members_);
    for (int i = 0; key_.empty(); ++i) {
      const std::string key = "key" + std::to_string(i);
      if (node_->RouteOf(key) == kSelf) key_ = key;
    }
    vnode_ = LocateKey(node_->view().topology(), key_, 0, &record_key_);
  }

  void Pass(uint64_t ms) {
    now_ms_ += ms;
    node_->OnTick(now_ms_);
  }
  size_t Stored() {
    store_.Sync();
    return store_.Scan({Column::kRecords, {}, {}}).size();
  }
  // The key has been deleted, as all replicas know: the copy comes from one of them.
  void Bury(uint64_t time = 5) {
    Version tombstone;
    tombstone.dot = {9, TimeOfMs(kStartMs) + time};
    Receive(1, Replicate{0, record_key_, Put({}, {}, tombstone), TimeOfMs(now_ms_)});
    ServeDisk();
    Pass(1);  // takes notice
    Pass(kAfterMs + MsToNextRound());
  }
  uint64_t MsToNextRound() const { return (kEveryMs - now_ms_ % kEveryMs) % kEveryMs; }
  SettleAsk Asked() {
    const auto asks = Sent<SettleAsk>();
    EXPECT_EQ(asks.size(), 2u);
    return asks.empty() ? SettleAsk() : asks.front().second;
  }
  // Both others say what they have not.
  void Tell(const SettleAsk& ask, std::vector<uint32_t> others, uint64_t clock = 0) {
    Answer(1, SettleTell{ask.id, {}, std::max(clock, TimeOfMs(now_ms_))});
    Answer(2, SettleTell{ask.id, std::move(others), TimeOfMs(now_ms_)});
  }

  std::string key_, record_key_;
  uint32_t vnode_ = 0;
  size_t members_ = 3;
};

// The parameter is the rule heed_polls.
class PollingSettlerTest : public SettlerTest, public testing::WithParamInterface<bool> {
 protected:
  PollingSettlerTest() {
    members_ = 10;
    settings_.rules.heed_polls = GetParam();
  }
};

TEST_P(PollingSettlerTest, OnlyANodeWithHintsIsAskedAboutTheKeys) {
  const ReplicaSet replicas = node_->view().ReplicasOf(vnode_);
  Peer keeper = 1;
  while (replicas.Has(keeper)) ++keeper;
  Bury();
  Pass(250);
  for (const auto& [peer, ask] : Sent<SettleAsk>()) {
    EXPECT_TRUE(ask.items.empty() || replicas.Has(peer));
    Answer(peer, SettleTell{ask.id, std::vector<uint32_t>(peer == keeper ? 1 : 0), ask.clock});
  }
  const auto again = Sent<SettleAsk>();
  Pass(kRestMs);
  ASSERT_EQ(Stored(), GetParam() ? 1u : 0u);
  if (!GetParam()) return;
  ASSERT_EQ(again.size(), 1u);
  EXPECT_EQ(again[0].first, keeper);
  EXPECT_EQ(again[0].second.items.size(), 1u);
  Answer(keeper, SettleTell{again[0].second.id, {}, TimeOfMs(now_ms_)});
  Pass(kRestMs);
  EXPECT_EQ(Stored(), 0u);
}

INSTANTIATE_TEST_SUITE_P(Rule, PollingSettlerTest, testing::Bool());

TEST_F(SettlerTest, WhatIsDeadGoesWhenAllReplicasHaveIt) {
  Bury();
  const SettleAsk ask = Asked();
  ASSERT_EQ(ask.items.size(), 1u);
  const uint64_t ahead = TimeOfMs(now_ms_ + 10);
  Tell(ask, {}, ahead);
  Pass(kRestMs - 1);
  EXPECT_EQ(Stored(), 1u);
  Pass(1);
  const auto told = Sent<Settle>();
  ASSERT_EQ(told.size(), 2u);
  EXPECT_EQ(told[0].second.items.size(), 1u);
  EXPECT_EQ(told[0].second.fence, ahead + 1) << "above all who have said so";
  EXPECT_EQ(Stored(), 0u);
  EXPECT_EQ(shared_->counters().settled_keys(), 1u);
}

TEST_F(SettlerTest, TombstonesOfSeveralTicksShareARound) {
  constexpr uint64_t kTickMs = 5;
  Pass(MsToNextRound());
  Version tombstone;
  tombstone.dot = {9, TimeOfMs(kStartMs)};
  for (int i = 0; i < 8; ++i) {
    std::string record_key;
    LocateKey(node_->view().topology(), "{" + key_ + "}" + std::to_string(i), 0, &record_key);
    Receive(1, Replicate{0, record_key, Put({}, {}, tombstone), TimeOfMs(now_ms_)});
    ServeDisk();
    Pass(kTickMs);
  }
  Pass(kAfterMs);
  EXPECT_TRUE(Sent<SettleAsk>().empty());
  Pass(MsToNextRound());
  EXPECT_EQ(Asked().items.size(), 8u);
}

TEST_F(SettlerTest, WhatOneOfThemHasNotStaysAndIsAskedForAgain) {
  Bury();
  Tell(Asked(), {0});
  Pass(kRestMs);
  EXPECT_TRUE(Sent<Settle>().empty());
  EXPECT_EQ(Stored(), 1u);
  Pass(kAfterMs);
  Tell(Asked(), {});
  Pass(kRestMs);
  EXPECT_EQ(Stored(), 0u);
}

TEST_F(SettlerTest, WhatHasChangedSinceStays) {
  Bury();
  Tell(Asked(), {});
  Version later;
  later.dot = {9, TimeOfMs(kStartMs) + 6};
  later.kind = Kind::kString;
  Receive(1, Replicate{0, record_key_, Put({}, {}, later), TimeOfMs(now_ms_)});
  store_.Sync();
  Pass(kRestMs);
  EXPECT_EQ(Stored(), 1u);
}

TEST_F(SettlerTest, WhileAReplicaIsAwayNobodyIsAsked) {
  const auto slot = SplitRecordKey(record_key_)->slot;
  Stripe& stripe = shared_->stripes().OfVnode(vnode_);
  stripe.EndCount(stripe.digests().BeginCount(slot), slot);
  node_->OnLinkDown(2, now_ms_);
  Bury();
  EXPECT_TRUE(Sent<SettleAsk>().empty());
  EXPECT_EQ(Stored(), 1u);
  EXPECT_TRUE(stripe.digests().Of(slot).has_value()) << "the others can go on comparing";
}

TEST_F(SettlerTest, WhoIsAwayHoldsTheFloorUntilItHasGotAll) {
  EXPECT_FALSE(OldestFloor(shared_->floors(), shared_->stripes(), node_->view()).has_value());
  Pass(MsToNextRound() + kEveryMs - 1);
  node_->OnLinkDown(2, now_ms_);
  const uint64_t died_ms = now_ms_;
  Bury();
  auto floor = OldestFloor(shared_->floors(), shared_->stripes(), node_->view());
  ASSERT_TRUE(floor.has_value());
  EXPECT_EQ(floor->by, Peer{2});
  EXPECT_NEAR(static_cast<double>(floor->at_ms), static_cast<double>(died_ms), 1);
  for (uint32_t lane = 0; lane < settings_.loops; ++lane) node_->OnLinkUp(2, now_ms_);
  floor = OldestFloor(shared_->floors(), shared_->stripes(), node_->view());
  ASSERT_TRUE(floor.has_value());
  EXPECT_FALSE(floor->by.has_value()) << "it is on its way";
  Bury(6);
  Tell(Asked(), {});
  Pass(kRestMs);
  EXPECT_FALSE(OldestFloor(shared_->floors(), shared_->stripes(), node_->view()).has_value());
}

TEST_F(SettlerTest, WhereNothingDeadIsLeftNobodyHoldsAFloor) {
  const auto slot = SplitRecordKey(record_key_)->slot;
  SlotDigests& digests = shared_->stripes().OfVnode(vnode_).digests();
  const auto [first, last] = shared_->cluster().view()->topology().SlotsOf(vnode_);
  for (uint16_t each = first; each <= last; ++each)
    digests.EndCount(digests.BeginCount(each), each);
  node_->OnLinkDown(2, now_ms_);
  Bury();
  ASSERT_TRUE(digests.MayHaveDead(slot));
  EXPECT_TRUE(OldestFloor(shared_->floors(), shared_->stripes(), node_->view()).has_value());
  Version later;
  later.dot = {9, TimeOfMs(kStartMs) + 6};
  later.kind = Kind::kString;
  Context seen;
  seen.Add({9, TimeOfMs(kStartMs) + 5});
  const Record written = Put({}, seen, later);
  Receive(1, Replicate{0, record_key_, written, TimeOfMs(now_ms_)});
  EXPECT_FALSE(OldestFloor(shared_->floors(), shared_->stripes(), node_->view()).has_value());
}

TEST_F(SettlerTest, WhoLacksItAgainAndAgainHoldsTheFloor) {
  Bury();
  for (int tries = 0; tries < 5; ++tries) {
    EXPECT_FALSE(OldestFloor(shared_->floors(), shared_->stripes(), node_->view()).has_value());
    Tell(Asked(), {0});
    Pass(kRestMs);
    Pass(kAfterMs);
  }
  const auto floor = OldestFloor(shared_->floors(), shared_->stripes(), node_->view());
  ASSERT_TRUE(floor.has_value());
  EXPECT_EQ(floor->by, Peer{2});
}

TEST_F(SettlerTest, AReplicaSaysWhatItHasNot) {
  Receive(1, SettleAsk{7, {{record_key_, 123}}, TimeOfMs(now_ms_), 0});
  const Outbox out = ServeDisk();
  ASSERT_EQ(out.answers.size(), 1u);
  const auto& tell = out.answers[0].message.Get<SettleTell>();
  EXPECT_EQ(tell.others, std::vector<uint32_t>{0});
  EXPECT_GE(tell.clock, TimeOfMs(now_ms_));
}

// One has told of the key before another let go of it.
TEST_F(SettlerTest, AReadLeavesOutWhatMayHaveBeenBuriedSince) {
  consistency_.read = Level::All();
  std::string reply;
  Submit({"GET", key_}, &reply);
  const auto asks = Sent<Ask>();
  ASSERT_EQ(asks.size(), 2u);
  Version dead;
  dead.dot = {9, TimeOfMs(kStartMs) + 5};
  dead.kind = Kind::kString;
  kindred::Tell old = Same(asks[0].second.id), settled = Same(asks[0].second.id);
  old.items[0].same = false;
  old.items[0].record = Put({}, {}, dead);
  old.clock = TimeOfMs(now_ms_);
  settled.clock = TimeOfMs(now_ms_ + 1);
  settled.fence = old.clock + 1;
  Answer(asks[0].first, old);
  Answer(asks[1].first, settled);
  EXPECT_EQ(Sent<Ask>().size(), 2u) << "it begins anew";
}

class ComparingSettlerTest : public SettlerTest {
 protected:
  ComparingSettlerTest() { settings_.anti_entropy_ms = 600'000; }

  // Meanwhile the others have the same as this node.
  std::vector<std::pair<Peer, SettleAsk>> AsksWithin(uint64_t ms) {
    std::vector<std::pair<Peer, SettleAsk>> asks;
    for (uint64_t passed = 0; passed < ms; ++passed) {
      Pass(1);
      const Outbox out = ServeDisk();
      for (const auto& [peer, ask] : SentIn<DigestAsk>(out))
        Answer(peer, DigestTell{ask.id, false, {}, {}});
      for (const auto& ask : SentIn<SettleAsk>(out)) asks.push_back(ask);
    }
    return asks;
  }
};

TEST_F(ComparingSettlerTest, ANewPrimaryDoesNotWaitForTheNextComparison) {
  AsksWithin(kAfterMs);
  ASSERT_EQ(shared_->counters().vnodes_to_compare(), 0u);
  const auto is_second = [&] {
    const ReplicaSet& replicas = node_->view().ReplicasOf(vnode_);
    return replicas.first() == 1 && replicas.begin()[1] == kSelf;
  };
  for (int i = 0; !is_second(); ++i)
    vnode_ = LocateKey(node_->view().topology(), std::to_string(i), 0, &record_key_);
  Bury();
  ASSERT_TRUE(AsksWithin(2 * kAfterMs).empty());

  shared_->cluster().SetSyncState(1, {.is_catching_up = true, .yields = true});
  const auto asks = AsksWithin(kAfterMs + kRestMs);
  ASSERT_EQ(node_->view().PrimaryOf(vnode_), kSelf);
  ASSERT_EQ(asks.size(), 2u);
  EXPECT_EQ(asks[0].second.items.at(0).key, record_key_);
}

class SmallSettlerTest : public SettlerTest {
 protected:
  SmallSettlerTest() { settings_.cache_bytes = 2u << 20; }
};

TEST_F(SmallSettlerTest, TheTombstonesOfALargeCollectionAllGoButFewAtATime) {
  for (uint64_t number = 1; number <= 4000; ++number) {
    std::string page;
    LocateKey(node_->view().topology(), PageName{{9, 1}, number, key_}.Encode(), kPageFlag, &page);
    Version tombstone;
    tombstone.dot = {9, TimeOfMs(kStartMs) + number};
    Receive(1, Replicate{0, page, Put({}, {}, tombstone), TimeOfMs(now_ms_)});
  }
  ServeDisk();
  size_t asked = 0;
  for (uint64_t ms = 0; ms < 10 * kAfterMs; ms += 100) {
    Pass(100);
    for (const auto& [peer, ask] : Sent<SettleAsk>()) {
      asked += peer == 1 ? ask.items.size() : 0;
      Answer(peer, SettleTell{ask.id, {}, TimeOfMs(now_ms_)});
    }
    ASSERT_LE(asked, ms / kAfterMs * 1100);
  }
  EXPECT_GE(asked, 4000u);
  EXPECT_EQ(Stored(), 0u);
}

}  // namespace
}  // namespace kindred
