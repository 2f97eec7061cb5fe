// Whole vnodes under a read lease. The primary of keys with the tag {k} is A.
#include <gtest/gtest.h>

#include <string>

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
