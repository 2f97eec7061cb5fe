// SUBSCRIBE, PUBLISH and the like, as clients of one node see them.

#include <absl/strings/str_replace.h>

#include "tests/fixtures/session_world.h"

namespace kindred {
namespace {

// Replies without the line ends and the lengths of strings: "*3 subscribe c :1".
std::string Plain(std::string_view bytes) {
  std::string plain;
  while (!bytes.empty()) {
    const size_t end = bytes.find("\r\n");
    std::string_view line = bytes.substr(0, end);
    bytes.remove_prefix(end + 2);
    if (line.starts_with('$') && line != "$-1") continue;
    plain.append(plain.empty() ? "" : " ").append(line);
  }
  return plain;
}

class PubsubTest : public testing::Test, protected World {
 protected:
  PubsubTest() { listener_ = Connect(6); }

  std::unique_ptr<Session> Connect(int port, Face face = Face::kPlain) {
    Session::Peername names{"127.0.0.1:" + std::to_string(port), "127.0.0.1:7001"};
    names.wake = [this] { ++woken_; };
    return NewSession(face, std::move(names));
  }
  std::string Tell(std::string_view line) { return Plain(World::Say(std::string(line) + "\r\n")); }
  std::string Listen(std::string_view line) {
    return Plain(World::Say(*listener_, std::string(line) + "\r\n"));
  }
  std::string Heard() { return Plain(OutputOf(*listener_)); }

