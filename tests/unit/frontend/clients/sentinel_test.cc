#include "clients/sentinel.h"

#include <gtest/gtest.h>

#include <memory>
#include <vector>

namespace kindred {
namespace {

// Three members as the last of them sees them.
class SentinelTest : public testing::Test {
 protected:
  std::optional<size_t> MasterAt(uint64_t now_ms) {
    std::vector<NodeInfo> nodes(3);
    for (size_t i = 0; i < nodes.size(); ++i) {
      nodes[i].id = std::string(40, static_cast<char>('0' + i));
      nodes[i].host = "10.0.0.1";
      nodes[i].port = static_cast<uint16_t>(7000 + i);
    }
    const auto topology =
        std::make_shared<const Topology>(1, 3, 1, nodes, std::vector<uint16_t>{0, 1, 2});
    const auto peer_of = [](const NodeInfo& node) { return static_cast<Peer>(7002 - node.port); };
    return sentinel_.Update(ClusterView(topology, peer_of, {states_.rbegin(), states_.rend()}),
                            now_ms);
  }

  std::vector<ClusterView::PeerState> states_{3, {true, true}};  // by index
  Subscribers subscribers_;
  Sentinel sentinel_{"mymaster", /*tls=*/false, subscribers_};
};

TEST_F(SentinelTest, ANodeThatComesBackIsTheMasterOnlyAfterItHasStayedUp) {
  EXPECT_EQ(MasterAt(0), 0u);
  states_[0] = {};
  EXPECT_EQ(MasterAt(10'000), 1u);
  states_[0] = {true, true};
  EXPECT_EQ(MasterAt(11'000), 1u);
  states_[0] = {};
  EXPECT_EQ(MasterAt(12'000), 1u);
  states_[0] = {true, true};
  EXPECT_EQ(MasterAt(13'000), 1u);
  EXPECT_EQ(MasterAt(13'000 + Sentinel::kSettleMs), 0u);
}

TEST_F(SentinelTest, ANodeThatRefusesWritesIsPassedOverUnlessAllDo) {
  states_[0].refuses_writes = true;
  EXPECT_EQ(MasterAt(0), 1u);
  states_[1].refuses_writes = states_[2].refuses_writes = true;
  EXPECT_EQ(MasterAt(1), 0u);
}

TEST_F(SentinelTest, AMinorityNamesNoMaster) {
  states_[0] = states_[1] = {};
  EXPECT_EQ(MasterAt(0), std::nullopt);
}

}  // namespace
}  // namespace kindred
