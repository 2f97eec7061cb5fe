#include "maintenance/range_stream.h"

#include <map>
#include <set>
#include <string>
#include <vector>

#include "replica/stored_entries.h"
#include "request/locate.h"
#include "tests/fixtures/node_fixture.h"
#include "topology/planner.h"

namespace kindred {
namespace {

// A node in the place of one whose disk was lost. The test is the two others, which tell that one
// vnode differs, and answer nothing but the stream.
class RangeStreamTest : public NodeFixture {
 protected:
  void LoseDisk() {
    node_.reset();
    shared_.reset();
    peer_ids_.clear();
    store_ = MemoryStore();
  }
  void StartEmpty() {
    LoseDisk();
    Start(1);
    NodeInfo self = InfoAt(7001), gone = InfoAt(7009);
    self.id = shared_->cluster().self_id();
    gone.id = std::string(40, '9');
    Topology topology = PlanFirst(gone, 3, 8);
    for (const uint16_t port : {7002, 7003}) {
      NodeInfo peer = InfoAt(port);
      peer.id = std::string(40, static_cast<char>('1' + port - 7002));
      topology = *PlanJoin(topology, peer);
      shared_->cluster().PeerOf(peer.id);
    }
    shared_->cluster().Install(*PlanReplace(topology, gone.id, self));
    for (const Peer peer : {1, 2}) node_->OnLinkUp(peer, now_ms_);
    as_of_ = TimeOfMs(now_ms_);
  }

  std::string KeyOf(int number) {
    std::string record_key;
    LocateKey(node_->view().topology(), "{t}" + std::to_string(number), 0, &record_key);
    return record_key;
  }
  static Record RecordAt(uint64_t time, std::string value = "v") {
    return Put(
        {}, {},
        {.dot = {7, time}, .kind = Kind::kString, .guarded = true, .payload = std::move(value)});
  }
  void GiveBoth(int keys, const Record& record = RecordAt(10)) {
    for (int i = 0; i < keys; ++i) held_[1][KeyOf(i)] = held_[2][KeyOf(i)] = record;
  }

  void Pass(uint64_t ms) {
    for (; ms > 0; --ms) {
      node_->OnTick(++now_ms_);
      const Outbox out = ServeDisk();
      for (const auto& [peer, ask] : SentIn<DigestAsk>(out)) {
        DigestTell tell{ask.id, false, {}, promises_};
        if (ask.vnode == node_->view().VnodeOfRecordKey(KeyOf(0))) tell.slots.assign(kSlots / 8, 1);
        Answer(peer, tell);
      }
      for (const auto& [peer, read] : SentIn<RangeRead>(out)) {
        reads_.push_back(read);
        if (answers_) Answer(peer, FrameOf(peer, read));
      }
      has_compared_ = has_compared_ || !SentIn<RangeAsk>(out).empty();
    }
  }
  RangeFrame FrameOf(Peer peer, const RangeRead& read) {
    RangeFrame frame{.id = read.id, .as_of = as_of_, .pace = pace_, .at_epoch = read.at_epoch};
    for (const auto& [key, record] : held_[peer]) {
      if (key < read.from || key >= read.until) continue;
      if (frame.items.size() + frame.hashes.size() == read.entries_max) {
        frame.next = key;
        break;
      }
      if (read.wants_hashes) frame.hashes.push_back(HashOf(key, record));
      if (!read.wants_hashes) frame.items.push_back({key, record, knows_decided_});
    }
    return frame;
  }

  Record Stored(int number) {
    store_.Sync();
    std::string bytes;
    store_.Load(Column::kRecords, KeyOf(number), &bytes);
    return *DecodeStoredRecord(bytes);
  }
  Stripe& stripe() { return shared_->stripes().OfVnode(node_->view().VnodeOfRecordKey(KeyOf(0))); }
  uint64_t filled() { return shared_->counters().filled_keys(); }

