#include "membership/peer_versions.h"

#include <gtest/gtest.h>

#include "message/message_version.h"
#include "topology/planner.h"
#include "topology/vacancy.h"

namespace kindred {
namespace {

constexpr uint8_t kPrevious = kMessageVersion - 1;

std::string MemberId(char digit) {
  std::string id(40, digit);
  return id;
}

Topology ClusterOf(std::string_view digits) {
  Topology topology;
  for (char digit : digits) {
    NodeInfo node;
    node.id = MemberId(digit);
    node.host = std::string("host-") + digit;
    topology = topology.nodes().empty() ? PlanFirst(node, 3, 8) : *PlanJoin(topology, node);
  }
  return topology;
}

TEST(PeerVersions, TheClusterHasTheLowestVersionOfItsMembers) {
  PeerVersions versions;
  const auto lowest = [&](std::string_view members) {
    return versions.Lowest(ClusterOf(members), MemberId('a'), kPrevious);
  };
  EXPECT_EQ(lowest("a"), kMessageVersion);
  EXPECT_TRUE(versions.Set(MemberId('b'), kMessageVersion + 1));
  EXPECT_EQ(lowest("ab"), kMessageVersion) << "no more than its own";
  EXPECT_EQ(lowest("abc"), kPrevious) << "c has not told";
  EXPECT_TRUE(versions.Set(MemberId('c'), kMessageVersion));
  EXPECT_FALSE(versions.Set(MemberId('c'), kMessageVersion));
  EXPECT_EQ(lowest("abc"), kMessageVersion);
  EXPECT_TRUE(versions.Set(MemberId('b'), kPrevious));
  EXPECT_EQ(lowest("abc"), kPrevious) << "b was downgraded";
  EXPECT_EQ(lowest("ac"), kMessageVersion) << "b has left";
  versions.Set(MemberId('c'), kPrevious - 1);
  EXPECT_EQ(lowest("ac"), kPrevious) << "c is too old to link";
}

TEST(PeerVersions, AMemberThatWasGivenUpDoesNotCount) {
  NodeInfo vacancy;
  vacancy.id = VacancyIdOf(MemberId('b'));
  const Topology topology = *PlanJoin(ClusterOf("a"), vacancy);
  EXPECT_EQ(PeerVersions().Lowest(topology, MemberId('a'), kPrevious), kMessageVersion);
}

TEST(PeerVersions, TheMembersVersionsAreStoredAndDamageLeavesThemUnknown) {
  PeerVersions versions;
  versions.Set(MemberId('b'), kMessageVersion);
  versions.Set(MemberId('c'), kMessageVersion);
  const std::string bytes = versions.Encode(ClusterOf("ab"));
  const auto lowest = [](std::string_view stored, std::string_view members) {
    return PeerVersions::Decode(stored).Lowest(ClusterOf(members), MemberId('a'), 1);
  };
  EXPECT_EQ(lowest(bytes, "ab"), kMessageVersion);
  EXPECT_EQ(lowest(bytes, "abc"), 1);
  for (size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_EQ(lowest(bytes.substr(0, size), "ab"), 1) << size;
  }
}

}  // namespace
}  // namespace kindred
