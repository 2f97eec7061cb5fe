// Whole vnodes under a read lease. The primary of keys with the tag {k} is A.
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "tests/golden/command_cluster.h"

namespace kindred {
namespace {

constexpr std::string_view kNilReply = "$-1\r\n";

void JoinWholeVnode(CommandCluster& cluster, size_t node) {
  cluster.Run(0, {"set", "k", "v"});
  for (int i = 0; i < 8; ++i) {
    cluster.Run(node, {"get", "{k}warm" + std::to_string(i)});
    cluster.nodes.Tick(10);
  }
  cluster.Run(node, {"get", "k"});
  cluster.arrived.clear();
}

size_t CachedAt(CommandCluster& cluster, size_t node) {
  Stripes& stripes = cluster.nodes.node(node).shared().stripes();
  size_t entries = 0;
  for (uint32_t i = 0; i < stripes.size(); ++i) entries += stripes[i].cache().size();
  return entries;
}

TEST(VnodeGeneration, AnAbsentKeyIsAnsweredAtOnceAndNotCached) {
  for (size_t node = 0; node < SmallCluster::kNodes; ++node) {
    CommandCluster cluster({.lease_ms = 40});
    JoinWholeVnode(cluster, node);
    const size_t cached = CachedAt(cluster, node);
    EXPECT_EQ(*cluster.Start(node, {"get", "{k}absent"}), kNilReply) << node;
    EXPECT_EQ(CachedAt(cluster, node), cached);
  }
}

// Reads so many absent keys at B, and then waits for a sweep.
void ReadScattered(CommandCluster& cluster, int keys) {
  for (int i = 0; i < keys; ++i) cluster.Run(1, {"get", "warm" + std::to_string(i)});
  for (int i = 0; i < 30; ++i) cluster.nodes.Tick(10);
}

void RenewLeases(CommandCluster& cluster) {
  for (int i = 0; i < 12; ++i) cluster.Run(1, {"get", "warm" + std::to_string(i)});
}

TEST(VnodeGeneration, MissesInSeveralVnodesValidateAll) {
  CommandCluster cluster({.lease_ms = 40, .vnodes = 1024});
  ReadScattered(cluster, 12);
  RenewLeases(cluster);
  cluster.arrived.clear();
  for (int i = 0; i < 500; ++i)
    ASSERT_EQ(*cluster.Start(1, {"get", "new" + std::to_string(i)}), kNilReply) << i;
  for (int i = 0; i < 300; ++i) cluster.nodes.Tick(10);
  EXPECT_TRUE(cluster.Arrived<StepAsk>().empty());
}

TEST(VnodeGeneration, MissesInFewVnodesValidateNoOthers) {
  CommandCluster cluster({.lease_ms = 40, .vnodes = 1024});
  ReadScattered(cluster, 7);
  EXPECT_EQ(cluster.Arrived<StepAsk>().size(), 7u);
}

// B has all vnodes under leases. The primary of `k` is A.
class ReadsUnderLeases : public testing::Test {
 protected:
  void SetUp() override {
    cluster_.Run(0, {"sadd", "k", "1", "2", "3"});
    cluster_.Run(0, {"sadd", "other", "2", "3", "4"});
    cluster_.Run(0, {"xadd", "{k}stream", "1-1", "f", "v"});
    ReadScattered(cluster_, 12);
    RenewLeases(cluster_);
  }
  // Empty: B has to ask another node.
  std::string AtOnce(const CommandCluster::Words& args) { return *cluster_.Start(1, args); }
  std::string InMulti(const std::vector<CommandCluster::Words>& commands) {
    Request request{.args = {},
                    .consistency = &cluster_.consistency,
                    .deadline_ms = cluster_.nodes.now_ms() + 1000,
                    .multi = true};
    for (const auto& args : commands)
      request.commands.push_back({NodeCommands().FindFor(args), args});
    const auto answer = std::make_shared<std::string>();
    cluster_.nodes.node(1).SubmitCompound(request, cluster_.nodes.now_ms(),
                                          [answer](const std::string& reply) { *answer = reply; });
    return *answer;
  }

