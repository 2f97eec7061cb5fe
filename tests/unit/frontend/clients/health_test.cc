#include "clients/health.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "request/redundancy.h"
#include "topology/planner.h"

namespace kindred {
namespace {

using Reasons = std::vector<std::string>;

NodeInfo MemberAt(size_t index) {
  NodeInfo node;
  node.id = std::string(40, static_cast<char>('a' + index));
  node.host = "127.0.0.1";
  node.port = static_cast<uint16_t>(7001 + index);
  node.peer_port = static_cast<uint16_t>(7201 + index);
  return node;
}

// A cluster as its first node sees it.
struct SomeMembers {
  explicit SomeMembers(size_t nodes)
      : topology(PlanFirst(MemberAt(0), 3, 60)), states(nodes, {true, true}) {
    for (size_t i = 1; i < nodes; ++i) topology = *PlanJoin(topology, MemberAt(i));
  }
  HealthFacts Facts() const {
    const auto peer_of = [](const NodeInfo& node) { return static_cast<Peer>(node.id[0] - 'a'); };
    return {std::make_shared<const ClusterView>(std::make_shared<const Topology>(topology), peer_of,
                                                states)};
  }

  Topology topology;
  std::vector<ClusterView::PeerState> states;
};

TEST(Health, AWholeClusterAndALoneNodeAreReady) {
  EXPECT_EQ(WhyNotReady(SomeMembers(1).Facts()), Reasons{});
  EXPECT_EQ(WhyNotReady(SomeMembers(5).Facts()), Reasons{});
}

TEST(Health, WithAMemberDownTheOthersServeButAreNotReady) {
  SomeMembers members(5);
  members.states[3] = {};
  EXPECT_EQ(WhyNotServing(members.Facts()), Reasons{});
  EXPECT_EQ(WhyNotReady(members.Facts()), Reasons{"1 of 5 nodes down, or with a wrong clock"});
  const Redundancy redundancy = RedundancyOf(*members.Facts().view);
  EXPECT_EQ(redundancy.short_of_copy, 60u * 3 / 5);
  EXPECT_EQ(redundancy.without_majority, 0u);
}

TEST(Health, ANodeServesAsLongAsSomeVnodeHasAMajority) {
  SomeMembers members(5);
  members.states[3] = members.states[4] = {};
  EXPECT_GT(RedundancyOf(*members.Facts().view).without_majority, 0u);
  EXPECT_EQ(WhyNotServing(members.Facts()), Reasons{});
  members.states[1] = members.states[2] = {};
  EXPECT_EQ(WhyNotServing(members.Facts()), Reasons{"this node reaches no majority of any vnode"});
}

TEST(Health, AMemberThatTakesNoWritesHoldsUpTheNextRestart) {
  SomeMembers members(3);
  members.states[1].refuses_writes = true;
  EXPECT_EQ(WhyNotReady(members.Facts()),
            Reasons{"1 of 3 nodes starting, stopping, or with a disk that refuses writes"});
}

TEST(Health, ANodeIsNotReadyBeforeItHasCaughtUp) {
  HealthFacts facts = SomeMembers(3).Facts();
  facts.returned_peers = 1;
  EXPECT_EQ(WhyNotServing(facts), Reasons{});
  EXPECT_EQ(WhyNotReady(facts).size(), 1u);
  facts.stands_down = true;
  EXPECT_EQ(WhyNotServing(facts), Reasons{"this node is starting or stopping"});
}

}  // namespace
}  // namespace kindred
