#include "coordinator/keyspace.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/hash.h"
#include "loop/read_page.h"
#include "store/keys.h"
#include "tests/fixtures/node_fixture.h"
#include "topology/planner.h"
#include "topology/slot.h"

namespace kindred {
namespace {

// What scans have the store do.
struct Work {
  void Add(Store& store, const Outbox& out) {
    for (Outbox::Scan scan : out.scans) {
      scan.takes = [this, takes = scan.takes](std::string_view key) {
        ++read;
        return takes(key);
      };
      taken += ReadPage(store, scan).size();
      ++pages;
    }
  }

  size_t pages = 0, read = 0, taken = 0;
};

class KeyspaceTest : public NodeFixture {
 protected:
  void SetUp() override { Start(1); }

  void Set(const std::string& key, uint8_t db = 0) { Run({"SET", key, "v"}, db); }
  int64_t DbSize(uint8_t db = 0) { return Run({"DBSIZE"}, db).integer; }

  struct Page {
    std::string cursor;
    Words keys;
  };
  Page Scan(const std::string& cursor, const Words& options = {}, uint8_t db = 0) {
    Words words = {"SCAN", cursor};
    words.insert(words.end(), options.begin(), options.end());
    const ReplyNode reply = Run(words, db);
    EXPECT_EQ(reply.items.size(), 2u) << reply.text;
    Page page{reply.items.at(0).text, {}};
    for (const ReplyNode& key : reply.items.at(1).items) page.keys.push_back(key.text);
    return page;
  }

  Work WorkOf(const Words& words, uint8_t db = 0) {
    std::string reply;
    Submit(words, &reply, db);
    Work work;
    for (Outbox out; out.replies.empty(); work.Add(store_, out)) out = ServeDisk();
    return work;
  }

  // A whole scan; how often it told each key.
  std::map<std::string, int> ScanAll(const Words& options = {}, uint8_t db = 0) {
    std::map<std::string, int> told;
    std::string cursor = "0";
    for (int pages = 0; pages < 10'000; ++pages) {
      const Page page = Scan(cursor, options, db);
      for (const std::string& key : page.keys) ++told[key];
      cursor = page.cursor;
      if (cursor == "0") return told;
    }
    ADD_FAILURE() << "the scan does not end";
    return told;
  }

