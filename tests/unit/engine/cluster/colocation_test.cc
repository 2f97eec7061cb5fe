// How it changes which keys share a slot, at one node (cluster/members_colocation.cc). What three
// say to each other is in tests/golden/colocate.txt.
#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/hash.h"
#include "store/keys.h"
#include "tests/fixtures/node_fixture.h"
#include "topology/planner.h"

namespace kindred {
namespace {

constexpr char kBusy[] = "-TRYAGAIN the cluster is being changed; nothing was done\r\n";
constexpr char kRefused[] = "-ERR CONFIG SET failed (possibly related to argument 'colocate') - ";

class ColocationTest : public NodeFixture {
 protected:
  // Of several members this one has the lowest id, and runs it.
  void StartFirst(size_t members) {
    before_peer_ids_ = 'c';
    Start(members);
  }
  void Colocate(std::string_view patterns) {
    static constexpr CommandRow kRow = {
        .name = "config|set", .arity = 4, .kind = RowKind::kKeyspace};
    const std::string_view args[] = {"config", "set", "colocate", patterns};
    Request request;
    request.row = &kRow;
    request.args = args;
    request.consistency = &consistency_;
    reply_.clear();
    const Submitted submitted = node_->Submit(request, &reply_, now_ms_);
    waits_for_ = submitted.done ? 0 : submitted.id;
  }
  // What the client has been told by now.
  std::string Told(uint64_t ms = 0) {
    do {
      node_->OnTick(now_ms_ += std::min<uint64_t>(ms, 10));
      sent_ = ServeDisk();
      for (Outbox::Reply& each : sent_.replies) {
        if (each.request == waits_for_) reply_ = std::move(each.bytes);
      }
      ms -= std::min<uint64_t>(ms, 10);
    } while (ms > 0);
    return reply_;
  }
  const Topology& topology() {
    view_ = shared_->cluster().view();
    return view_->topology();
  }
  bool SharesSlots() {
    return topology().SlotOf("bull:mail:wait") == topology().SlotOf("bull:mail:active");
  }

  // The runner has this member go by the first epoch on the way to the patterns, or by the next.
  void KnowPatterns() { GoBy(PlanColocation(topology(), Colocation::Parse("bull:*:").value())); }
  void GoBy(const Topology& next) {
    Receive(1, Install{7, next.Encode()});
    ServeDisk();
  }
  // What it tells the runner of this epoch, if it does.
  std::optional<std::string> FoundWithin(uint64_t ms) {
    for (; ms > 0; ms -= 10) {
      node_->OnTick(now_ms_ += 10);
      for (const auto& [to, filled] : Sent<Filled>()) {
        EXPECT_EQ(to, 1);
        if (filled.epoch == topology().epoch()) return filled.displaced;
      }
    }
    return std::nullopt;
  }
  std::string RecordKey(std::string_view key) {
    return RecordKeyOf({topology().SlotOf(key), Hash32(key), 0, key});
  }
  Record RecordWith(Kind kind) {
    Version version;
    version.dot = {9, TimeOfMs(now_ms_)};
    version.kind = kind;
    return Put({}, {}, version);
  }
  bool IsStored(const std::string& record_key) {
    std::string value;
    return store_.Load(Column::kRecords, record_key, &value) == Found::kFound;
  }