  CommandCluster cluster_{{.lease_ms = 40, .vnodes = 1024}};
};

TEST_F(ReadsUnderLeases, OfSeveralKeysAskNobody) {
  EXPECT_EQ(AtOnce({"sintercard", "3", "k", "other", "k"}), ":2\r\n");
  EXPECT_EQ(AtOnce({"sdiff", "k", "{k}absent", "k"}), "*0\r\n");
  EXPECT_EQ(AtOnce({"exists", "k", "absent", "other", "k"}), ":3\r\n");
  EXPECT_TRUE(AtOnce({"pfcount", "k"}).starts_with("-WRONGTYPE"));
}

TEST_F(ReadsUnderLeases, IncludeASortThatStoresNothing) {
  EXPECT_EQ(AtOnce({"sort", "k", "desc", "limit", "0", "1"}), "*1\r\n$1\r\n3\r\n");
  EXPECT_EQ(cluster_.Run(1, {"sort", "k", "store", "{k}sorted"}), ":3\r\n");
  EXPECT_EQ(cluster_.Run(0, {"llen", "{k}sorted"}), ":3\r\n");
}

TEST_F(ReadsUnderLeases, IncludeTransactionsThatOnlyRead) {
  EXPECT_EQ(InMulti({{"scard", "k"}, {"exists", "k", "{k}absent"}, {"mget", "{k}a", "{k}b"}}),
            "*3\r\n:3\r\n:1\r\n*2\r\n$-1\r\n$-1\r\n");
  EXPECT_TRUE(InMulti({{"memory", "usage", "k"}}).starts_with("*1\r\n:"));
  EXPECT_EQ(InMulti({{"scard", "k"}, {"sadd", "k", "9"}}), "");
}

TEST_F(ReadsUnderLeases, IncludeScriptsThatOnlyRead) {
  const std::string_view script = "return redis.call('scard', KEYS[1])";
  EXPECT_EQ(AtOnce({"eval_ro", script, "1", "k"}), ":3\r\n");
  EXPECT_EQ(AtOnce({"eval", script, "1", "k"}), "");
}

TEST_F(ReadsUnderLeases, LeaveAClientThatIsToWaitToThePrimary) {
  EXPECT_TRUE(AtOnce({"xread", "block", "0", "streams", "{k}stream", "0"}).starts_with("*1"));
  EXPECT_EQ(AtOnce({"xread", "block", "0", "streams", "{k}stream", "$"}), "");
}

TEST_F(ReadsUnderLeases, NeedEachKeyToBeCovered) {
  cluster_.Start(0, {"srem", "k", "2"});
  for (int i = 0; i < 4; ++i) cluster_.DeliverOnce();
  EXPECT_EQ(AtOnce({"sintercard", "2", "other", "k"}), "") << "B does not know the outcome";
  EXPECT_EQ(InMulti({{"scard", "other"}, {"scard", "k"}}), "");
}

TEST(VnodeGeneration, AKeyThatIsBeingWrittenIsNotCovered) {
  CommandCluster cluster({.lease_ms = 40});
  JoinWholeVnode(cluster, 0);
  cluster.Start(0, {"set", "{k}new", "v"});
  EXPECT_EQ(*cluster.Start(0, {"get", "{k}new"}), "");
}

TEST(VnodeGeneration, CoversWhatWasWrittenBeforeARestart) {
  for (const auto stop : {&SmallCluster::Crash, &SmallCluster::StopCleanly}) {
    CommandCluster cluster({.lease_ms = 40});
    cluster.Run(0, {"set", "{k}old", "v"});
    for (size_t node = 0; node < SmallCluster::kNodes; ++node) (cluster.nodes.*stop)(node);
    for (size_t node = 0; node < SmallCluster::kNodes; ++node) cluster.nodes.Restart(node);
    for (int i = 0; i < 20; ++i) cluster.nodes.Tick(100);
    for (size_t node = 0; node < SmallCluster::kNodes; ++node) {
      JoinWholeVnode(cluster, node);
      EXPECT_EQ(*cluster.Start(node, {"get", "{k}old"}), "$1\r\nv\r\n") << node;
    }
  }
}

// The write is held up on its way to B until A has given it up, and B has found their roots equal.
TEST(VnodeGeneration, AWriteThatArrivesLateIsNotTakenForDecided) {
  for (const bool has_rule : {true, false}) {
    CommandCluster cluster({.lease_ms = 40, .rules = {.settle_present = has_rule}});
    cluster.Run(0, {"set", "{k}late", "old"});
    cluster.lost.clear();
    const auto set = cluster.Start(0, {"set", "{k}late", "new"}, 20);
    for (size_t other : {1, 2}) cluster.nodes.Lose(0, other);
    const SmallCluster::Flying write = cluster.lost.at(0);
    ASSERT_TRUE(write.message.Is<WriteFrame>());
    ASSERT_TRUE(cluster.Await(set).starts_with("-NOQUORUM")) << *set;
    Shared& at_b = cluster.nodes.node(1).shared();
    at_b.generations().WantToHear(at_b.cluster().PeerOf(cluster.nodes.id(0)));
    cluster.nodes.Tick(10);
    JoinWholeVnode(cluster, 1);
    cluster.nodes.node(1).OnRequestMessage(0, write.link, write.message, cluster.nodes.now_ms());
    JoinWholeVnode(cluster, 1);  // for a lease
    EXPECT_EQ(*cluster.Start(1, {"get", "{k}late"}), has_rule ? "" : "$3\r\nnew\r\n");
  }
}

// Both others take a write whose acks are lost, so a read at them shows it.
TEST(VnodeGeneration, EndsWhenThePrimaryGivesUpAWrite) {
  for (const bool has_rule : {true, false}) {
    CommandCluster cluster({.lease_ms = 40, .rules = {.doubt_invalidates = has_rule}});
    JoinWholeVnode(cluster, 0);
    const auto set = cluster.Start(0, {"set", "{k}new", "v"}, 20);
    for (int i = 0; i < 2; ++i) {  // the base, then the write
      for (size_t other : {1, 2}) cluster.nodes.Deliver(0, other);
      for (size_t other : {1, 2})
        i == 0 ? cluster.nodes.Deliver(other, 0) : cluster.nodes.Lose(other, 0);
    }
    ASSERT_TRUE(cluster.Await(set).starts_with("-NOQUORUM")) << *set;
    cluster.Run(0, {"get", "k"});  // for a lease
    EXPECT_EQ(cluster.Run(0, {"get", "{k}new"}), has_rule ? "$1\r\nv\r\n" : kNilReply);
  }
}

}  // namespace
}  // namespace kindred
