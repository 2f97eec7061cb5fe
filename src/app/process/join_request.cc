#include "process/join_request.h"

#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <memory>

#include "absl/status/status.h"
#include "base/check.h"
#include "fmt/format.h"
#include "system/log.h"

namespace kindred {
namespace {

constexpr int kConnectMs = 2000;

// 0, or an error of errno.
int TryToConnect(const addrinfo& address) {
  const int file = socket(address.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (file < 0) return errno;
  int error = connect(file, address.ai_addr, address.ai_addrlen) == 0 ? 0 : errno;
  if (error == EINPROGRESS) {
    pollfd wait{file, POLLOUT, 0};
    socklen_t size = sizeof(error);
    if (poll(&wait, 1, kConnectMs) <= 0) {
      error = ETIMEDOUT;
    } else if (getsockopt(file, SOL_SOCKET, SO_ERROR, &error, &size) != 0) {
      error = errno;
    }
  }
  close(file);
  return error;
}

// Whether somebody takes connections there; an error is one sentence.
absl::Status CheckReachable(const PeerAddress& member) {
  addrinfo hints{}, *found = nullptr;
  hints.ai_socktype = SOCK_STREAM;
  const std::string port = std::to_string(member.port);
  const int unknown = getaddrinfo(member.host.c_str(), port.c_str(), &hints, &found);
  const std::unique_ptr<addrinfo, decltype(&freeaddrinfo)> addresses(found, freeaddrinfo);
  std::string why = unknown == 0 ? "" : gai_strerror(unknown);
  for (const addrinfo* each = found; unknown == 0 && each != nullptr; each = each->ai_next) {
    const int error = TryToConnect(*each);
    if (error == 0) return absl::OkStatus();
    why = std::strerror(error);
  }
  return absl::UnavailableError(
      fmt::format("cannot connect to {}:{} ({}): name the peer-port of a running member",
                  member.host, member.port, why));
}

void SetOption(std::string_view name, const std::string& text, Config* config) {
  const absl::Status status = config->Set(name, text);
  CHECK(status.ok());
}

}  // namespace

Config ConfigToJoin(Config config, const JoinRequest::Target& join_target) {
  SetOption("join", join_target.member, &config);
  SetOption("join-nodes", "0", &config);
  SetOption("replace", join_target.gone, &config);
  return config;
}

std::optional<JoinRequest::Target> TakeJoinTarget(JoinRequest& joins, const Server& server) {
  auto join_target = joins.Take();
  if (!join_target.has_value()) return std::nullopt;
  const Config config = ConfigToJoin(server.config(), *join_target);
  const absl::Status reachable = CheckReachable(config.join()->front());
  if (!reachable.ok()) {
    joins.Fail(std::string(reachable.message()));
    Log(LogLevel::kWarning, "join failed, this node stays alone: {}", joins.trouble());
    return std::nullopt;
  }
  Log(LogLevel::kNotice, "restarting to join the cluster of {}", join_target->member);
  return join_target;
}

}  // namespace kindred
