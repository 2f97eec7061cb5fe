#include "import/retrying_client.h"

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

namespace kindred {
namespace {

// The server's replies are in the socket before the commands are sent.
class RetryingClientTest : public testing::Test {
 protected:
  void SetUp() override { ASSERT_EQ(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0); }
  void TearDown() override { close(ends[1]); }

  absl::Status SendTwo(std::string_view replies, RetryingClient::Harmless harmless = {}) {
    EXPECT_EQ(write(ends[1], replies.data(), replies.size()), std::ssize(replies));
    RetryingClient::Transaction transaction;
    transaction.Add({"incr", "b\n"});
    EXPECT_TRUE(target.Send({"DEL", "a"}).ok());
    EXPECT_TRUE(target.Send(transaction, harmless).ok());
    return target.Flush();
  }

  int ends[2] = {};
  RetryingClient target{[this] { return RedisClient::Adopt(ends[0], "node", 10'000); },
                        [] { return true; }};
};

TEST_F(RetryingClientTest, AnErrorInATransactionNamesItsKeyUnlessItIsHarmless) {
  constexpr std::string_view kReplies = ":1\r\n+OK\r\n+QUEUED\r\n*1\r\n-ERR no\r\n";
  EXPECT_EQ(SendTwo(kReplies).message(), "node answers INCR \"b\\n\" with: ERR no");
  EXPECT_TRUE(SendTwo(kReplies, "ERR no").ok());
}

TEST_F(RetryingClientTest, ATransientErrorIsRetriedUntilCancelledOrElseAborts) {
  constexpr std::string_view kReplies = ":1\r\n+OK\r\n+QUEUED\r\n-NOQUORUM 1 of 2\r\n";
  EXPECT_TRUE(absl::IsCancelled(SendTwo(kReplies)));
  EXPECT_TRUE(target.SetRetries(false).ok());
  EXPECT_TRUE(absl::IsAborted(SendTwo(kReplies)));
}

}  // namespace
}  // namespace kindred
