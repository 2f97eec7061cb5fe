#include "clients/cluster_client.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "base/random.h"

namespace kindred {
namespace {

// This is the first of up to four nodes, with 16 vnodes of 1024 slots and two replicas.
class ClusterClientTest : public testing::Test {
 protected:
  static constexpr uint32_t kVnodes = 16;
  // A digit for each vnode. When node 3 joins it takes vnode 0 from this node, and node 1, a
  // replica of vnode 3, becomes its master.
  static constexpr std::string_view kThreeMasters = "0120120120120120";
  static constexpr std::string_view kFourMasters = "3331120120120120";

  ClusterView ViewOf(std::string_view masters, std::optional<size_t> down = {}) {
    const auto count = static_cast<uint16_t>(*std::ranges::max_element(masters) - '0' + 1);
    std::vector<NodeInfo> nodes(count);
    for (uint16_t i = 0; i < count; ++i) {
      nodes[i].id = std::string(40, static_cast<char>('0' + i));
      nodes[i].host = "127.0.0.1";
      nodes[i].cluster_port = static_cast<uint16_t>(7100 + i);
    }
    std::vector<uint16_t> replicas;
    for (const char master : masters) {
      replicas.push_back(static_cast<uint16_t>(master - '0'));
      replicas.push_back(static_cast<uint16_t>((master - '0' + 1) % count));
    }
    std::vector<ClusterView::PeerState> states(count, {true, true});
    if (down.has_value()) states[*down] = {false, false};
    ++version_;
    return {std::make_shared<const Topology>(version_, 2, kVnodes, nodes, replicas),
            [](const NodeInfo& node) { return static_cast<Peer>(node.id[0] - '0'); }, states,
            version_};
  }
  void Change(std::string_view masters, std::optional<size_t> down = {}) {
    view_.emplace(ViewOf(masters, down));
    maps_.Update(*view_);
  }
  ClusterClient Connect(std::string_view library = "ioredis") {
    ClusterClient client(maps_, *view_, "127.0.0.1:50000");
    client.OnLibraryName(library);
    return client;
  }
  std::optional<uint16_t> Send(ClusterClient& client, uint16_t slot, bool pipelined = false) {
    return client.Route(*view_, {.slot = slot, .pipelined = pipelined}, now_ms_);
  }
  // Random keys of the slots that this node has among these masters; how many are redirected.
  int SendBy(ClusterClient& client, std::string_view masters, int keys) {
    int redirected = 0;
    while (keys > 0) {
      const auto slot = static_cast<uint16_t>(random_.Below(kSlots));
      if (masters[slot / 1024] != '0') continue;
      redirected += Send(client, slot).has_value() ? 1 : 0;
      --keys;
    }
    return redirected;
  }
  // The vnodes that the command covers beside this node's own.
  std::vector<uint32_t> Extra(ClusterClient& client, std::string_view name,
                              std::string_view argument = "0") {
    CommandRow row;
    row.name = name;
    const std::string_view args[] = {name, argument};
    const std::vector<bool> covered = client.ExtraVnodes(*view_, row, args, now_ms_);
    std::vector<uint32_t> vnodes;
    for (uint32_t vnode = 0; vnode < covered.size(); ++vnode) {
      if (covered[vnode] && view_->PrimaryOf(vnode) != kSelf) vnodes.push_back(vnode);
    }
    return vnodes;
  }
  void SetUp() override { Change(kThreeMasters); }

