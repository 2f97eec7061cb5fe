#include "maintenance/healer.h"

#include <set>
#include <string>

#include "request/locate.h"
#include "store/keys.h"
#include "tests/fixtures/node_fixture.h"
#include "topology/planner.h"

namespace kindred {
namespace {

class HealerTest : public NodeFixture {
 protected:
  Counts::Number Total() {
    std::vector<uint32_t> vnodes;
    for (uint32_t vnode = 0; vnode < shared_->cluster().view()->topology().vnode_count(); ++vnode) {
      vnodes.push_back(vnode);
    }
    return shared_->stripes().CountKeys(shared_->cluster().view()->topology(), vnodes)[0];
  }
  // As if an older version had written the numbers of live keys, which did not keep when they
  // expire.
  void ForgetTimes() {
    Batch batch;
    const Counts counts = store_.LoadCounts();
    for (const auto& [where, number] : counts.all()) {
      const Counts::Number untimed{number.keys, number.with_expiry, number.with_expiry, 0};
      batch.counts.push_back(CountChangeOf(where.first, where.second, untimed));
      batch.counts.back().reset = true;
    }
    store_.Commit(std::move(batch));
    store_.Sync();
  }
  void Pass(uint64_t ms) {
    for (; ms > 0; --ms) {
      node_->OnTick(++now_ms_);
      ServeDisk();
    }
  }
};

TEST_F(HealerTest, WhenKeysExpireIsFoundOutWhereAnOlderVersionHasNotKeptIt) {
  Start(1);
  for (int i = 0; i < 50; ++i) {
    Run({"set", "key:" + std::to_string(i), "v", "pxat", std::to_string(kStartMs + 90'000)});
  }
  Run({"set", "stays", "v"});
  store_.Sync();
  ForgetTimes();
  Start(1);
  ASSERT_EQ(Total().MeanExpiryMs(), 0u);
  Run({"set", "key:0", "v", "pxat", std::to_string(kStartMs + 190'000)});
  Pass(100);
  EXPECT_EQ(Total().keys, 51);
  EXPECT_EQ(Total().untimed, 0);
  EXPECT_EQ(Total().MeanExpiryMs(), kStartMs + 92'000);
}

TEST_F(HealerTest, AScrubFindsARecordThatItsDigestLacks) {
  settings_.scrub_ms = 800;
  Start(3);
  Pass(1000);
  std::string key;
  const uint32_t vnode = LocateKey(node_->view().topology(), "k", 0, &key);
  Stripe& stripe = shared_->stripes().OfVnode(vnode);
  const Record record = Put({}, {}, {.dot = {7, 1}, .kind = Kind::kString, .payload = "v"});
  stripe.Write(*stripe.Find(key), record);
  Pass(1000);
  EXPECT_EQ(shared_->counters().wrong_digests(), 0u);
  Batch lose;
  lose.Delete(Column::kRecords, key);
  store_.Commit(std::move(lose));
  Pass(2000);
  EXPECT_EQ(shared_->counters().wrong_digests(), 1u);
  EXPECT_EQ(stripe.digests().Of(SplitRecordKey(key)->slot), 0u);
}

TEST_F(HealerTest, WhatAFlushHasEndedIsFreedAfterARestartButNotReadAtEachStart) {
  const auto stored = [this] { return store_.Scan({}).size(); };
  Start(1);
  Run({"set", "stays", "v"}, 1);
  for (int i = 0; i < 50; ++i) Run({"set", "key:" + std::to_string(i), "v"});
  Run({"flushdb"});
  store_.Sync();
  Start(1);
  ASSERT_EQ(stored(), 51u);
  Pass(100);
  EXPECT_EQ(stored(), 1u);
  EXPECT_GT(shared_->counters().compared_keys(), 0u);
  Start(1);
  Pass(100);
  EXPECT_EQ(shared_->counters().compared_keys(), 0u);
}

TEST_F(HealerTest, OneWalkCountsManyVnodesOverSeveralPages) {
  constexpr int kKeys = 1500;
  Start(1);
  for (int i = 0; i < kKeys; ++i) {
    const std::string key = (i % 2 == 0 ? "{one}" : "") + std::to_string(i);
    for (const uint8_t db : {0, 1}) Run({"set", key, "v"}, db);
  }
  Run({"flushdb"}, 1);
  Pass(200);
  EXPECT_EQ(Total().keys, kKeys);
  EXPECT_EQ(store_.Scan({.from = {}, .until = {}, .entries_max = size_t{2} * kKeys}).size(),
            size_t{kKeys});
}

TEST_F(HealerTest, AWalkLeavesOutTheVnodesThatHaveMovedAwaySinceItBegan) {
  settings_.anti_entropy_ms = 600'000;
  Start(3);
  Pass(100);
  ASSERT_GT(shared_->counters().vnodes_to_compare(), 0u);
  shared_->cluster().Install(*PlanReplicas(node_->view().topology(), 2));
  size_t asked = 0;
  for (int ms = 0; ms < 1000; ++ms) {
    node_->OnTick(++now_ms_);
    for (const auto& [peer, ask] : Sent<DigestAsk>()) {
      const ReplicaSet& replicas = node_->view().ReplicasOf(ask.vnode);
      EXPECT_TRUE(replicas.Has(kSelf) && replicas.Has(peer)) << ask.vnode;
      Answer(peer, DigestTell{ask.id, false, {}, {}});
      ++asked;
    }
  }
  EXPECT_GT(asked, 0u);
  EXPECT_EQ(shared_->counters().vnodes_to_compare(), 0u);
}

// Each scrub step reads the keys of one vnode.
class ScrubTest : public HealerTest {
 protected:
  static constexpr uint64_t kKeys = 200;

  void SetUp() override {
    settings_.scrub_ms = 8'000'000;
    Start(1);
    for (uint64_t i = 0; i < kKeys; ++i) Run({"set", "key:" + std::to_string(i), "v"});
    Pass(10);
    now_ms_ += 20'000;
    Pass(10);
  }
  uint64_t ScrubbedAfterRestart() {
    store_.Sync();
    Start(1);
    Pass(200);
    return shared_->counters().compared_keys();
  }
};

TEST_F(ScrubTest, ANodeMakesUpForTheStepsThatWereDueWhileItWasDown) {
  EXPECT_EQ(ScrubbedAfterRestart(), 0u);
  now_ms_ += settings_.scrub_ms * 3 / 4;
  const uint64_t scrubbed = ScrubbedAfterRestart();
  EXPECT_GT(scrubbed, kKeys / 2);
  EXPECT_LT(scrubbed, kKeys);
  now_ms_ += settings_.scrub_ms * 3;
  EXPECT_EQ(ScrubbedAfterRestart(), kKeys);
}

TEST_F(ScrubTest, ADeepRepairGoesOnAfterARestart) {
  shared_->requested_repair().Request(/*is_deep=*/true);
  Pass(2);
  EXPECT_EQ(ScrubbedAfterRestart(), kKeys);
  EXPECT_EQ(ScrubbedAfterRestart(), 0u);
}

TEST_F(ScrubTest, ANodeThatHasMetDamageScrubsAllAtItsNextStart) {
  store_.Commit(ScrubAtNextStartBatch());
  EXPECT_EQ(ScrubbedAfterRestart(), kKeys);
  EXPECT_EQ(ScrubbedAfterRestart(), 0u);
}

TEST_F(HealerTest, RangesAreReadInTheOrderInWhichTheyWereAskedFor) {
  Start(3);
  const std::vector<uint64_t> asked = {1, 2, 3, 4};
  for (uint64_t id : asked) Receive(1, RangeAsk{id, {{"aa", 1}}, "ab", node_->view().epoch()});
  std::vector<uint64_t> told;
  for (int ms = 0; ms < 100; ++ms) {
    for (const Outbox::Answer& answer : ServeDisk().answers) {
      if (const auto* tell = answer.message.GetIf<RangeTell>()) told.push_back(tell->id);
    }
    node_->OnTick(++now_ms_);
  }
  EXPECT_EQ(told, asked);
}

// The test is the peers, which hold what this node does, but for one key that they lack.
class RequestedRepairTest : public HealerTest {
 protected:
  void AnswerAll() {
    const Outbox out = ServeDisk();
    for (const auto& [peer, ask] : SentIn<DigestAsk>(out)) {
      asked_.insert(peer);
      DigestTell tell{ask.id, false, {}};
      if (ask.digest != 0) tell.slots = std::vector<uint64_t>(kSlots / 8);
      Answer(peer, tell);
    }
    for (const auto& [peer, ask] : SentIn<RangeAsk>(out)) {
      RangeTell tell{ask.id, ask.ranges.front().from, {}, ""};
      for (uint64_t i = 0; i < ask.ranges.size(); ++i) tell.ranges.push_back({i, {}});
      Answer(peer, tell);
    }
    for (const auto& [peer, ask] : SentIn<Ask>(out)) {
      Tell tell;
      tell.id = ask.id;
      tell.items.resize(ask.items.size());
      Answer(peer, tell);
    }
  }
  RepairReport Finished() {
    for (int i = 0; i < 1000 && shared_->requested_repair().report().is_running; ++i) {
      node_->OnTick(++now_ms_);
      AnswerAll();
    }
    return shared_->requested_repair().report();
  }

  std::set<Peer> asked_;
};

TEST_F(RequestedRepairTest, ComparesWithAllOthersAndMendsWhatTheyLack) {
  Start(3);
  std::string key;
  const uint32_t vnode = LocateKey(node_->view().topology(), "k", 0, &key);
  Stripe& stripe = shared_->stripes().OfVnode(vnode);
  Version version;
  version.dot = {7, 1};
  version.kind = Kind::kString;
  stripe.Write(*stripe.Find(key), Put(Record(), Context(), version));
  shared_->requested_repair().Request();
  const RepairReport report = Finished();
  EXPECT_FALSE(report.is_running);
  EXPECT_EQ(asked_.size(), 2u);
  EXPECT_EQ(report.nodes, 2u);
  EXPECT_EQ(report.nodes_away, 0u);
  EXPECT_EQ(report.vnodes, 16u);
  EXPECT_EQ(report.keys, 1u);
  EXPECT_EQ(report.differing, 2u) << "at each of them";
  EXPECT_EQ(report.healed, 2u);
}

TEST_F(RequestedRepairTest, TellsOfThoseWhoCannotBeReached) {
  Start(3);
  node_->OnLinkDown(shared_->cluster().PeerOf(peer_ids_[0]), now_ms_);
  shared_->requested_repair().Request();
  const RepairReport report = Finished();
  EXPECT_FALSE(report.is_running);
  EXPECT_EQ(report.nodes, 1u);
  EXPECT_EQ(report.nodes_away, 1u);
}

using CatchUpTest = RequestedRepairTest;

TEST_F(CatchUpTest, ALossStartsAComparisonButAFailedDialDoesNot) {
  settings_.anti_entropy_ms = settings_.suspect_after_ms = 60'000;
  Start(3);
  const Peer lost = shared_->cluster().PeerOf(peer_ids_[0]);
  const Peer other = shared_->cluster().PeerOf(peer_ids_[1]);
  const auto compares_with_other = [&] {
    asked_.clear();
    for (int ms = 0; ms < 1000; ++ms) {
      node_->OnTick(++now_ms_);
      AnswerAll();
    }
    return asked_.contains(other);
  };
  compares_with_other();  // as after any start
  for (int loss = 0; loss < 2; ++loss) {
    node_->OnLinkDown(lost, now_ms_);
    EXPECT_TRUE(compares_with_other());
    node_->OnLinkDown(lost, now_ms_);
    EXPECT_FALSE(compares_with_other());
    node_->OnLinkUp(lost, now_ms_);
    compares_with_other();
  }
}

}  // namespace
}  // namespace kindred