  std::map<Peer, std::map<std::string, Record>> held_;
  DigestTell::Promises promises_;
  uint64_t as_of_ = 0;
  uint32_t pace_ = Pacer::kFull;
  bool knows_decided_ = true;
  bool answers_ = true;
  std::vector<RangeRead> reads_;
  bool has_compared_ = false;
};

TEST_F(RangeStreamTest, CopiesFrameByFrameAndLeavesNothingInTheCache) {
  settings_.frame_entries_max = 10;
  StartEmpty();
  GiveBoth(95);
  Pass(200);
  EXPECT_EQ(reads_.size(), 10u);
  EXPECT_EQ(filled(), 95u);
  EXPECT_EQ(Stored(94), RecordAt(10));
  EXPECT_EQ(stripe().cache().size(), 0u);
  EXPECT_TRUE(has_compared_) << "the comparison has the last word";
}

TEST_F(RangeStreamTest, WhatMayBeUndecidedNeedsAMajority) {
  for (const bool has_rule : {true, false}) {
    settings_.rules.stream_witnesses = has_rule;
    StartEmpty();
    knows_decided_ = false;
    GiveBoth(3);
    held_[1][KeyOf(1)] = RecordAt(20);
    held_[2][KeyOf(1)] = RecordAt(30);
    Pass(200);
    EXPECT_EQ(Stored(0), RecordAt(10));
    EXPECT_EQ(Stored(1).empty(), has_rule);
  }
}

TEST_F(RangeStreamTest, AFrameFromBeforeTheFenceIsRefused) {
  for (const bool has_rule : {true, false}) {
    settings_.rules.stream_fences = has_rule;
    StartEmpty();
    promises_.fence = as_of_ + 1;
    GiveBoth(3);
    Pass(200);
    EXPECT_EQ(filled(), has_rule ? 0u : 3u);
  }
}

TEST_F(RangeStreamTest, WhatAFlushHasEndedIsLeftOut) {
  StartEmpty();
  promises_.flushed = {15};
  GiveBoth(2, RecordAt(20));
  GiveBoth(1, RecordAt(10));
  Pass(200);
  EXPECT_TRUE(Stored(0).empty());
  EXPECT_EQ(Stored(1), RecordAt(20));
}

TEST_F(RangeStreamTest, ANewerRecordOnTheDiskStays) {
  for (const bool has_rule : {true, false}) {
    settings_.rules.stream_merges = has_rule;
    StartEmpty();
    stripe().Write(*stripe().Find(KeyOf(0)), RecordAt(20, "newer"));
    store_.Sync();
    stripe().Uncache(KeyOf(0), store_.durable());
    GiveBoth(2);
    Pass(200);
    EXPECT_EQ(Stored(0), has_rule ? RecordAt(20, "newer") : RecordAt(10));
  }
}

TEST_F(RangeStreamTest, EndsAtAFrameThatBringsNothingNew) {
  settings_.frame_entries_max = 10;
  StartEmpty();
  GiveBoth(100);
  for (int i = 0; i < 100; ++i) stripe().Write(*stripe().Find(KeyOf(i)), RecordAt(10));
  Pass(200);
  EXPECT_EQ(reads_.size(), 1u);
  EXPECT_TRUE(has_compared_);
}

TEST_F(RangeStreamTest, KeepsToItsRateAndToThePaceOfItsSource) {
  for (const uint32_t pace : {100, 50}) {
    settings_.move_rate_bytes = 100'000;
    settings_.frame_entries_max = 1;
    StartEmpty();
    pace_ = pace;
    GiveBoth(100, RecordAt(10, std::string(1000, 'v')));
    Pass(500);
    EXPECT_NEAR(filled(), pace / 2.0, 6);
  }
}

TEST_F(RangeStreamTest, ASilentSourceIsLeftToTheComparison) {
  settings_.suspect_after_ms = 600'000;
  StartEmpty();
  answers_ = false;
  Pass(settings_.request_timeout_ms);
  EXPECT_FALSE(has_compared_);
  Pass(2 * settings_.request_timeout_ms);
  EXPECT_TRUE(has_compared_);
}

TEST_F(RangeStreamTest, KeysOutOfOrderOrOutsideTheRangeEndIt) {
  for (const bool is_outside : {true, false}) {
    StartEmpty();
    answers_ = false;
    Pass(100);
    const RangeRead read = reads_.back();
    RangeFrame frame = FrameOf(1, read);
    frame.items = {{KeyOf(0), RecordAt(10), true},
                   {is_outside ? read.until + KeyOf(0).substr(2) : KeyOf(0), RecordAt(10), true}};
    for (const Peer peer : {1, 2}) Answer(peer, frame);
    Pass(100);
    EXPECT_EQ(filled(), 0u);
  }
}

// The node is the source.
class RangeSourceTest : public RangeStreamTest {
 protected:
  RangeFrame Read(RangeRead read) {
    read.entries_max = 10;
    read.bytes_max = 1000;
    Receive(1, read);
    for (int turns = 0; turns < 2; ++turns) {  // the scan, and its answer
      for (const Outbox::Answer& answer : ServeDisk().answers) {
        if (const auto* frame = answer.message.GetIf<RangeFrame>()) return *frame;
      }
    }
    ADD_FAILURE() << "no answer";
    return {};
  }
  RangeRead ReadOfKey() {
    return {.vnode = node_->view().VnodeOfRecordKey(KeyOf(0)),
            .from = KeyOf(0),
            .until = KeyOf(0) + '\0'};
  }
};

TEST_F(RangeSourceTest, LeavesOutAnOwnCopyThatItMayTakeBack) {
  for (const bool has_rule : {true, false}) {
    settings_.rules.stream_shown = has_rule;
    LoseDisk();
    Start(3);
    const Dot dot{shared_->clock().actor(), shared_->clock().NameGuarded(UINT64_MAX, now_ms_)};
    CachedRecord& entry = *stripe().Find(KeyOf(0));
    Record next = Put({}, {}, {.dot = dot, .kind = Kind::kString, .guarded = true, .payload = "v"});
    stripe().Log(entry, &next);
    stripe().CommitLogged();
    EXPECT_EQ(Read(ReadOfKey()).items.empty(), has_rule);
    stripe().ShowLogged(entry);
    const RangeFrame shown = Read(ReadOfKey());
    ASSERT_EQ(shown.items.size(), 1u);
    EXPECT_FALSE(shown.items.front().is_decided);
  }
}

TEST_F(RangeSourceTest, TellsNothingOutsideTheVnode) {
  Start(3);
  stripe().Write(*stripe().Find(KeyOf(0)), RecordAt(10));
  RangeRead read = ReadOfKey();
  EXPECT_EQ(Read(read).items.size(), 1u);
  read.vnode = (read.vnode + 1) % 8;
  EXPECT_TRUE(Read(read).items.empty());
  read.vnode = 1000;
  EXPECT_TRUE(Read(read).items.empty());
}

}  // namespace
}  // namespace kindred