  std::string reply_;
  uint64_t waits_for_ = 0;
  Outbox sent_;
  std::shared_ptr<const ClusterView> view_;
};

TEST_F(ColocationTest, ChangesWhileOtherKeysAreThere) {
  Start(1);
  Run({"set", "user:1", "v"});
  Colocate("bull:*:");
  EXPECT_EQ(Told(1000), "+OK\r\n");
  EXPECT_TRUE(SharesSlots());
  EXPECT_EQ(Run({"get", "user:1"}).text, "v");
  std::string stored;
  ASSERT_EQ(store_.Load(Column::kMeta, "topology", &stored), Found::kFound);
  EXPECT_EQ(Topology::Decode(stored)->colocation().text(), "bull:*:");
}

TEST_F(ColocationTest, NamesAKeyThatIsInTheWay) {
  Start(1);
  Run({"set", "bull:mail:wait", "v"}, 3);
  Colocate("bull:*:");
  EXPECT_EQ(Told(500),
            kRefused + std::string("key \"bull:mail:wait\" of database 3 would get "
                                   "another slot, and stored keys cannot change slots\r\n"));
  EXPECT_FALSE(SharesSlots());
  EXPECT_EQ(Run({"del", "bull:mail:wait"}, 3).integer, 1) << "writes go on";
  Colocate("bull:*:");
  EXPECT_EQ(Told(1000), "+OK\r\n");
}

TEST_F(ColocationTest, NobodyWritesAKeyWhoseSlotChanges) {
  Start(1);
  Colocate("bull:*:");
  for (int ticks = 0; !topology().colocation_change().has_value(); ++ticks) {
    ASSERT_LT(ticks, 100);
    Told(10);
  }
  std::set<bool> held;
  for (; topology().colocation_change().has_value(); Told(10)) {
    if (shared_->cluster().view()->paused()) continue;  // all writes wait for a moment
    held.insert(topology().colocation_change()->has_held);
    std::string refused;
    Submit({"set", "bull:mail:wait", "v"}, &refused);
    EXPECT_EQ(refused, kBusy);
    EXPECT_EQ(Run({"set", "user:1", "v"}).text, "OK");
    EXPECT_EQ(Run({"get", "bull:mail:wait"}).type, ReplyNode::Type::kNil);
  }
  EXPECT_EQ(held.size(), 2u) << "in both epochs";
  EXPECT_EQ(Told(20), "+OK\r\n");
  EXPECT_EQ(Run({"set", "bull:mail:wait", "v"}).text, "OK");
}

TEST_F(ColocationTest, AMemberThatIsDownMayHaveSuchAKey) {
  StartFirst(3);
  node_->OnLinkDown(2, now_ms_);
  Colocate("bull:*:");
  EXPECT_EQ(Told(20), kRefused + std::string("a member is down, and all of them have to be up for "
                                             "this; try again\r\n"));
}

TEST_F(ColocationTest, AnyOtherMemberPassesItOn) {
  Start(3);
  Colocate("bull:*:");
  Told(10);
  const auto asks = SentIn<ChangeAsk>(sent_);
  ASSERT_EQ(asks.size(), 1u);
  EXPECT_EQ(asks[0].second.words, (std::vector<std::string>{"colocate", "bull:*:"}));
  Answer(asks[0].first, ChangeFailed{asks[0].second.id, {"there is a key"}});
  EXPECT_EQ(Told(), kRefused + std::string("there is a key\r\n"));
}

// --- what a member looks at

TEST_F(ColocationTest, WritesThatHadBegunEndFirst) {
  Start(3);
  std::string key = "bull:mail:x";
  while (node_->RouteOf(key) != kSelf) key += "x";
  std::string reply;
  Submit({"set", key, "v"}, &reply);
  KnowPatterns();
  EXPECT_EQ(FoundWithin(900), std::nullopt) << "others may still take it";
  EXPECT_EQ(FoundWithin(200), "") << "nobody has";
}

TEST_F(ColocationTest, LooksThroughAllThatIsStored) {
  Start(3);
  for (int i = 0; i < 3000; ++i) {
    Receive(1, Replicate{0, RecordKey("user:" + std::to_string(i)), RecordWith(Kind::kString)});
  }
  KnowPatterns();
  EXPECT_EQ(FoundWithin(500), "");
  GoBy(PlanColocationEnd(topology()));
  const std::string key = RecordKey("bull:mail:wait");
  Receive(1, Replicate{0, key, RecordWith(Kind::kString)});
  KnowPatterns();
  EXPECT_EQ(FoundWithin(500), key);
}

TEST_F(ColocationTest, WhatIsKeptForOthersCounts) {
  settings_.hint_bytes_max = 1 << 20;
  Start(3);
  const std::string key = RecordKey("bull:mail:wait");
  Receive(1, Hint{5, {peer_ids_[1]}, key, RecordWith(Kind::kString)});
  ASSERT_TRUE(shared_->hints().Has(key));
  KnowPatterns();
  EXPECT_EQ(FoundWithin(1100), key);
}

// It may have looked already.
TEST_F(ColocationTest, TakesNoCopyOfADisplacedKey) {
  settings_.hint_bytes_max = 1 << 20;
  Start(3);
  KnowPatterns();
  for (const std::string_view name : {"bull:mail:wait", "user:1"}) {
    const std::string key = RecordKey(name);
    Receive(1, Replicate{5, key, RecordWith(Kind::kString)});
    Receive(1, Hint{6, {peer_ids_[1]}, key, RecordWith(Kind::kString)});
    const bool takes = name == "user:1";
    EXPECT_EQ(ServeDisk().answers.size(), takes ? 2u : 0u) << name;
    EXPECT_EQ(IsStored(key), takes) << name;
    EXPECT_EQ(shared_->hints().Has(key), takes) << name;
  }
}

TEST_F(ColocationTest, WhatIsLeftOfDeletedKeysGoesWhenTheNewPatternsHold) {
  Start(3);
  const std::string displaced = RecordKey("bull:mail:wait"), other = RecordKey("user:1");
  for (const std::string& key : {displaced, other}) {
    Receive(1, Replicate{5, key, RecordWith(Kind::kTombstone)});
  }
  KnowPatterns();
  EXPECT_EQ(FoundWithin(500), "");
  EXPECT_TRUE(IsStored(displaced)) << "the old patterns may stay";
  GoBy(PlanColocated(topology()));
  EXPECT_EQ(FoundWithin(500), "");
  EXPECT_FALSE(IsStored(displaced));
  EXPECT_TRUE(IsStored(other));
}

}  // namespace
}  // namespace kindred
