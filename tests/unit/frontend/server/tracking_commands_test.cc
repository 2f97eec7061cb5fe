// CLIENT TRACKING, and keyspace notifications, as clients of one node see them.

#include "clients/session_errors.h"
#include "tests/fixtures/session_world.h"

namespace kindred {
namespace {

class TrackingTest : public testing::Test, protected World {
 protected:
  TrackingTest() {
    reader_ = NewSession(Face::kPlain, {"127.0.0.1:6", "127.0.0.1:7001"});
    Say(*reader_, "HELLO 3\r\n");
  }
  std::string Read(std::string_view line) { return Say(*reader_, std::string(line) + "\r\n"); }
  std::string Heard() {
    ServeDisk();
    return OutputOf(*reader_);
  }
  static std::string Invalid(std::string_view key) {
    return ">2\r\n$10\r\ninvalidate\r\n*1\r\n$" + std::to_string(key.size()) + "\r\n" +
           std::string(key) + "\r\n";
  }

  std::unique_ptr<Session> reader_;
};

TEST_F(TrackingTest, WhoHasReadAKeyHearsOnceThatItHasChanged) {
  EXPECT_EQ(Read("CLIENT TRACKING ON"), "+OK\r\n");
  Read("GET k");
  Say("SET k 1\r\nSET k 2\r\nSET other 1\r\n");
  EXPECT_EQ(Heard(), Invalid("k"));
  Read("MGET k other");
  Say("DEL other\r\n");
  EXPECT_EQ(Heard(), Invalid("other"));
  EXPECT_EQ(Read("CLIENT TRACKING OFF"), "+OK\r\n");
  Say("SET k 3\r\n");
  EXPECT_EQ(Heard(), "");
}

TEST_F(TrackingTest, AFlushInvalidatesAll) {
  Read("CLIENT TRACKING ON");
  Say("FLUSHALL\r\n");
  EXPECT_EQ(Heard(), ">2\r\n$10\r\ninvalidate\r\n_\r\n");
}

TEST_F(TrackingTest, PrefixesNeedNoReading) {
  EXPECT_EQ(Read("CLIENT TRACKING ON BCAST PREFIX user: PREFIX item:"), "+OK\r\n");
  Say("SET user:1 a\r\nSET x a\r\n");
  EXPECT_EQ(Heard(), Invalid("user:1"));
  EXPECT_EQ(Read("CLIENT TRACKING ON BCAST PREFIX user:1"),
            "-" + TrackingOverlap("user:1", "user:", "an existing") + "\r\n");
}

TEST_F(TrackingTest, ItsOwnChangesAreToldBehindTheReplyUnlessItDoesNotWantThem) {
  Read("CLIENT TRACKING ON");
  Read("GET k");
  EXPECT_EQ(Read("SET k 1"), "+OK\r\n");
  EXPECT_EQ(Heard(), Invalid("k"));
  Read("CLIENT TRACKING ON NOLOOP");
  Read("GET k");
  EXPECT_EQ(Read("SET k 2"), "+OK\r\n");
  EXPECT_EQ(Heard(), "");
  Read("GET k");
  Say("SET k 3\r\n");
  EXPECT_EQ(Heard(), Invalid("k"));
}

TEST_F(TrackingTest, CachingIsForTheNextCommandOrTransaction) {
  Read("CLIENT TRACKING ON OPTIN");
  Read("GET a");
  EXPECT_EQ(Read("CLIENT CACHING YES"), "+OK\r\n");
  Read("GET b");
  Read("GET c");
  Say("MSET a 1 b 1 c 1\r\n");
  EXPECT_EQ(Heard(), Invalid("b"));
  Read("CLIENT CACHING YES");
  Read("MULTI");
  Read("GET a");
  Read("GET c");
  Read("EXEC");
  Read("GET b");
  Say("SET a 2\r\nSET b 2\r\nSET c 2\r\n");
  EXPECT_EQ(Heard(), Invalid("a") + Invalid("c"));
  EXPECT_EQ(Read("CLIENT CACHING NO"), "-" + std::string(kCachingNo) + "\r\n");
}

TEST_F(TrackingTest, ARedirectGoesToWhoeverListensAndItsEndIsTold) {
  auto listener = NewSession(Face::kPlain, {"127.0.0.1:7", "127.0.0.1:7001"});
  const std::string id = std::to_string(listener->client().id);
  Say(*listener, "SUBSCRIBE __redis__:invalidate\r\n");
  EXPECT_EQ(Read("CLIENT TRACKING ON REDIRECT " + id), "+OK\r\n");
  EXPECT_EQ(Read("CLIENT GETREDIR"), ":" + id + "\r\n");
  Read("GET k");
  Say("SET k 1\r\n");
  EXPECT_EQ(OutputOf(*listener),
            "*3\r\n$7\r\nmessage\r\n$20\r\n__redis__:invalidate\r\n*1\r\n$1\r\nk\r\n");
  Read("GET k");
  listener.reset();
  Say("SET k 2\r\n");
  EXPECT_EQ(Heard(), ">2\r\n$21\r\ntracking-redir-broken\r\n:" + id + "\r\n");
  EXPECT_EQ(Read("CLIENT TRACKING ON REDIRECT " + id),
            "-" + std::string(kTrackingNoRedirect) + "\r\n");
}

TEST_F(TrackingTest, BeyondTheTablesSizeCopiesAreGivenUp) {
  Say("CONFIG SET tracking-table-max-keys 2\r\n");
  Read("CLIENT TRACKING ON");
  Read("GET a");
  Read("GET b");
  EXPECT_NE(Read("GET c").find("invalidate"), std::string::npos);
}

TEST_F(TrackingTest, NotificationsAreMessagesOnceTheyAreWanted) {
  Read("PSUBSCRIBE __key*__:*");
  Say("SET k 1\r\n");
  EXPECT_EQ(Heard(), "");
  EXPECT_EQ(Say("CONFIG SET notify-keyspace-events gKE\r\n"), "+OK\r\n");
  EXPECT_EQ(Say("CONFIG GET notify-keyspace-events\r\n"),
            "*2\r\n$22\r\nnotify-keyspace-events\r\n$3\r\ngKE\r\n");
  Say("SET k 2\r\n");
  EXPECT_EQ(Heard(), "");
  Say("DEL k\r\n");
  EXPECT_EQ(
      Heard(),
      ">4\r\n$8\r\npmessage\r\n$10\r\n__key*__:*\r\n$16\r\n__keyspace@0__:k\r\n$3\r\ndel\r\n"
      ">4\r\n$8\r\npmessage\r\n$10\r\n__key*__:*\r\n$18\r\n__keyevent@0__:del\r\n$1\r\nk\r\n");
  EXPECT_NE(Say("CONFIG SET notify-keyspace-events q\r\n").find("Invalid event class"),
            std::string::npos);
}

}  // namespace
}  // namespace kindred
