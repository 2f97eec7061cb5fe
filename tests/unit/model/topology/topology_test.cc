#include "topology/topology.h"

#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <algorithm>

#include "topology/planner.h"

namespace kindred {
namespace {

NodeInfo Node(std::string id) {
  return {.id = id,
          .host = "host-" + id,
          .port = 1,
          .cluster_port = 2,
          .peer_port = 3,
          .http_port = 4,
          .zone = "zone-" + id,
          .weight = 5};
}

// Four vnodes with two replicas each: on a and b, b and c, c and a, a and c.
Topology Example() {
  return Topology(7, 2, 4, {Node("a"), Node("b"), Node("c")}, {0, 1, 1, 2, 2, 0, 0, 2});
}

TEST(Topology, EmptyOneHasNoNodes) {
  Topology topology;
  EXPECT_EQ(topology.epoch(), 0u);
  EXPECT_TRUE(topology.PreferenceList(0).empty());
  EXPECT_EQ(topology.VnodeOf(16383), 0u);
}

TEST(Topology, NodesAreFoundById) {
  EXPECT_EQ(Example().IndexOf("b"), 1u);
  EXPECT_EQ(Example().IndexOf("bb"), std::nullopt);
  EXPECT_EQ(Example().IndexOf("z"), std::nullopt);
}

TEST(Topology, PreferenceListGoesClockwise) {
  EXPECT_EQ(Example().PreferenceList(0), (std::vector<uint16_t>{0, 1, 2}));
  EXPECT_EQ(Example().PreferenceList(2), (std::vector<uint16_t>{2, 0, 1}));
  EXPECT_EQ(Example().PreferenceList(3), (std::vector<uint16_t>{0, 2, 1}));
}

TEST(Topology, PreferenceListNamesNodesThatHoldNothing) {
  Topology topology(1, 1, 2, {Node("a"), Node("b"), Node("c")}, {1, 1});
  EXPECT_EQ(topology.PreferenceList(0), (std::vector<uint16_t>{1, 0, 2}));
}

RC_GTEST_PROP(Topology, VnodesCoverTheRingInRuns, ()) {
  auto vnodes = *rc::gen::oneOf(rc::gen::inRange<uint32_t>(1, 3000),
                                rc::gen::element<uint32_t>(4096, 10000, kSlots - 1, kSlots));
  Topology topology(1, 1, vnodes, {Node("a")}, std::vector<uint16_t>(vnodes, 0));
  uint32_t next = 0;
  for (uint32_t vnode = 0; vnode < vnodes; ++vnode) {
    auto [first, last] = topology.SlotsOf(vnode);
    RC_ASSERT(first == next);
    RC_ASSERT(last >= first);
    RC_ASSERT(topology.VnodeOf(first) == vnode);
    RC_ASSERT(topology.VnodeOf(last) == vnode);
    uint32_t size = last - first + 1u;
    RC_ASSERT(size == kSlots / vnodes || size == kSlots / vnodes + 1);
    next = last + 1u;
  }
  RC_ASSERT(next == kSlots);
}

TEST(Topology, DecodesWhatItEncoded) {
  EXPECT_EQ(*Topology::Decode(Example().Encode()), Example());
  EXPECT_EQ(*Topology::Decode(Topology().Encode()), Topology());
}

Topology ExampleWithTls() {
  NodeInfo node = Node("a");
  node.tls_port = 5;
  node.tls_cluster_port = 6;
  return PlanAddress(Example(), node);
}

Topology ExampleThatHasMoved() {
  NodeInfo node = Node("b");
  node.host = "elsewhere";
  node.address_ms = 1'700'000'000'000;
  return PlanAddress(Example(), node);
}

Topology ExampleThatWillColocate() {
  return PlanColocation(ExampleWithTls(), Colocation::Parse("bull:*: rq:").value());
}

Topology ExampleThatColocates() {
  return PlanColocationEnd(PlanColocated(ExampleThatWillColocate()));
}

TEST(Topology, PatternsOfKeysTravelWithItAndOutliveEveryPlan) {
  const Topology topology = ExampleThatColocates();
  EXPECT_EQ(*Topology::Decode(topology.Encode()), topology);
  EXPECT_EQ(topology.Encode()[0], 5);
  EXPECT_EQ(topology.SlotOf("bull:mail:wait"), topology.SlotOf("bull:mail:active"));
  for (const Topology& next :
       {*PlanJoin(topology, Node("d")), *PlanReplace(topology, "a", Node("d")),
        PlanFilled(topology, "a"), PlanAddress(topology, Node("b"))}) {
    EXPECT_EQ(next.colocation(), topology.colocation());
  }
  const Topology without = PlanColocationEnd(PlanColocated(PlanColocation(topology, {})));
  EXPECT_EQ(without.Encode()[0], 2) << "older releases can read it again";
}

TEST(Topology, OtherPatternsHoldFromTheSecondOfThreeEpochs) {
  const Topology before = ExampleWithTls(), known = ExampleThatWillColocate();
  const Topology hold = PlanColocated(known), end = PlanColocationEnd(hold);
  EXPECT_EQ(known.colocation(), before.colocation());
  EXPECT_EQ(hold.colocation().text(), "bull:*: rq:");
  EXPECT_EQ(end.colocation(), hold.colocation());
  EXPECT_EQ(PlanColocationEnd(known).colocation(), before.colocation()) << "it was given up";
  for (const Topology& during : {known, hold, PlanAddress(hold, Node("b"))}) {
    EXPECT_EQ(*Topology::Decode(during.Encode()), during);
    EXPECT_TRUE(during.Displaces("bull:mail:wait"));
    EXPECT_FALSE(during.Displaces("user:1"));
  }
  EXPECT_FALSE(end.Displaces("bull:mail:wait"));
  uint64_t epoch = before.epoch();
  for (const Topology& next : {known, hold, end}) {
    EXPECT_EQ(next.epoch(), ++epoch);
    EXPECT_EQ(next.dealt_epoch(), epoch) << "what is on its way begins anew";
  }
}

TEST(Topology, WhatOlderReleasesDoNotKnowMakesAFormatThatTheyRefuse) {
  EXPECT_EQ(*Topology::Decode(ExampleWithTls().Encode()), ExampleWithTls());
  EXPECT_EQ(ExampleWithTls().Encode()[0], 2);
  EXPECT_EQ(*Topology::Decode(ExampleThatHasMoved().Encode()), ExampleThatHasMoved());
  EXPECT_EQ(ExampleThatHasMoved().Encode()[0], 3);
  // What has none is what they wrote, and can read.
  EXPECT_EQ(Example().Encode()[0], 1);
}

TEST(Topology, RefusesCutAndPaddedBytes) {
  std::string bytes = Example().Encode();
  for (size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_FALSE(Topology::Decode(bytes.substr(0, size)).ok()) << size;
  }
  EXPECT_FALSE(Topology::Decode(bytes + '\0').ok());
}

TEST(Topology, RefusesAnUnknownFormatVersion) {
  std::string bytes = Example().Encode();
  bytes[0] = 4;
  EXPECT_FALSE(Topology::Decode(bytes).ok());
}

// The last two bytes are the index of the last vnode's second replica.
TEST(Topology, RefusesReplicasThatAreTheSameOrNobody) {
  std::string bytes = Example().Encode();
  bytes.back() = 0;
  EXPECT_FALSE(Topology::Decode(bytes).ok());
  bytes.back() = 3;
  EXPECT_FALSE(Topology::Decode(bytes).ok());
  bytes.back() = 1;
  EXPECT_TRUE(Topology::Decode(bytes).ok());
}

RC_GTEST_PROP(Topology, AnyBytesAreDecodedOrRefused, (const std::string& bytes)) {
  (void)Topology::Decode("\x01" + bytes);
}

RC_GTEST_PROP(Topology, AnyDamageIsDecodedOrRefused, (uint32_t where, uint8_t byte)) {
  const Topology topology = *rc::gen::element(Example(), ExampleWithTls(), ExampleThatHasMoved(),
                                              ExampleThatColocates(), ExampleThatWillColocate());
  std::string bytes = topology.Encode();
  bytes[where % bytes.size()] = static_cast<char>(byte);
  auto decoded = Topology::Decode(bytes);
  if (decoded.ok()) RC_ASSERT(decoded->Encode() == bytes);
}

}  // namespace
}  // namespace kindred
