#include "process/internal_client.h"

#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <cstring>

#include "fmt/format.h"

namespace kindred {

absl::StatusOr<RedisClient> ConnectInternally(Loop& loop) {
  std::array<int, 2> ends{};
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) {
    return absl::UnavailableError(
        fmt::format("this node cannot connect to itself: {}", std::strerror(errno)));
  }
  loop.inbox().Post(ClientEvent{.socket = ends[0], .is_internal = true});
  return RedisClient::Adopt(ends[1], "this node", RedisClient::kNoTimeout);
}

}  // namespace kindred
