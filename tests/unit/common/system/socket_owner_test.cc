#include "system/socket_owner.h"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/check.h"

namespace kindred {
namespace {

int NewTcpSocket() {
  const int made = socket(AF_INET, SOCK_STREAM, 0);
  CHECK(made >= 0);
  return made;
}

TEST(SocketOwner, IsKnownOnlyWhileAProcessHoldsTheOtherEnd) {
  sockaddr_in v4{};
  v4.sin_family = AF_INET;
  v4.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  auto* address = reinterpret_cast<sockaddr*>(&v4);
  socklen_t size = sizeof(v4);
  const int listener = NewTcpSocket(), dialed = NewTcpSocket();
  ASSERT_EQ(bind(listener, address, size), 0);
  ASSERT_EQ(listen(listener, 1), 0);
  ASSERT_EQ(getsockname(listener, address, &size), 0);
  ASSERT_EQ(connect(dialed, address, size), 0);
  EXPECT_EQ(OwnerOfOtherEnd(dialed), std::nullopt);

  const int accepted = accept(listener, nullptr, nullptr);
  EXPECT_EQ(OwnerOfOtherEnd(dialed), geteuid());
  EXPECT_EQ(OwnerOfOtherEnd(accepted), geteuid());

  close(dialed);
  EXPECT_EQ(OwnerOfOtherEnd(accepted), std::nullopt);
  close(accepted);
  close(listener);
}

}  // namespace
}  // namespace kindred
