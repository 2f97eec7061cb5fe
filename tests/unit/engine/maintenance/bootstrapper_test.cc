#include "maintenance/bootstrapper.h"

#include <set>
#include <string>

#include "request/locate.h"
#include "tests/fixtures/node_fixture.h"
#include "topology/moves.h"
#include "topology/planner.h"

namespace kindred {
namespace {

// A node in the place of one whose disk was lost. The test is the two others.
class BootstrapperTest : public NodeFixture {
 protected:
  void StartInPlaceOfAnother() {
    Start(1);
    NodeInfo self = InfoAt(7001), gone = InfoAt(7009);
    self.id = shared_->cluster().self_id();
    gone.id = std::string(40, '9');
    Topology topology = PlanFirst(gone, 3, 8);
    for (const uint16_t port : {7002, 7003}) {
      NodeInfo peer = InfoAt(port);
      peer.id = std::string(40, static_cast<char>('1' + port - 7002));
      topology = *PlanJoin(topology, peer);
      ASSERT_EQ(shared_->cluster().PeerOf(peer.id), port - 7001);
    }
    shared_->cluster().Install(*PlanReplace(topology, gone.id, self));
    for (const Peer peer : {1, 2}) node_->OnLinkUp(peer, now_ms_);
    ASSERT_TRUE(IsFilling());
  }
  bool IsFilling() { return node_->view().IsFilling(kSelf); }

  // The peers in `answering` hold just what `records` has, whose keys are record keys.
  void Pass(uint64_t ms, const std::set<Peer>& answering) {
    for (; ms > 0; --ms) {
      node_->OnTick(++now_ms_);
      const Outbox out = ServeDisk();
      for (const auto& [peer, ask] : SentIn<DigestAsk>(out)) {
        EXPECT_TRUE(ask.fills);
        if (answering.contains(peer)) TellDigest(peer, ask);
      }
      for (const auto& [peer, read] : SentIn<RangeRead>(out))  // a stream may leave out anything
        Answer(peer, RangeFrame{.id = read.id, .at_epoch = read.at_epoch});
      for (const auto& [peer, ask] : SentIn<RangeAsk>(out)) {
        RangeTell tell{ask.id, ask.ranges.front().from, {{0, {}}}, ""};
        for (const auto& [key, record] : records_[peer]) {
          if (key >= tell.from && key < ask.until) {
            tell.ranges[0].items.push_back({key, HashOf(key, record)});
          }
        }
        Answer(peer, tell);
      }
      for (const auto& [peer, ask] : SentIn<Ask>(out)) {
        Tell tell;
        tell.id = ask.id;
        tell.clock = UINT64_MAX;
        tell.items.resize(1);
        tell.items[0].record = records_[peer][ask.items[0].key];
        Answer(peer, tell);
      }
    }
  }
  void TellDigest(Peer peer, const DigestAsk& ask) {
    DigestTell tell{ask.id, false, {}, promises_};
    for (const auto& [key, record] : records_[peer]) {
      if (node_->view().VnodeOfRecordKey(key) == ask.vnode) tell.slots.assign(kSlots / 8, 1);
    }
    Answer(peer, tell);
  }
  std::string KeyOf(std::string_view key) {
    std::string record_key;
    LocateKey(node_->view().topology(), key, 0, &record_key);
    return record_key;
  }
  Record Shown(const std::string& record_key) {
    Stripe& stripe = shared_->stripes().OfVnode(node_->view().VnodeOfRecordKey(record_key));
    std::lock_guard lock(stripe.mutex());
    return stripe.Find(record_key)->record;
  }

  std::map<Peer, std::map<std::string, Record>> records_;
  DigestTell::Promises promises_;
};

TEST_F(BootstrapperTest, CountsWhenItHasComparedAllWithAllOthers) {
  StartInPlaceOfAnother();
  Pass(1000, {1});
  EXPECT_TRUE(IsFilling());
  Pass(1000, {1, 2});
  EXPECT_FALSE(IsFilling());
  EXPECT_EQ(Topology::Decode(shared_->cluster().view()->topology().Encode())->nodes().size(), 3u);
}

TEST_F(BootstrapperTest, AComparisonThatWasCutOffIsMadeAgain) {
  StartInPlaceOfAnother();
  Pass(1000, {1});
  node_->OnLinkDown(2, now_ms_);
  Pass(1000, {1});
  EXPECT_TRUE(IsFilling()) << "the other may have what nobody else has";
  node_->OnLinkUp(2, now_ms_);
  Pass(1000, {1, 2});
  EXPECT_FALSE(IsFilling());
}

TEST_F(BootstrapperTest, TakesWhatOneOfThemHas) {
  StartInPlaceOfAnother();
  const std::string key = KeyOf("k");
  Version version;
  version.dot = {7, 1};
  version.kind = Kind::kString;
  version.payload = "v";
  records_[2][key] = Put(Record(), Context(), version);
  Pass(2000, {1, 2});
  EXPECT_FALSE(IsFilling());
  EXPECT_EQ(Shown(key), records_[2][key]);
  EXPECT_EQ(shared_->counters().filled_keys(), 1u);
}

TEST_F(BootstrapperTest, KeepsToWhatTheOthersHavePromised) {
  StartInPlaceOfAnother();
  promises_ = {77, TimeOfMs(now_ms_ + 500), TimeOfMs(now_ms_ - 500), {}, {}};
  Pass(1000, {1, 2});
  Stripe& stripe = shared_->stripes().OfVnode(0);
  std::lock_guard lock(stripe.mutex());
  EXPECT_EQ(stripe.fence(), promises_.fence);
  EXPECT_EQ(stripe.grants().Of(0).holder, 77u);
  EXPECT_FALSE(stripe.OnPrepare(0, 78, promises_.granted_until - 1, UINT64_MAX).granted);
}

TEST_F(BootstrapperTest, AComparisonFromBeforeTheEpochDoesNotCount) {
  settings_.anti_entropy_ms = 600'000;
  settings_.suspect_after_ms = 600'000;
  Start(5);
  std::set<std::pair<Peer, uint32_t>> compared;
  const Topology before = node_->view().topology();
  for (int i = 0; i < 1000 && SentIn<DigestAsk>(ServeDisk()).empty(); ++i) node_->OnTick(++now_ms_);
  shared_->cluster().set_clean_epoch(before.epoch());
  shared_->cluster().Install(PlanMoves(before, *PlanReplicas(before, 5)));
  ASSERT_TRUE(node_->view().has_to_fill());
  while (shared_->cluster().filled_epoch() != node_->view().epoch()) {
    ASSERT_LT(now_ms_, kStartMs + 20'000);
    node_->OnTick(++now_ms_);
    for (const auto& [peer, ask] : Sent<DigestAsk>()) {
      compared.emplace(peer, ask.vnode);
      Answer(peer, DigestTell{ask.id, false, {}, promises_});
    }
  }
  for (uint32_t vnode = 0; vnode < before.vnode_count(); ++vnode) {
    for (Peer peer : node_->view().ReplicasOf(vnode)) {
      if (!node_->view().HasToFill(vnode) || !node_->view().ReplicasOf(vnode).Counts(peer))
        continue;
      EXPECT_TRUE(compared.contains({peer, vnode})) << "peer " << peer << ", vnode " << vnode;
    }
  }
}

}  // namespace
}  // namespace kindred