  std::map<std::string, int> Fill(int keys, uint8_t db = 0, const std::string& prefix = "key") {
    std::map<std::string, int> once;
    for (int i = 0; i < keys; ++i) {
      const std::string key = prefix + std::to_string(i);
      Set(key, db);
      once[key] = 1;
    }
    return once;
  }
};

TEST_F(KeyspaceTest, ScanOfNothingEndsAtOnce) {
  const Page page = Scan("0");
  EXPECT_EQ(page.cursor, "0");
  EXPECT_TRUE(page.keys.empty());
}

TEST_F(KeyspaceTest, ScanTellsEveryKeyOnce) {
  const auto keys = Fill(1500);
  EXPECT_EQ(ScanAll(), keys);
  EXPECT_EQ(ScanAll({"COUNT", "1"}), keys);
  EXPECT_EQ(ScanAll({"COUNT", "777"}), keys);
  EXPECT_EQ(ScanAll({"COUNT", "1000000"}), keys);
}

TEST_F(KeyspaceTest, ScanTellsAsManyAsWereAskedFor) {
  Fill(100);
  EXPECT_EQ(Scan("0").keys.size(), 10u);
  EXPECT_EQ(Scan("0", {"COUNT", "1"}).keys.size(), 1u);
  EXPECT_EQ(Scan("0", {"COUNT", "33"}).keys.size(), 33u);
  EXPECT_EQ(Scan("0", {"COUNT", "100"}).keys.size(), 100u);
}

TEST_F(KeyspaceTest, KeysOfOneSlotAreTakenApartByTheirPlaces) {
  const auto keys = Fill(1200, 0, "{tag}");
  EXPECT_EQ(ScanAll({"COUNT", "7"}), keys);
}

TEST_F(KeyspaceTest, ACallThatFindsNothingLooksOnForAMoment) {
  Fill(1500);
  Set("other");
  EXPECT_EQ(Scan("0", {"MATCH", "other*", "COUNT", "1"}).keys, Words{"other"})
      << "time stood still";
  std::string reply;
  const Submitted submitted = Submit({"SCAN", "0", "MATCH", "no*", "COUNT", "1"}, &reply);
  while (reply.empty()) {
    now_ms_ += 5;
    for (Outbox::Reply& each : ServeDisk().replies) {
      if (each.request == submitted.id) reply = std::move(each.bytes);
    }
  }
  EXPECT_TRUE(reply.ends_with("*0\r\n")) << reply;
  EXPECT_FALSE(reply.starts_with("*2\r\n$1\r\n0\r\n")) << "it is not the end";
  Run({"DEL", "other"});
  EXPECT_TRUE(ScanAll({"MATCH", "other*"}).empty());
}

TEST_F(KeyspaceTest, ScanTellsEveryKeyAlsoWhereValuesFillItsPages) {
  auto keys = Fill(40);
  const std::string large(size_t{3} << 19, 'x');  // more than a page holds
  for (const std::string key : {"key7", "key21", "large"}) {
    for (uint8_t db : {0, 1}) Run({"SET", key, large}, db);
    keys[key] = 1;
  }
  EXPECT_EQ(ScanAll({"COUNT", "1"}), keys);
  EXPECT_EQ(ScanAll({"COUNT", "10"}), keys);
  EXPECT_EQ(Run({"KEYS", "*"}).items.size(), keys.size());
}

TEST_F(KeyspaceTest, DatabasesAreScannedEachForItself) {
  const auto zero = Fill(600, 0), three = Fill(40, 3, "other");
  Set("key0", 3);  // the same place in two databases
  EXPECT_EQ(ScanAll({"COUNT", "5"}, 0), zero);
  auto of_three = three;
  of_three["key0"] = 1;
  EXPECT_EQ(ScanAll({"COUNT", "5"}, 3), of_three);
  EXPECT_TRUE(ScanAll({}, 1).empty());
}

TEST_F(KeyspaceTest, TheSameKeyInTwoDatabasesIsTwoKeys) {
  Run({"SET", "k", "zero"}, 0);
  Run({"SET", "k", "one"}, 1);
  EXPECT_EQ(Run({"GET", "k"}, 0).text, "zero");
  EXPECT_EQ(Run({"GET", "k"}, 1).text, "one");
  Run({"DEL", "k"}, 0);
  EXPECT_EQ(Run({"GET", "k"}, 0).type, ReplyNode::Type::kNil);
  EXPECT_EQ(Run({"GET", "k"}, 1).text, "one");
  EXPECT_EQ(DbSize(0), 0);
  EXPECT_EQ(DbSize(1), 1);
}

TEST_F(KeyspaceTest, ScanHidesWhatIsDeletedOrHasExpired) {
  Fill(20);
  Run({"DEL", "key3"});
  Run({"PEXPIRE", "key4", "100"});
  now_ms_ += 100;
  const auto told = ScanAll();
  EXPECT_EQ(told.size(), 18u);
  EXPECT_FALSE(told.contains("key3"));
  EXPECT_FALSE(told.contains("key4"));
}

TEST_F(KeyspaceTest, KeysThatStayAreToldWhateverElseHappens) {
  const auto stay = Fill(300, 0, "stay");
  Fill(300, 0, "go");
  std::map<std::string, int> told;
  std::string cursor = "0";
  int step = 0;
  do {
    const Page page = Scan(cursor, {"COUNT", "9"});
    for (const std::string& key : page.keys) ++told[key];
    cursor = page.cursor;
    Run({"DEL", "go" + std::to_string(step)});
    Set("come" + std::to_string(step++));
  } while (cursor != "0");
  for (const auto& [key, once] : stay) EXPECT_EQ(told[key], 1) << key;
}

TEST_F(KeyspaceTest, MatchAndTypeFilter) {
  Fill(50);
  Set("apple");
  EXPECT_EQ(ScanAll({"MATCH", "a*"}), (std::map<std::string, int>{{"apple", 1}}));
  EXPECT_EQ(ScanAll({"TYPE", "STRING"}).size(), 51u);
  EXPECT_TRUE(ScanAll({"TYPE", "hash"}).empty());
}

TEST_F(KeyspaceTest, ACursorThatIsNoneIsRefused) {
  EXPECT_EQ(Run({"SCAN", "x"}).text, "ERR invalid cursor");
  EXPECT_EQ(Run({"SCAN", "0", "COUNT", "0"}).text, "ERR syntax error");
}

TEST_F(KeyspaceTest, AnyCursorIsAPlace) {
  Fill(50);
  for (const char* cursor : {"1", "70368744177663", "18446744073709551615"}) {
    const Page page = Scan(cursor);
    EXPECT_LE(page.keys.size(), 50u) << cursor;
  }
}

TEST_F(KeyspaceTest, KeysTellsAllThatFit) {
  Fill(700);
  EXPECT_EQ(Run({"KEYS", "*"}).items.size(), 700u);
  EXPECT_EQ(Run({"KEYS", "key69?"}).items.size(), 10u);
  EXPECT_EQ(Run({"KEYS", "nothing*"}).items.size(), 0u);
}

TEST_F(KeyspaceTest, RandomKeyIsOneOfThem) {
  EXPECT_EQ(Run({"RANDOMKEY"}).type, ReplyNode::Type::kNil);
  const auto keys = Fill(5);
  Set("elsewhere", 2);
  std::set<std::string> drawn;
  for (int i = 0; i < 200; ++i) drawn.insert(Run({"RANDOMKEY"}).text);
  EXPECT_EQ(drawn.size(), keys.size());
  for (const std::string& key : drawn) EXPECT_TRUE(keys.contains(key)) << key;
}

TEST_F(KeyspaceTest, RandomKeyReachesAllKeysOfOneHashTag) {
  const auto keys = Fill(200, 0, "{tag}");
  std::set<std::string> drawn;
  for (int i = 0; i < 2000; ++i) drawn.insert(Run({"RANDOMKEY"}).text);
  EXPECT_GT(drawn.size(), 190u);
  for (const std::string& key : drawn) EXPECT_TRUE(keys.contains(key)) << key;
}

TEST_F(KeyspaceTest, ShortCommandsReadLittleMoreThanTheyTell) {
  Fill(3000);
  const Work scan = WorkOf({"SCAN", "0"});
  EXPECT_EQ(scan.pages, 1u);
  EXPECT_LE(scan.read, 12u);
  EXPECT_LE(WorkOf({"RANDOMKEY"}).read, 8u);
}

TEST_F(KeyspaceTest, ADatabaseOfOneKeyIsReadInOneSlot) {
  Fill(3000);
  Fill(3000, 1);
  for (int i = 0; i < 3000; ++i) Run({"DEL", "key" + std::to_string(i)}, 1);
  Set("one", 1);
  for (const Words& words : {Words{"KEYS", "*"}, Words{"SCAN", "0"}, Words{"RANDOMKEY"}}) {
    const Work work = WorkOf(words, 1);
    EXPECT_LE(work.pages, 2u) << words[0];
    EXPECT_LE(work.read, 4u) << words[0];
    EXPECT_EQ(work.taken, 1u) << words[0];
  }
}

TEST_F(KeyspaceTest, ScansFollowTheSlotsThatAreFilledAndEmptied) {
  Fill(100);
  EXPECT_EQ(WorkOf({"KEYS", "*"}, 1).read, 0u);
  const auto keys = Fill(100, 1);
  EXPECT_EQ(ScanAll({}, 1), keys);
  for (const auto& [key, once] : keys) Run({"DEL", key}, 1);
  EXPECT_TRUE(ScanAll({}, 1).empty());
  EXPECT_EQ(WorkOf({"KEYS", "*"}, 1).read, 0u);
}

TEST_F(KeyspaceTest, OnlyKeysThatMatchLeaveTheStore) {
  Fill(5000);
  const Work work = WorkOf({"KEYS", "key499?"});
  EXPECT_EQ(work.taken, 10u);
  EXPECT_LE(work.pages, 4u);
  const std::string long_pattern = "key499?" + std::string(2000, '*');
  EXPECT_EQ(Run({"KEYS", long_pattern}).items.size(), 10u);
}

TEST_F(KeyspaceTest, ThePagesOfACollectionAreNotRead) {
  Words words = {"SADD", "large"};
  for (int i = 0; i < 3000; ++i) words.push_back("a member of some length, " + std::to_string(i));
  Run(words);
  store_.Sync();
  ASSERT_GT(store_.Scan({}).size(), 5u);
  EXPECT_EQ(WorkOf({"KEYS", "*"}).read, 1u);
}

TEST_F(KeyspaceTest, KeysAreCountedByVnodeWhereverVnodesEnd) {
  const auto keys = Fill(3000);
  for (const uint32_t vnodes : {1, 7, 1000, 1024, 4096}) {
    const Topology topology = PlanFirst(InfoAt(7001), 1, vnodes);
    std::vector<uint32_t> even;
    for (uint32_t vnode = 0; vnode < vnodes; vnode += 2) even.push_back(vnode);
    const auto is_of_even = [&](const auto& key) {
      return topology.VnodeOf(KeySlot(key.first)) % 2 == 0;
    };
    EXPECT_EQ(shared_->stripes().CountKeys(topology, even)[0].keys,
              std::ranges::count_if(keys, is_of_even));
  }
}

TEST_F(KeyspaceTest, DbSizeCountsLiveKeys) {
  EXPECT_EQ(DbSize(), 0);
  Fill(12);
  Fill(3, 5);
  EXPECT_EQ(DbSize(), 12);
  EXPECT_EQ(DbSize(5), 3);
  Set("key0");
  EXPECT_EQ(DbSize(), 12) << "it was there";
  Run({"DEL", "key0"});
  EXPECT_EQ(DbSize(), 11);
}

TEST_F(KeyspaceTest, FlushDbEmptiesOneDatabase) {
  Fill(30);
  Fill(4, 1);
  EXPECT_EQ(Run({"FLUSHDB"}).text, "OK");
  EXPECT_EQ(DbSize(), 0);
  EXPECT_TRUE(ScanAll().empty());
  EXPECT_EQ(Run({"GET", "key0"}).type, ReplyNode::Type::kNil);
  EXPECT_EQ(Run({"RANDOMKEY"}).type, ReplyNode::Type::kNil);
  EXPECT_EQ(DbSize(1), 4);
}

TEST_F(KeyspaceTest, FlushAllEmptiesAllOfThem) {
  Fill(30);
  Fill(4, 1);
  EXPECT_EQ(Run({"FLUSHALL"}).text, "OK");
  EXPECT_EQ(DbSize(), 0);
  EXPECT_EQ(DbSize(1), 0);
}

TEST_F(KeyspaceTest, WhatIsWrittenAfterAFlushIsThere) {
  Run({"SET", "n", "5"});
  Run({"FLUSHDB"});
  EXPECT_EQ(Run({"INCR", "n"}).integer, 1) << "nothing of what was there is left";
  Set("k");
  EXPECT_EQ(DbSize(), 2);
  EXPECT_EQ(ScanAll().size(), 2u);
}

TEST_F(KeyspaceTest, AFlushWhileTheWallClockIsSetBackEndsOnlyWhatWasThere) {
  Set("old");
  now_ms_ -= 3'600'000;
  EXPECT_EQ(Run({"FLUSHALL"}).text, "OK");
  EXPECT_EQ(DbSize(), 0);
  Set("new");
  EXPECT_EQ(Run({"GET", "new"}).text, "v");
  EXPECT_EQ(DbSize(), 1);
}

TEST_F(KeyspaceTest, AFlushLastsOverARestart) {
  Fill(10);
  Run({"FLUSHDB"});
  Set("later");
  store_.Sync();
  node_.reset();
  shared_.reset();
  Start(1);
  EXPECT_EQ(Run({"GET", "key0"}).type, ReplyNode::Type::kNil);
  EXPECT_EQ(DbSize(), 1);
  EXPECT_EQ(ScanAll(), (std::map<std::string, int>{{"later", 1}}));
}

// --- in a cluster

class ClusterKeyspaceTest : public NodeFixture {
 protected:
  void SetUp() override { Start(3); }

