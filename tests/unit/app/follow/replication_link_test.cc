#include "follow/replication_link.h"

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/check.h"

namespace kindred {
namespace {

class ReplicationLinkTest : public testing::Test {
 protected:
  ~ReplicationLinkTest() override { close(ends_[0]); }

  // The master accepts the options, sends `answer`, and then ends its output.
  absl::StatusOr<bool> SyncWith(const std::string& answer) {
    const std::string bytes = "+OK\r\n+OK\r\n" + answer;
    CHECK(socketpair(AF_UNIX, SOCK_STREAM, 0, ends_) == 0);
    CHECK(write(ends_[0], bytes.data(), bytes.size()) == std::ssize(bytes));
    shutdown(ends_[0], SHUT_WR);
    link_.emplace(RedisClient::Adopt(ends_[1], "master", 10000), [] { return false; });
    return link_->Sync(&position_);
  }

  int ends_[2] = {-1, -1};
  StreamPosition position_{"old", 7, 3};
  std::optional<ReplicationLink> link_;
};

TEST_F(ReplicationLinkTest, ContinuesUnderTheIdOfANewMaster) {
  EXPECT_FALSE(SyncWith("+CONTINUE new\r\nrest").value());
  EXPECT_EQ(std::tie(position_.id, position_.offset, position_.db), std::tuple("new", 7, 3));
  EXPECT_EQ(link_->Peek().value(), "rest");
}

TEST_F(ReplicationLinkTest, SkipsKeepAlivesAndTheMarkOfADisklessSnapshot) {
  EXPECT_TRUE(SyncWith("\n\n+FULLRESYNC new 9\r\n\n$EOF:mark\r\nmarkrest").value());
  EXPECT_EQ(position_.offset, 9);
  EXPECT_EQ(link_->BeginSnapshot().value(), 0u);
  EXPECT_TRUE(link_->EndSnapshot(0).ok());
  EXPECT_EQ(link_->Peek().value(), "rest");
}

TEST_F(ReplicationLinkTest, RefusesASnapshotOfAnotherSize) {
  EXPECT_TRUE(SyncWith("+FULLRESYNC new 9\r\n$5\r\n").value());
  EXPECT_EQ(link_->BeginSnapshot().value(), 5u);
  EXPECT_TRUE(absl::IsDataLoss(link_->EndSnapshot(4)));
}

TEST_F(ReplicationLinkTest, DoesNotTakeALoadingMasterForOneThatDeniesPsync) {
  EXPECT_TRUE(absl::IsUnavailable(SyncWith("-LOADING the dataset\r\n").status()));
}

TEST_F(ReplicationLinkTest, WithdrawsItsVersionAfterPsyncSoThatValkeyDoesNotWaitForIt) {
  ASSERT_EQ(socketpair(AF_UNIX, SOCK_STREAM, 0, ends_), 0);
  RedisClient master = RedisClient::Adopt(std::exchange(ends_[0], -1), "replica", 10000);
  ASSERT_TRUE(master.Send("+OK\r\n+OK\r\n+OK\r\n+OK\r\n+CONTINUE\r\n").ok());
  link_.emplace(RedisClient::Adopt(ends_[1], "master", 10000), [] { return false; });
  EXPECT_TRUE(link_->ExemptFromSlotChanges().value());
  EXPECT_FALSE(link_->Sync(&position_).value());
  for (const char* third_word : {"7.2.0", "ON", "eof", "9.0.0", "8", "SKIP", "7.2.0", "7"})
    EXPECT_EQ(StringIn(ElementAt(*master.Receive().value(), 2)), third_word);
  link_.reset();
}

TEST_F(ReplicationLinkTest, RefusesAnEndlessLine) {
  EXPECT_TRUE(absl::IsDataLoss(SyncWith(std::string(5000, '+')).status()));
}

}  // namespace
}  // namespace kindred
