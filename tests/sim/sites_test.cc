// Several sites at a server's default settings, in virtual time: what docs/operate/sites.md
// promises.
#include <gtest/gtest.h>

#include <cstdlib>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/steady_clients.h"
#include "tests/sim/world.h"

namespace kindred {
namespace {

constexpr uint64_t kOneSecondUs = 1'000'000;
constexpr uint64_t kWithinSiteUs = 15'000;  // hops and syncs

// The parameter is the round trip between sites, in ms.
class Sites : public testing::TestWithParam<uint64_t> {
 protected:
  using Words = std::vector<std::string>;

  static uint64_t RoundTripUs() { return GetParam() * 1000; }

  void Start(size_t sites, size_t nodes, uint32_t replicas, const Rules& rules = {}) {
    WorldOptions options;
    options.rules = rules;
    options.calm = options.as_server = options.sites = true;
    options.joiner = has_joiner_;
    options.layout = {sites, nodes, replicas, RoundTripUs(), true};
    options.trace = std::getenv("KINDRED_TRACE") != nullptr;
    world_ = std::make_unique<World>(1, options);
    Pass(kOneSecondUs);
  }
  void Pass(uint64_t us) { world_->RunUntil(world_->now_us() + us); }

  std::shared_ptr<std::string> Send(size_t node, Level level, Words words) {
    Consistency consistency;
    consistency.read = consistency.write = level;
    auto reply = std::make_shared<std::string>();
    world_->Command(node, std::move(words), consistency, 1000,
                    [reply](const std::string& text) { *reply = text; });
    return reply;
  }
  std::string Ask(size_t node, Level level, Words words) {
    return Await(Send(node, level, std::move(words)));
  }
  std::shared_ptr<std::string> SendMulti(size_t node, std::vector<Words> commands) {
    Consistency local;
    local.read = local.write = Level::LocalQuorum();
    auto reply = std::make_shared<std::string>();
    world_->CompoundCommand(node, std::move(commands), local, 1000,
                            [reply](const std::string& text) { *reply = text; });
    return reply;
  }
  std::string Await(const std::shared_ptr<std::string>& reply) {
    for (took_us_ = 0; reply->empty() && took_us_ < 20 * kOneSecondUs; took_us_ += 100) Pass(100);
    EXPECT_NE(*reply, "") << "no reply has come";
    return *reply;
  }
  std::string Quorum(size_t node, Words words) {
    return Ask(node, Level::Quorum(), std::move(words));
  }
  // It must not wait for another site.
  std::string Local(size_t node, const Words& words) {
    std::string reply = Ask(node, Level::LocalQuorum(), words);
    EXPECT_LT(took_us_, kWithinSiteUs) << words[0] << " at " << world_->now_us();
    return reply;
  }
  static std::string Bulk(const std::string& text) {
    return "$" + std::to_string(text.size()) + "\r\n" + text + "\r\n";
  }
  void RemoveTheQuietKey(const Words& change) {
    EXPECT_EQ(Quorum(0, change), change[0] == "del" ? ":1\r\n" : "+OK\r\n");
  }

