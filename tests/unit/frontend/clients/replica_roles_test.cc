#include "clients/replica_roles.h"

#include <gtest/gtest.h>

#include <string>

namespace kindred {
namespace {

// StackExchange.Redis has a Sentinel connection, and is connecting to a node that is not the
// master.
class ReplicaRolesTest : public testing::Test {
 protected:
  using Handshake = ReplicaRoles::Handshake;

  ReplicaRolesTest() {
    SetSentinelClients(1);
    BeReplica(0);
    roles_.Add(&client_, "channel");
    subscribers_.Add(&client_, ChannelKind::kChannel, "__Booksleeve_MasterChanged");
  }

  void SetSentinelClients(uint64_t clients) {
    directory_.SetOwn(0, ChannelKind::kShard, "channel", clients);
  }
  void BeMaster(uint64_t now_ms) { roles_.Update(ShownRole(), now_ms); }
  void BeReplica(uint64_t now_ms) {
    roles_.Update(ShownRole{ShownRole::Address{"10.0.0.1", 6379}, {}}, now_ms);
  }
  Handshake InfoBefore(std::string_view behind, uint64_t now_ms) {
    return roles_.OnHandshake(&client_, "INFO", behind, now_ms);
  }
  bool IsToldReplica() { return roles_.ShownTo(&client_, /*is_remembered=*/true).is_replica(); }
  bool IsAskedToLook() {
    std::string messages;
    subscribers_.Take(&client_, 2, &messages);
    return !messages.empty();
  }

  Client client_;
  ChannelDirectory directory_;
  Subscribers subscribers_;
  ReplicaRoles roles_{"auto", /*has_sentinel_port=*/true, directory_, subscribers_};
};

TEST_F(ReplicaRolesTest, InfoWaitsForATieBreakerInALaterPacket) {
  EXPECT_EQ(InfoBefore("", 10), Handshake::kWaits);
  EXPECT_EQ(InfoBefore("*2\r\n$3\r\nGE", 20), Handshake::kWaits);
  EXPECT_EQ(InfoBefore("*2\r\n$3\r\nGET\r\n", 30), Handshake::kIsOver);
  EXPECT_FALSE(IsToldReplica());
}

TEST_F(ReplicaRolesTest, AReadBehindTheHandshakeIsNoTieBreaker) {
  EXPECT_EQ(InfoBefore("*1\r\n$4\r\nPING\r\n*2\r\n$3\r\nGET\r\n", 10), Handshake::kIsOver);
  EXPECT_TRUE(IsToldReplica());
}

TEST_F(ReplicaRolesTest, ATieBreakerThatComesTooLateCorrectsTheRole) {
  EXPECT_EQ(InfoBefore("", 0), Handshake::kWaits);
  EXPECT_EQ(InfoBefore("", ReplicaRoles::kHandshakeMs), Handshake::kGoesOn);
  EXPECT_TRUE(IsToldReplica());
  EXPECT_EQ(roles_.OnHandshake(&client_, "GET", "", 600), Handshake::kIsOver);
  BeReplica(700);
  EXPECT_TRUE(IsAskedToLook());
  EXPECT_FALSE(IsToldReplica());
}

TEST_F(ReplicaRolesTest, ASentinelConnectionMayComeLateAndNeedNotStay) {
  SetSentinelClients(0);
  EXPECT_EQ(InfoBefore("", 0), Handshake::kGoesOn);
  EXPECT_FALSE(IsToldReplica());
  SetSentinelClients(1);
  BeReplica(100);
  EXPECT_TRUE(IsAskedToLook());
  SetSentinelClients(0);
  EXPECT_TRUE(IsToldReplica());
}

TEST_F(ReplicaRolesTest, AClientThatLooksAgainStaysConnected) {
  EXPECT_TRUE(IsToldReplica());
  BeMaster(0);
  EXPECT_TRUE(IsAskedToLook());
  EXPECT_FALSE(IsToldReplica());
  BeMaster(ReplicaRoles::kOutdatedMs);
  EXPECT_FALSE(IsAskedToLook());
  EXPECT_FALSE(client_.kill);
}

TEST_F(ReplicaRolesTest, AClientThatKeepsTheOldRoleIsDisconnected) {
  EXPECT_TRUE(IsToldReplica());
  BeMaster(0);
  BeMaster(ReplicaRoles::kOutdatedMs - 1);
  EXPECT_FALSE(client_.kill);
  BeMaster(ReplicaRoles::kOutdatedMs);
  EXPECT_TRUE(client_.kill);
}

TEST_F(ReplicaRolesTest, AFormerMasterOverlapsWithTheNextOne) {
  BeMaster(0);
  BeReplica(ReplicaRoles::kOverlapMs - 1);
  EXPECT_FALSE(IsToldReplica());
  BeReplica(ReplicaRoles::kOverlapMs);
  EXPECT_TRUE(IsToldReplica());
}

TEST_F(ReplicaRolesTest, AReplicaThatLosesTheMajorityDoesNotBecomeAMaster) {
  roles_.Update(std::nullopt, 10'000);
  EXPECT_TRUE(IsToldReplica());
}

}  // namespace
}  // namespace kindred