  using Vnodes = std::vector<uint32_t>;
  uint64_t version_ = 0;
  uint64_t now_ms_ = 1'000'000;
  Random random_{1};
  SlotMaps maps_;
  std::optional<ClusterView> view_;
};

TEST_F(ClusterClientTest, WhoRoutesByAnOldMapIsSentToTheNewMaster) {
  ClusterClient client = Connect();
  EXPECT_EQ(SendBy(client, kThreeMasters, 50), 0);
  Change(kFourMasters);
  EXPECT_EQ(Send(client, 5), 3);
  EXPECT_EQ(SendBy(client, kFourMasters, 50), 0);
}

TEST_F(ClusterClientTest, AConnectionOpenedAfterTheChangeIsRedirectedToo) {
  Change(kFourMasters);
  ClusterClient client = Connect();
  EXPECT_EQ(SendBy(client, kThreeMasters, 15), 0);
  EXPECT_GT(SendBy(client, kThreeMasters, 100), 0);
}

TEST_F(ClusterClientTest, WhoSendsAnyKeyIsNeverRedirected) {
  ClusterClient client = Connect();
  client.OnClusterSlots(*view_, now_ms_);
  Change(kFourMasters);
  EXPECT_EQ(SendBy(client, std::string(kVnodes, '0'), 100'000), 0);
}

TEST_F(ClusterClientTest, AHotKeyAndKeysInScanOrderAreNoEvidence) {
  ClusterClient hot = Connect(), walker = Connect();
  for (uint16_t slot = 6 * 1024; slot < 7 * 1024; slot += 5) Send(walker, slot);
  Change(kFourMasters);
  for (int i = 0; i < 5000; ++i) ASSERT_FALSE(Send(hot, i % 2 == 0 ? 5 : 6200).has_value());
  for (uint16_t slot = 0; slot < 1024; slot += 5) ASSERT_FALSE(Send(walker, slot).has_value());
}

TEST_F(ClusterClientTest, AClientIsAlsoSentToAFormerReplicaOfTheSlot) {
  ClusterClient client = Connect();
  SendBy(client, kThreeMasters, 200);
  Change(kFourMasters);
  EXPECT_EQ(Send(client, 3 * 1024), 1);
}

TEST_F(ClusterClientTest, PipelinesAreRedirectedOnlyForLibrariesThatRetryThem) {
  ClusterClient ioredis = Connect(), node_redis = Connect("node-redis");
  SendBy(ioredis, kThreeMasters, 50);
  SendBy(node_redis, kThreeMasters, 50);
  Change(kFourMasters);
  EXPECT_EQ(Send(node_redis, 5, /*pipelined=*/true), 3);
  EXPECT_FALSE(Send(ioredis, 5, /*pipelined=*/true).has_value());
  EXPECT_EQ(Send(ioredis, 6), 3);
  EXPECT_EQ(Send(ioredis, 6, /*pipelined=*/true), 3) << "or it would overtake the one before";
}

TEST_F(ClusterClientTest, WhoIgnoresARedirectionIsServedAgain) {
  ClusterClient client = Connect();
  SendBy(client, kThreeMasters, 50);
  Change(kFourMasters);
  EXPECT_EQ(Send(client, 5), 3);
  now_ms_ += 3000;
  EXPECT_FALSE(Send(client, 5).has_value());
  EXPECT_EQ(SendBy(client, kThreeMasters, 200), 0);
}

TEST_F(ClusterClientTest, OldConnectionsScanForMastersThatTheClientDoesNotKnow) {
  ClusterClient named = Connect(), unnamed = Connect(""), first = Connect("");
  first.OnCommandTable(now_ms_);
  Change(kFourMasters);
  ClusterClient fresh = Connect();
  EXPECT_EQ(Extra(named, "scan"), (Vnodes{0}));
  EXPECT_EQ(Extra(named, "dbsize"), Vnodes{});
  EXPECT_EQ(Extra(first, "keys"), (Vnodes{0, 1, 2}));
  EXPECT_EQ(Extra(first, "dbsize"), (Vnodes{0, 1, 2}));
  EXPECT_EQ(Extra(unnamed, "scan"), Vnodes{});
  EXPECT_EQ(Extra(fresh, "scan"), Vnodes{});

  first.OnClusterSlots(*view_, now_ms_);
  SendBy(named, kFourMasters, 100);
  EXPECT_EQ(Extra(first, "scan"), Vnodes{});
  EXPECT_EQ(Extra(named, "scan"), Vnodes{});
}

TEST_F(ClusterClientTest, AClientMayHaveReadTheMapWhileANodeWasDown) {
  ClusterClient client = Connect();
  Change(kThreeMasters, 2);
  Change(kThreeMasters);
  EXPECT_EQ(Extra(client, "scan"), (Vnodes{2, 5, 8, 11, 14}));
}

TEST_F(ClusterClientTest, AScanKeepsTheVnodesThatItBeganWith) {
  ClusterClient client = Connect("");
  EXPECT_EQ(Extra(client, "scan"), Vnodes{});
  Change(kFourMasters);
  EXPECT_EQ(Extra(client, "scan", "17"), (Vnodes{0, 3}));
  EXPECT_EQ(Extra(client, "scan"), Vnodes{});
}

}  // namespace
}  // namespace kindred