  size_t SlowReadsOfAQuietKey() {
    EXPECT_EQ(Quorum(0, {"set", "quiet", "v"}), "+OK\r\n");
    size_t slow = 0;
    for (size_t i = 0; i < 60; ++i) {
      EXPECT_EQ(Quorum(i % 3, {"get", "quiet"}), Bulk("v"));
      if (i >= 15 && took_us_ > 0) ++slow;
      Pass(137'000);
    }
    return slow;
  }

  uint64_t LocalWriteBehindACounterUs() {
    Quorum(0, {"incr", "n"});
    world_->SetSiteFault(0, {.drops = true});
    Send(0, Level::Quorum(), {"incr", "n"});
    Pass(50'000);
    EXPECT_EQ(Ask(0, Level::LocalQuorum(), {"set", "n", "7"}), "+OK\r\n");
    return took_us_;
  }

  // The home site and node 1 are a majority, and the other two of that site hear of writes late.
  std::string LocalReadAfterACounter() {
    for (size_t from : {0, 2, 4}) {
      for (size_t to : {3, 5}) world_->SetLinkFault(from, to, {.delay_us = RoundTripUs() + 30'000});
    }
    EXPECT_EQ(Ask(1, Level::LocalQuorum(), {"incr", "n"}), ":1\r\n");
    const auto one = Send(3, Level::LocalQuorum(), {"get", "n"}),
               other = Send(5, Level::LocalQuorum(), {"get", "n"});
    Pass(kWithinSiteUs);
    return *one + *other;
  }

  // Node 1 is alone in its site, and holds a lease from the other site. That knows of the cut, and
  // node 1 does not.
  bool IsReadStaleAfter(const Words& change, const Rules& rules) {
    // It depends on how much of the lease is left at the cut.
    for (uint64_t later_us = 0; later_us < 300'000; later_us += 25'000) {
      if (IsReadStaleAfterACut(later_us, change, rules)) return true;
    }
    return false;
  }
  bool IsReadStaleAfterACut(uint64_t later_us, const Words& change, const Rules& rules) {
    Start(2, 3, 3, rules);
    SlowReadsOfAQuietKey();
    Pass(later_us);
    EXPECT_EQ(Quorum(1, {"get", "quiet"}), Bulk("v"));
    EXPECT_EQ(took_us_, 0u) << "it holds no lease";
    for (size_t node : {0, 2}) {
      world_->SetLinkFault(1, node, {.drops = true});
      world_->SetLinkFault(node, 1, {.drops = true, .refuses = true});
    }
    RemoveTheQuietKey(change);
    return Quorum(1, {"get", "quiet"}) == Bulk("v");
  }

  // One node of each site is no replica of the hash.
  size_t NodesThatReadALargeHashWhileCutOff(const Rules& rules) {
    Start(2, 8, 6, rules);
    Words fill = {"hset", "big"};
    for (size_t i = 0; i < 300; ++i)
      fill.insert(fill.end(), {std::to_string(i), std::string(99, 'v')});
    EXPECT_EQ(Quorum(0, fill), ":300\r\n");
    Pass(kOneSecondUs);
    world_->SetSiteFault(0, {.drops = true});
    size_t nodes = 0;
    for (size_t node = 0; node < 8; ++node) {
      const std::string reply = Ask(node, Level::LocalQuorum(), {"hget", "big", "150"});
      nodes += reply == Bulk(std::string(99, 'v')) && took_us_ < kWithinSiteUs ? 1 : 0;
    }
    return nodes;
  }

  void FillLargeSet(const std::string& key, size_t from) {
    Words fill = {"sadd", key};
    for (size_t i = from; i < from + 300; ++i)
      fill.push_back(std::string(99, 'm') + std::to_string(i));
    EXPECT_EQ(Quorum(0, fill), ":300\r\n");
    Pass(kOneSecondUs);
  }

  // Node 1 hears from the home site before the other two of its site, which are a majority there.
  std::string LocalReadsAfterAMulti(const std::string& other_key, const Rules& rules) {
    Start(2, 6, 6, rules);
    const auto delay = [this](uint64_t us) {
      for (size_t from : {0, 2, 4}) {
        for (size_t to : {3, 5}) world_->SetLinkFault(from, to, {.delay_us = us});
      }
    };
    delay(30'000);
    // Otherwise this news and the reply, which waits for their acks, would arrive at the same time.
    world_->on_message = [delay](const Message& message) {
      if (message.Is<GroupDecided>()) delay(40'000);
    };
    EXPECT_EQ(Await(SendMulti(1, {{"set", "{a}1", "v"}, {"set", other_key, "v"}})),
              "*2\r\n+OK\r\n+OK\r\n");
    EXPECT_LT(took_us_, 8 * (RoundTripUs() + 30'000));
    const std::string first = Local(3, {"get", other_key});
    return first + Local(5, {"get", other_key});
  }

  // Returns when the primary has committed a transaction of node 1. Nodes 3 and 5, the majority of
  // that site, hear nothing more from the home site, so they keep it hidden.
  std::shared_ptr<std::string> CommitWithoutTheSite() {
    Start(2, 6, 6);
    Await(SendMulti(1, {{"set", "{a}1", "old"}, {"set", "{a}2", "old"}}));
    auto reply = SendMulti(1, {{"set", "{a}1", "new"}, {"set", "{a}2", "new"}});
    Pass(RoundTripUs() * 5 / 4);
    for (size_t from : {0, 2, 4}) {
      for (size_t to : {3, 5}) world_->SetLinkFault(from, to, {.delay_us = 30 * kOneSecondUs});
    }
    Pass(RoundTripUs() + 2 * kWithinSiteUs);
    EXPECT_EQ(Local(0, {"get", "{a}1"}), Bulk("new"));
    EXPECT_EQ(*reply, "");
    return reply;
  }

  // The cut comes so long after a transaction over two slots has begun in the other site.
  bool ServesThroughACutInATransaction(uint64_t after_us, const Rules& rules) {
    Start(2, 6, 6, rules);
    Await(SendMulti(1, {{"incr", "{a}n"}, {"incr", "{b}n"}}));
    const auto reply = SendMulti(1, {{"incr", "{a}n"}, {"incr", "{b}n"}, {"set", "{a}k", "old"}});
    Pass(after_us);
    world_->SetSiteFault(0, {.drops = true});
    bool serves = true;
    for (size_t node : {0, 1}) {
      const std::string read = Local(node, {"get", "{a}k"});
      EXPECT_TRUE(read == "$-1\r\n" || read == Bulk("old")) << read;
      serves = Ask(node, Level::LocalQuorum(), {"set", "{a}k", "new"}) == "+OK\r\n" && serves;
    }
    Await(reply);  // or it would go on after the cut, and rightly come last
    world_->SetSiteFault(0, {});
    Pass(6 * kOneSecondUs);
    EXPECT_EQ(Quorum(0, {"get", "{a}k"}), Bulk("new")) << after_us;
    const std::string count = Quorum(0, {"incr", "{a}n"});
    EXPECT_TRUE(count.starts_with(':')) << count;
    EXPECT_EQ(Quorum(1, {"incr", "{b}n"}), count) << after_us;
    return serves;
  }

  std::unique_ptr<World> world_;
  bool has_joiner_ = false;
  uint64_t took_us_ = 0;
};

TEST_P(Sites, BothSidesOfACutGoOnAndAgreeAfterwards) {
  Start(2, 6, 6);
  Words keys;
  const auto run_clients = [&](uint64_t us) {
    for (const uint64_t until_us = world_->now_us() + us; world_->now_us() < until_us;) {
      const size_t node = keys.size() % 6;
      keys.push_back("k" + std::to_string(keys.size()));
      ASSERT_EQ(Local(node, {"set", keys.back(), "v"}), "+OK\r\n");
      ASSERT_EQ(Local((node + 2) % 6, {"get", keys.back()}), Bulk("v"));
    }
  };
  run_clients(kOneSecondUs);
  world_->SetSiteFault(0, {.drops = true});
  run_clients(60 * kOneSecondUs);
  for (size_t node : {0, 1}) {
    Local(node, {"set", "both", "from" + std::to_string(node)});
    Local(node, {"sadd", "cart", "from" + std::to_string(node)});
  }
  world_->SetSiteFault(0, {});
  run_clients(2 * kOneSecondUs);
  Pass(8 * kOneSecondUs);
  keys.insert(keys.end(), {"both", "cart"});
  for (const std::string& key : keys) {
    for (size_t node = 1; node < 6; ++node)
      ASSERT_EQ(world_->node(node).StoredRecord(key), world_->node(0).StoredRecord(key)) << key;
  }
  EXPECT_EQ(Local(3, {"scard", "cart"}), ":2\r\n");
  const std::string siblings = Local(3, {"siblings", "both"});
  EXPECT_NE(siblings.find("from0"), std::string::npos);
  EXPECT_NE(siblings.find("from1"), std::string::npos);
}

TEST_P(Sites, ASiteThatIsCutOffRepairsANodeThatWasDown) {
  const Words keys = {"counted", "deleted", "new"};
  const auto healed = [this] {
    uint64_t sum = 0;
    for (size_t node : {1, 3, 5}) sum += world_->node(node).shared().counters().healed_keys();
    return sum;
  };
  for (const bool keeps_rule : {true, false}) {
    Start(2, 6, 6, {.local_repair = keeps_rule});
    Local(1, {"set", "deleted", "v"});
    Pass(kOneSecondUs);
    world_->CrashNode(5);
    EXPECT_EQ(Quorum(1, {"incr", "counted"}), ":1\r\n");
    Pass(kOneSecondUs);
    world_->SetSiteFault(0, {.drops = true});
    Pass(2 * kOneSecondUs);
    Local(1, {"del", "deleted"});
    Local(1, {"set", "new", "v"});
    world_->StartNode(5);
    const uint64_t healed_before = healed();
    Pass(10 * kOneSecondUs);
    for (const std::string& key : keys) {
      EXPECT_EQ(world_->node(5).StoredRecord(key) == world_->node(1).StoredRecord(key), keeps_rule)
          << key;
    }
    EXPECT_EQ(healed() > healed_before, keeps_rule);
  }
}

TEST_P(Sites, ASetThatBothSitesKeepChangingStaysLocal) {
  Start(2, 8, 6);
  for (size_t i = 0; i < 100; ++i) {
    Send(i % 8, Level::LocalQuorum(), {"sadd", "cart", "x" + std::to_string(i)});
    ASSERT_EQ(Local((i + 1) % 8, {"sadd", "cart", std::to_string(i)}), ":1\r\n");
    Pass(20'000);
  }
  Pass(kOneSecondUs);
  EXPECT_EQ(Quorum(1, {"scard", "cart"}), ":200\r\n");
}

TEST_P(Sites, ASetThatOutgrowsMergingGoesToThePrimary) {
  Start(2, 6, 6);
  std::vector<uint64_t> adds_us;
  for (size_t i = 0; i < 40; ++i) {
    ASSERT_EQ(Ask(i % 3 * 2 + 1, Level::LocalQuorum(),
                  {"sadd", "big", std::string(1000, 'x') + std::to_string(i)}),
              ":1\r\n");
    adds_us.push_back(took_us_);
    ASSERT_EQ(Ask(1, Level::LocalQuorum(), {"scard", "big"}), ":" + std::to_string(i + 1) + "\r\n");
  }
  // The primary is in the other site, and needs an ack from this one.
  EXPECT_LT(adds_us.front(), kWithinSiteUs);
  EXPECT_GE(adds_us.back(), 2 * RoundTripUs());
  world_->SetSiteFault(0, {.drops = true});
  EXPECT_EQ(Local(1, {"sadd", "small", "x"}), ":1\r\n");
  const std::string refusal = Ask(1, Level::LocalQuorum(), {"sadd", "big", "x"});
  EXPECT_TRUE(refusal.starts_with("-NOQUORUM")) << refusal;
}

TEST_P(Sites, ALockIsRefusedInASiteThatIsCutOff) {
  Start(2, 6, 6);
  world_->SetSiteFault(0, {.drops = true});
  Pass(6 * kOneSecondUs);
  for (size_t node : {0, 1}) {
    EXPECT_EQ(Ask(node, Level::LocalQuorum(), {"set", "lock", "me", "nx"}),
              "-NOQUORUM this command needs a majority across all sites: 0 of 4 replicas answered; "
              "nothing was done\r\n");
  }
}

TEST_P(Sites, AcksOfAnotherSiteDoNotCount) {
  for (const bool keeps_rule : {true, false}) {
    Start(2, 6, 6, {.local_acks = keeps_rule});
    for (size_t node : {2, 4}) world_->node(node).shared().disk().set_full(true);
    Pass(kOneSecondUs);
    const bool is_acked = Ask(0, Level::LocalQuorum(), {"set", "k", "v"}) == "+OK\r\n";
    EXPECT_EQ(is_acked, !keeps_rule);
  }
}

TEST_P(Sites, AStuckWriteGivesWayToALocalOne) {
  Start(2, 6, 6);
  EXPECT_LT(LocalWriteBehindACounterUs(), 800'000u);
  Start(2, 6, 6, {.yield_to_local = false});
  EXPECT_GT(LocalWriteBehindACounterUs(), 800'000u);
}

TEST_P(Sites, ASiteReadsTheCounterThatItHasIncremented) {
  Start(2, 6, 6);
  EXPECT_EQ(LocalReadAfterACounter(), Bulk("1") + Bulk("1"));
  Start(2, 6, 6, {.await_site = false});
  EXPECT_NE(LocalReadAfterACounter().find("$-1\r\n"), std::string::npos);
}

TEST_P(Sites, AWriteFromTheHomeSiteTakesOneRoundTrip) {
  Start(3, 6, 3);
  for (size_t i = 0; i < 60; ++i) {
    ASSERT_EQ(Quorum(i % 2 * 3, {"set", "{tag}" + std::to_string(i), "v"}), "+OK\r\n");
    EXPECT_LT(took_us_, (i == 0 ? 2 : 1) * (RoundTripUs() + kWithinSiteUs)) << i;
  }
}

TEST_P(Sites, AWriteIsNotCountedBeforeItIsCommitted) {
  Start(3, 3, 3);
  Quorum(0, {"set", "k", "v"});
  for (const Words& write : {Words{"del", "k"}, Words{"set", "k", "v"}}) {
    const std::string before = Quorum(0, {"dbsize"});
    const auto reply = Send(0, Level::Quorum(), write);
    Pass(RoundTripUs() / 2);
    // At QUORUM the primaries would be asked a round trip later, when the write has committed.
    EXPECT_EQ(Await(Send(0, Level::Number(1), {"dbsize"})), before);
    Await(reply);
    EXPECT_EQ(Quorum(0, {"dbsize"}), write[0] == "del" ? ":0\r\n" : ":1\r\n");
  }
}

TEST_P(Sites, AReadOfAQuietKeyTakesNoRoundTrip) {
  Start(3, 3, 3);
  EXPECT_EQ(SlowReadsOfAQuietKey(), 0u);
  Start(3, 3, 3, {.follow_links = false});
  EXPECT_GT(SlowReadsOfAQuietKey(), 0u);
}

// The reader in site 2 is cut off, with a lease from the primary in site 0.
TEST_P(Sites, ALongLeaseHasEndedBeforeAWriteOrAFlushIsAnswered) {
  for (const Words& change : {Words{"del", "quiet"}, Words{"flushall"}}) {
    Start(3, 3, 3);
    ASSERT_EQ(SlowReadsOfAQuietKey(), 0u);
    world_->SetSiteFault(2, {.drops = true});
    RemoveTheQuietKey(change);
    const std::string read = Quorum(2, {"get", "quiet"});
    EXPECT_TRUE(read.starts_with("-NOQUORUM")) << read;
  }
}

TEST_P(Sites, ALongLeaseIsOutwaitedThoughItsHolderIsKnownToBeCutOff) {
  EXPECT_FALSE(IsReadStaleAfter({"del", "quiet"}, {}));
  EXPECT_FALSE(IsReadStaleAfter({"flushall"}, {}));
  if (GetParam() < 150) return;  // a flush outwaits shorter leases anyway
  EXPECT_TRUE(IsReadStaleAfter({"del", "quiet"}, {.leases_hold_writes = false}));
  EXPECT_TRUE(IsReadStaleAfter({"flushall"}, {.far_leases = false}));
}

TEST_P(Sites, ALargeCollectionIsReadWithinTheSite) {
  EXPECT_EQ(NodesThatReadALargeHashWhileCutOff({}), 8u);
  EXPECT_EQ(NodesThatReadALargeHashWhileCutOff({.local_pages = false}), 6u);
}

TEST_P(Sites, ReadsThatCombineKeysStayInTheSite) {
  for (const bool keeps_rule : {true, false}) {
    Start(2, 8, 6, {.local_many_keys = keeps_rule});
    FillLargeSet("one", 0);
    FillLargeSet("two", 200);
    world_->SetSiteFault(0, {.drops = true});
    for (size_t node = 0; node < 8; ++node) {
      const std::string reply = Ask(node, Level::LocalQuorum(), {"sintercard", "2", "one", "two"});
      EXPECT_EQ(reply == ":100\r\n" && took_us_ < kWithinSiteUs, keeps_rule) << reply;
      EXPECT_EQ(Ask(node, Level::LocalQuorum(), {"keys", "*"}).starts_with("*2\r\n"), keeps_rule);
    }
  }
}

TEST_P(Sites, AReadThatFailsIsNotCalledAWrite) {
  Start(2, 6, 6);
  world_->SetSiteFault(0, {.drops = true});
  const std::string reply = Quorum(1, {"sinter", "{a}1", "{a}2"});
  EXPECT_TRUE(reply.ends_with("0 of 4 replicas answered in time\r\n")) << reply;
}

TEST_P(Sites, ALargeCollectionIsReadInTheSiteWhileItIsWritten) {
  Start(2, 8, 6);
  FillLargeSet("big", 0);
  FillLargeSet("other", 200);
  const std::string member = std::string(99, 'm') + "7";
  for (size_t i = 0; i < 200; ++i) {
    Send(0, Level::Quorum(), {"sadd", "big", std::to_string(i)});
    ASSERT_EQ(Ask(i % 8, Level::LocalQuorum(), {"sismember", "big", member}), ":1\r\n");
    ASSERT_LT(took_us_, 2 * kWithinSiteUs) << i;
    ASSERT_EQ(Ask(i % 8, Level::LocalQuorum(), {"sintercard", "2", "big", "other"}), ":100\r\n");
    ASSERT_LT(took_us_, 2 * kWithinSiteUs) << i;
    Pass(3'000);
  }
}

TEST_P(Sites, ASiteReadsWhatItsTransactionHasWritten) {
  for (const char* other_key : {"{a}2", "{b}2"}) {
    EXPECT_EQ(LocalReadsAfterAMulti(other_key, {}), Bulk("v") + Bulk("v"));
    EXPECT_NE(LocalReadsAfterAMulti(other_key, {.site_barrier = false}), Bulk("v") + Bulk("v"))
        << other_key;
  }
}

TEST_P(Sites, ACommittedTransactionIsAnsweredAtItsDeadlineIfItsSiteDoesNotShowIt) {
  EXPECT_EQ(Await(CommitWithoutTheSite()), "*2\r\n+OK\r\n+OK\r\n");
  EXPECT_LT(took_us_, kOneSecondUs + 8 * RoundTripUs());
}

TEST_P(Sites, ACommittedTransactionDoesNotWaitForASiteWhoseReplicasAreDown) {
  const auto reply = CommitWithoutTheSite();
  for (size_t node : {3, 5}) world_->CrashNode(node);
  EXPECT_EQ(Await(reply), "*2\r\n+OK\r\n+OK\r\n");
  EXPECT_LT(took_us_, 100'000u);
}

// Node 1 shows the transaction.
TEST_P(Sites, ALocalReadDoesNotRepairOneKeyOfAHiddenTransaction) {
  CommitWithoutTheSite();
  Pass(250'000);  // it may be copied once a heartbeat has said that it is committed
  EXPECT_EQ(Local(1, {"get", "{a}1"}), Bulk("new"));
  Pass(kWithinSiteUs);
  for (size_t node : {3, 5})
    EXPECT_NE(world_->node(node).StoredRecord("{a}1"), world_->node(1).StoredRecord("{a}1"));
}

TEST_P(Sites, ALocalDeleteRemovesWhatATransactionHasJustWritten) {
  for (const bool keeps_rule : {true, false}) {
    Start(2, 6, 6, {.site_barrier = keeps_rule});
    // The coordinator shows the transaction at once, so the delete gets its majority without it.
    const ClusterView& view = world_->node(1).node().view();
    const uint32_t vnode = view.topology().VnodeOf(view.topology().SlotOf("{a}"));
    const size_t coordinator = view.LocalPrimaryOf(vnode) == kSelf ? 3 : 1;
    Await(SendMulti(coordinator, {{"set", "{a}", "v"}, {"set", "{b}", "v"}}));
    for (size_t node : {1, 3, 5}) {
      if (node != coordinator) world_->SetLinkFault(coordinator, node, {.delay_us = kWithinSiteUs});
    }
    Local(5, {"del", "{a}"});
    Pass(kOneSecondUs);
    EXPECT_EQ(Quorum(0, {"exists", "{a}"}), keeps_rule ? ":0\r\n" : ":1\r\n");
  }
}

TEST_P(Sites, ATransactionThatIsCutInTwoFailsNoLocalRequestAndStaysAtomic) {
  bool serves_without_rule = true;
  for (uint64_t after_us = 0; after_us < 7 * RoundTripUs(); after_us += RoundTripUs() / 2) {
    EXPECT_TRUE(ServesThroughACutInATransaction(after_us, {})) << after_us;
    serves_without_rule =
        serves_without_rule && ServesThroughACutInATransaction(after_us, {.yield_to_local = false});
  }
  EXPECT_FALSE(serves_without_rule);
}

TEST_P(Sites, TheHomeSiteOfThreeIsLost) {
  Start(3, 6, 3);
  SteadyClients clients(*world_);
  Pass(8 * kOneSecondUs);
  const uint64_t lost_us = world_->now_us(), gap_us = 200'000 + 16 * RoundTripUs();
  EXPECT_EQ(clients.Unserved(kOneSecondUs, lost_us, gap_us), "");
  world_->SetSiteFault(0, {.drops = true});  // so that nobody is told
  const uint64_t back_us = lost_us + std::max(2 * kOneSecondUs, 25 * RoundTripUs());
  Pass(4 * kOneSecondUs);
  for (size_t node : {0, 3}) world_->CrashNode(node);
  Pass(5 * kOneSecondUs);
  EXPECT_EQ(clients.Unserved(back_us, world_->now_us(), gap_us), "");
  clients.Stop();
  Pass(5 * kOneSecondUs);
  EXPECT_EQ(clients.Wrong(), "");
  EXPECT_EQ(clients.Disagreement(), "");
}

TEST_P(Sites, ANodeJoinsWhileItsSiteWrites) {
  has_joiner_ = true;
  Start(2, 8, 6);
  world_->TryToJoin(7);
  size_t written = 0;
  for (; !world_->can_serve_clients(7) || world_->is_moving(); Pass(10'000)) {
    ASSERT_LT(world_->now_us(), 30 * kOneSecondUs);
    ASSERT_EQ(Ask(1, Level::LocalQuorum(), {"set", "k" + std::to_string(written++), "v"}),
              "+OK\r\n");
  }
  while (written > 0) ASSERT_EQ(Local(7, {"get", "k" + std::to_string(--written)}), Bulk("v"));
}

INSTANTIATE_TEST_SUITE_P(RoundTrips, Sites, testing::Values(10, 40, 150),
                         testing::PrintToStringParamName());

}  // namespace

}  // namespace kindred