  std::string ReplyTo(const Submitted& submitted) {
    std::string reply;
    for (const Outbox::Reply& each : ServeDisk().replies) {
      if (each.request == submitted.id) reply = each.bytes;
    }
    return reply;
  }
  // As a replica that keeps it has written it.
  static Record Written(const std::string& value, uint64_t time) {
    Version version;
    version.dot = {99, time};
    version.kind = value.empty() ? Kind::kTombstone : Kind::kString;
    version.payload = value;
    return Put({}, {}, version);
  }
  static std::string KeyOf(const std::string& key) {
    return RecordKeyOf({KeySlot(key), Hash32(key), 0, key});
  }

  // The keys of the page that this node sends to a peer.
  std::vector<std::string> Told(uint8_t db, std::string filter = {}) {
    Receive(1, ScanAsk{5, db, {}, RecordKeyOf({kSlots, 0, 0, {}}), 1000, std::move(filter)});
    work_ = {};
    work_.Add(store_, ServeDisk());
    const Outbox out = ServeDisk();
    std::vector<std::string> keys;
    for (const ScanTell::Item& item : out.answers.at(0).message.Get<ScanTell>().items)
      keys.push_back(item.key);
    return keys;
  }

  std::string reply_;
  Work work_;
};

TEST_F(ClusterKeyspaceTest, AReplicaReadsOnlySlotsWithKeysOfTheDatabaseOrTombstones) {
  shared_->stripes().KnowThatAllIsEmpty(shared_->cluster().view()->topology());
  for (int i = 0; i < 100; ++i)
    Receive(1, Replicate{0, KeyOf("key" + std::to_string(i)), Written("v", 5)});
  EXPECT_TRUE(Told(1).empty());
  EXPECT_EQ(work_.read, 0u);
  Receive(1, Replicate{0, KeyOf("key7"), Written("", 6)});
  EXPECT_EQ(std::ranges::count(Told(0), KeyOf("key7")), 1) << "another replica may have missed it";
}

TEST_F(ClusterKeyspaceTest, AReplicaSendsOnlyKeysOfTheVnodesAndThePattern) {
  std::set<std::string> wanted;
  for (int i = 0; i < 100; ++i) {
    const std::string key = "key" + std::to_string(i);
    Receive(1, Replicate{0, KeyOf(key), Written("v", 5)});
    if (key.starts_with("key1") && KeySlot(key) / (kSlots / 8) % 2 == 0) wanted.insert(KeyOf(key));
  }
  ASSERT_FALSE(wanted.empty());
  EXPECT_EQ(Told(0, "\x55key1*"), std::vector(wanted.begin(), wanted.end()));
  Submit({"KEYS", "a*"}, &reply_);
  EXPECT_EQ(Sent<ScanAsk>().at(0).second.filter, "\xff" + std::string("a*"));
}

TEST_F(ClusterKeyspaceTest, KeysAreThoseThatLiveByWhatAMajorityTells) {
  for (const std::string key : {"gone", "stays"}) {
    Receive(1, Replicate{0, KeyOf(key), Written("v", 5)});
  }
  const Submitted submitted = Submit({"KEYS", "*"}, &reply_);
  const auto asked = Sent<ScanAsk>();
  ASSERT_EQ(asked.size(), 1u) << "two of three know all";
  Answer(asked[0].first,
         ScanTell{asked[0].second.id,
                  {{KeyOf("gone"), Written("", 6)}, {KeyOf("new"), Written("v", 7)}},
                  {}});
  const std::string reply = ReplyTo(submitted);
  EXPECT_TRUE(reply.starts_with("*2\r\n")) << reply;
  EXPECT_NE(reply.find("stays"), std::string::npos) << reply;
  EXPECT_NE(reply.find("new"), std::string::npos) << reply;
}

TEST_F(ClusterKeyspaceTest, TheClusterPortListsAllOwnVnodesInOneStep) {
  on_cluster_port_ = true;
  const Submitted submitted = Submit({"KEYS", "*"}, &reply_);
  const auto asked = Sent<ScanAsk>();
  ASSERT_EQ(asked.size(), 1u);
  ScanTell tell{asked[0].second.id, {}, {}};  // keys of other vnodes are left out
  size_t own = 0;
  for (int i = 0; i < 30; ++i) {
    const std::string key = "key" + std::to_string(i);
    tell.items.push_back({KeyOf(key), Written("v", 5)});
    own += node_->RouteOf(key) == kSelf ? 1 : 0;
  }
  Answer(asked[0].first, std::move(tell));
  EXPECT_TRUE(ReplyTo(submitted).starts_with("*" + std::to_string(own) + "\r\n"));
}

TEST_F(ClusterKeyspaceTest, AScanGoesOnWithWhoIsLeft) {
  const Submitted submitted = Submit({"KEYS", "*"}, &reply_);
  const auto asked = Sent<ScanAsk>();
  ASSERT_EQ(asked.size(), 1u);
  node_->OnLinkDown(asked[0].first, now_ms_);
  const auto again = Sent<ScanAsk>();
  ASSERT_EQ(again.size(), 1u);
  EXPECT_NE(again[0].first, asked[0].first);
  Answer(asked[0].first, ScanTell{asked[0].second.id, {{KeyOf("late"), Written("v", 5)}}, {}});
  Answer(again[0].first, ScanTell{again[0].second.id, {}, {}});
  EXPECT_EQ(ReplyTo(submitted), "*0\r\n");
}

TEST_F(ClusterKeyspaceTest, DbSizeAsksAnotherReplicaWhenOneIsLost) {
  const Submitted submitted = Submit({"DBSIZE"}, &reply_);
  ASSERT_EQ(Sent<CountAsk>().size(), 2u);
  node_->OnLinkDown(1, now_ms_);
  // First as another replica, and then as a primary.
  for (const int64_t keys : {3, 5}) {
    const auto again = Sent<CountAsk>();
    ASSERT_EQ(again.size(), 1u);
    Answer(2, CountTell{again[0].second.id, {{keys, 0}}});
  }
  EXPECT_EQ(ReplyTo(submitted), ":5\r\n");
}

TEST_F(KeyspaceTest, TheSweeperBuriesWhatHasExpired) {
  Fill(300);
  for (int i = 0; i < 250; ++i) Run({"PEXPIRE", "key" + std::to_string(i), "100"});
  EXPECT_EQ(DbSize(), 300);
  now_ms_ += 100;
  for (int ticks = 0; ticks < 10; ++ticks) {
    node_->OnTick(now_ms_);
    ServeDisk();
    now_ms_ += 10;
  }
  EXPECT_EQ(DbSize(), 50);
  EXPECT_EQ(store_.Scan({Column::kExpiry, {}, {}}).size(), 0u);
}

}  // namespace
}  // namespace kindred