  int woken_ = 0;
  std::unique_ptr<Session> listener_;
};

TEST_F(PubsubTest, WhatIsPublishedReachesWhoSubscribes) {
  EXPECT_EQ(Tell("PUBLISH c m"), ":0");
  EXPECT_EQ(Listen("SUBSCRIBE c d"), "*3 subscribe c :1 *3 subscribe d :2");
  EXPECT_EQ(Listen("SUBSCRIBE c"), "*3 subscribe c :2");
  EXPECT_EQ(Tell("PUBLISH c first"), ":1");
  EXPECT_EQ(Tell("PUBLISH d second"), ":1");
  EXPECT_EQ(woken_, 1) << "once for all that lies there";
  EXPECT_EQ(Heard(), "*3 message c first *3 message d second");
  EXPECT_EQ(Listen("UNSUBSCRIBE c"), "*3 unsubscribe c :1");
  EXPECT_EQ(Tell("PUBLISH c m"), ":0");
}

TEST_F(PubsubTest, PatternsAreReachedAfterTheChannelAndCountByThemselves) {
  EXPECT_EQ(Listen("PSUBSCRIBE c*"), "*3 psubscribe c* :1");
  EXPECT_EQ(Listen("SUBSCRIBE cc"), "*3 subscribe cc :2");
  EXPECT_EQ(Tell("PUBLISH cc m"), ":2");
  EXPECT_EQ(Heard(), "*3 message cc m *4 pmessage c* cc m");
  EXPECT_EQ(Listen("PUNSUBSCRIBE"), "*3 punsubscribe c* :1");
  EXPECT_EQ(Listen("PUNSUBSCRIBE"), "*3 punsubscribe $-1 :1");
}

TEST_F(PubsubTest, ShardChannelsAreApart) {
  EXPECT_EQ(Listen("SSUBSCRIBE c"), "*3 ssubscribe c :1");
  EXPECT_EQ(Listen("SUBSCRIBE c"), "*3 subscribe c :1");
  EXPECT_EQ(Tell("SPUBLISH c m"), ":1");
  EXPECT_EQ(Heard(), "*3 smessage c m");
  EXPECT_EQ(Listen("SUNSUBSCRIBE"), "*3 sunsubscribe c :0");
}

TEST_F(PubsubTest, WhatCameBeforeUnsubscribingIsHeardBeforeItsConfirmation) {
  Listen("SUBSCRIBE c");
  Tell("PUBLISH c m");
  EXPECT_EQ(Listen("UNSUBSCRIBE"), "*3 message c m *3 unsubscribe c :0");
  EXPECT_EQ(Listen("UNSUBSCRIBE"), "*3 unsubscribe $-1 :0");
  EXPECT_EQ(Listen("UNSUBSCRIBE x"), "*3 unsubscribe x :0");
}

TEST_F(PubsubTest, InResp2OnlyWhatLooksLikeAMessageIsLeft) {
  Listen("SUBSCRIBE c");
  EXPECT_EQ(Listen("GET k"),
            "-ERR Can't execute 'get': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / "
            "RESET are allowed in this context");
  EXPECT_TRUE(Listen("CLIENT ID").starts_with("-ERR Can't execute 'client|id': only"));
  EXPECT_EQ(Listen("PING"), "*2 pong ");
  EXPECT_EQ(Listen("PING hello"), "*2 pong hello");
  EXPECT_EQ(Listen("RESET"), "+RESET");
  EXPECT_EQ(Listen("PING"), "+PONG");
  EXPECT_EQ(Tell("PUBLISH c m"), ":0");
}

TEST_F(PubsubTest, InResp3MessagesArePushesAmongReplies) {
  Listen("HELLO 3");
  EXPECT_EQ(Listen("SUBSCRIBE c"), ">3 subscribe c :1");
  EXPECT_EQ(Listen("UNSUBSCRIBE x"), ">3 unsubscribe x :1");
  EXPECT_EQ(Listen("PUBLISH c m\r\nPING"), ":1 >3 message c m +PONG")
      << "its own comes right behind the reply";
  EXPECT_EQ(Listen("MULTI\r\nPUBLISH c 1\r\nPING\r\nEXEC\r\nPING"),
            "+OK +QUEUED +QUEUED *2 :1 +PONG >3 message c 1 +PONG");
}

TEST_F(PubsubTest, MessagesComeAlsoWhereRepliesAreNotWanted) {
  Listen("HELLO 3");
  EXPECT_EQ(Listen("CLIENT REPLY OFF\r\nPING\r\nSUBSCRIBE c"), ">3 subscribe c :1");
  Tell("PUBLISH c m");
  EXPECT_EQ(Heard(), ">3 message c m");
}

TEST_F(PubsubTest, ATransactionPublishesWhenAllOfItIsDone) {
  Listen("SUBSCRIBE c");
  EXPECT_EQ(Tell("MULTI\r\nPUBLISH c m\r\nSET k v\r\nGET k\r\nEXEC"),
            "+OK +QUEUED +QUEUED +QUEUED *3 :1 +OK v");
  EXPECT_EQ(Heard(), "*3 message c m");
  EXPECT_EQ(Tell("MULTI\r\nSSUBSCRIBE c\r\nSUBSCRIBE c\r\nEXEC"),
            "+OK +QUEUED +QUEUED *2 -ERR SSUBSCRIBE isn't allowed for a DENY BLOCKING client *3 "
            "subscribe c :1");
}

TEST_F(PubsubTest, PubsubTellsWhoSubscribes) {
  Listen("SUBSCRIBE a b");
  Listen("PSUBSCRIBE p*");
  Listen("SSUBSCRIBE s");
  EXPECT_EQ(Tell("PUBSUB CHANNELS"), "*2 a b");
  EXPECT_EQ(Tell("PUBSUB CHANNELS a*"), "*1 a");
  EXPECT_EQ(Tell("PUBSUB NUMSUB a x"), "*4 a :1 x :0");
  EXPECT_EQ(Tell("PUBSUB NUMSUB"), "*0");
  EXPECT_EQ(Tell("PUBSUB NUMPAT"), ":1");
  EXPECT_EQ(Tell("PUBSUB SHARDCHANNELS"), "*1 s");
  EXPECT_EQ(Tell("PUBSUB SHARDNUMSUB s"), "*2 s :1");
  EXPECT_TRUE(Tell("PUBSUB CHANNELS a b").starts_with("-ERR unknown subcommand or wrong number"));
  const std::string info = Tell("INFO");
  for (const char* line :
       {"pubsub_channels:2", "pubsub_patterns:1", "pubsubshard_channels:1", "pubsub_clients:1"}) {
    EXPECT_NE(info.find(line), std::string::npos) << line;
  }
  listener_.reset();
  EXPECT_EQ(Tell("PUBSUB CHANNELS"), "*0");
  EXPECT_EQ(Tell("PUBSUB NUMPAT"), ":0");
}

TEST_F(PubsubTest, ASubscriberIsAClassOfClients) {
  Listen("SUBSCRIBE a b");
  Listen("PSUBSCRIBE p");
  const std::string line = Tell("CLIENT LIST TYPE pubsub");
  EXPECT_NE(line.find(" flags=P db=0 sub=2 psub=1 ssub=0 "), std::string::npos) << line;
  EXPECT_EQ(Tell("CLIENT LIST TYPE normal").find("sub=2"), std::string::npos);
  EXPECT_EQ(Tell("CLIENT KILL TYPE pubsub"), ":1");
  EXPECT_TRUE(listener_->Killed());
}

TEST_F(PubsubTest, OnTheClusterFaceShardChannelsAreOfOneSlot) {
  listener_ = Connect(7, Face::kCluster);
  EXPECT_TRUE(Listen("SSUBSCRIBE a b").starts_with("-CROSSSLOT"));
  EXPECT_EQ(Listen("SSUBSCRIBE {a}1 {a}2"), "*3 ssubscribe {a}1 :1 *3 ssubscribe {a}2 :2");
  EXPECT_TRUE(Listen("SUNSUBSCRIBE a b").starts_with("-CROSSSLOT"));
  EXPECT_EQ(Listen("SUBSCRIBE a b"), "*3 subscribe a :1 *3 subscribe b :2");
}

TEST_F(PubsubTest, WhoMayNotListenAnyMoreIsDisconnected) {
  Tell("ACL SETUSER alice on nopass +@all &a &b*");
  Listen("AUTH alice x");
  EXPECT_EQ(Listen("SUBSCRIBE c"), "-NOPERM No permissions to access a channel");
  EXPECT_EQ(Listen("PSUBSCRIBE b1*"), "-NOPERM No permissions to access a channel");
  EXPECT_EQ(Listen("PSUBSCRIBE b*"), "*3 psubscribe b* :1");
  EXPECT_EQ(Listen("SUBSCRIBE a"), "*3 subscribe a :2");
  EXPECT_NE(Tell("ACL LOG").find("reason channel"), std::string::npos);
  Tell("ACL SETUSER alice &c");
  EXPECT_FALSE(listener_->Killed());
  Tell("ACL SETUSER alice resetchannels &a");
  EXPECT_TRUE(listener_->Killed());
}

TEST_F(PubsubTest, WhoTakesNothingIsDisconnectedAtTheHardLimit) {
  Tell("CONFIG SET client-output-buffer-limit \"pubsub 100000 0 0\"");
  Listen("SUBSCRIBE c");
  const std::string message(40'000, 'm');
  for (int i = 0; i < 3; ++i) EXPECT_EQ(Tell("PUBLISH c " + message), ":1");
  EXPECT_FALSE(listener_->Killed());
  Tell("PUBLISH c " + message);
  EXPECT_TRUE(listener_->Killed());
}

TEST_F(PubsubTest, CommandInfoTellsShardChannelsAsKeysThatAreNone) {
  EXPECT_NE(Tell("COMMAND INFO ssubscribe").find(":1 :-1 :1"), std::string::npos);
  EXPECT_NE(Tell("COMMAND INFO ssubscribe").find("+not_key"), std::string::npos);
  EXPECT_EQ(Tell("COMMAND GETKEYS ssubscribe c"), "-ERR The command has no key arguments");
}

}  // namespace
}  // namespace kindred
