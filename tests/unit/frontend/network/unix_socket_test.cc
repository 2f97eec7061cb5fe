#include "network/unix_socket.h"

#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <fstream>

#include "tests/unit/common/system/temporary_directory.h"

namespace kindred {
namespace {

class UnixSocketTest : public testing::Test {
 protected:
  absl::StatusOr<int> Listen(const std::string& permissions = "0") {
    return ListenOnUnixSocket(path_, permissions, 5);
  }
  std::string Refusal() { return std::string(Listen().status().message()); }

  const TemporaryDirectory directory_;
  const std::string path_ = directory_.path() + "/k.sock";
};

TEST_F(UnixSocketTest, HasThePermissionsThatWereAskedFor) {
  const auto listener = Listen("750");
  ASSERT_TRUE(listener.ok()) << listener.status();
  struct stat found {};
  ASSERT_EQ(stat(path_.c_str(), &found), 0);
  EXPECT_EQ(found.st_mode & 0777, 0750u);
  close(*listener);
}

TEST_F(UnixSocketTest, OneThatWasLeftBehindIsReplacedAndOneInUseIsNot) {
  const auto first = Listen();
  ASSERT_TRUE(first.ok()) << first.status();
  EXPECT_EQ(Refusal(), "the unixsocket " + path_ + " is taken by another process");
  close(*first);
  const auto second = Listen();
  ASSERT_TRUE(second.ok()) << second.status();
  close(*second);
}

TEST_F(UnixSocketTest, AFileIsLeftAlone) {
  std::ofstream(path_) << "mine";
  EXPECT_EQ(Refusal(), "the unixsocket " + path_ + " exists and is not a socket");
  EXPECT_EQ(access(path_.c_str(), F_OK), 0);
}

}  // namespace
}  // namespace kindred
