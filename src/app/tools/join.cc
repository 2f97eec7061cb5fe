#include "tools/join.h"

#include <chrono>
#include <cstdio>
#include <string_view>
#include <thread>
#include <utility>

#include "fmt/format.h"
#include "tools/interrupt.h"
#include "tools/members.h"
#include "tools/moves.h"
#include "tools/redis_client.h"

namespace kindred {
namespace {

constexpr int kJoinTimeoutMs = 5000;
constexpr int kPeerPortMs = 1000;  // a port for nodes may say nothing to a client
constexpr std::chrono::milliseconds kJoinAskEvery(100);
// Longer than the node itself tries it (process/cluster_search.cc).
constexpr std::chrono::seconds kJoinMax(120);

int Fail(std::string_view why) {
  fmt::print(stderr, "kindred: {}\n", why);
  return 1;
}

int Fail(const absl::Status& status) { return Fail(std::string(status.message())); }

std::string NameOf(const HostAndPort& address) {
  const bool is_v6 = address.host.find(':') != std::string::npos;
  return is_v6 ? fmt::format("[{}]:{}", address.host, address.port)
               : fmt::format("{}:{}", address.host, address.port);
}

absl::StatusOr<std::string> AskInfo(const HostAndPort& address, int timeout_ms,
                                    const ConnectionOptions& connection) {
  auto client = connection.Open(address, timeout_ms);
  return client.ok() ? client->AskText({"INFO", "server", "kindred"}) : client.status();
}

// Where other nodes reach the member. What does not speak to clients is taken for its peer-port.
absl::StatusOr<HostAndPort> PeerAddressOf(const HostAndPort& member, ConnectionOptions connection) {
  connection.tls.typed_host = member.host;
  const auto info = AskInfo(member, kPeerPortMs, connection);
  if (absl::IsFailedPrecondition(info.status()) || IsCertificateRefusal(info.status()))
    return info.status();
  if (!info.ok()) return member;
  auto face = ConnectToClusterFace(member, kJoinTimeoutMs, connection);
  if (!face.ok()) return face.status();
  const auto members = AskForMembers(*face);
  if (!members.ok()) return members.status();
  for (const Member& each : *members) {
    if (each.is_asked) return HostAndPort{each.cluster_face.host, each.peer_port};
  }
  return absl::UnavailableError(NameOf(member) + " does not report its peer address");
}

// `run_id`: of the node as long as it is alone. It begins anew, and takes no clients for a moment.
absl::Status AwaitMembership(const HostAndPort& address, const std::string& run_id,
                             const ConnectionOptions& connection) {
  const auto until = std::chrono::steady_clock::now() + kJoinMax;
  std::string told;
  while (!IsInterrupted() && std::chrono::steady_clock::now() < until) {
    std::this_thread::sleep_for(kJoinAskEvery);
    const auto info = AskInfo(address, kJoinTimeoutMs, connection);
    if (!info.ok()) {
      const std::string why(info.status().message());
      if (const size_t at = why.find("not accepted yet");
          at != std::string::npos && std::exchange(told, why) != why)
        fmt::print(stderr, "kindred: waiting; {}\n", why.substr(at));
      // It has the cluster's users now.
      if (why.find("NOAUTH") != std::string::npos || why.find("WRONGPASS") != std::string::npos) {
        return absl::OkStatus();
      }
      continue;
    }
    const std::string trouble = FieldOf(*info, "join_trouble");
    if (!trouble.empty()) return absl::UnavailableError(trouble);
    if (FieldOf(*info, "run_id") != run_id && NumberOf(*info, "nodes") > 1) {
      return absl::OkStatus();
    }
  }
  if (IsInterrupted()) return absl::CancelledError("the join continues in the background");
  return absl::DeadlineExceededError(
      fmt::format("{} is still looking for the cluster; see its log", NameOf(address)));
}

}  // namespace

int RunJoin(const JoinOptions& options, const ConnectionOptions& connection) {
  HeedInterrupts();
  const auto where = ParseHostAndPort(options.address), at = ParseHostAndPort(options.member);
  if (!where.ok() || !at.ok()) return Fail(where.ok() ? at.status() : where.status());
  const std::string name = NameOf(*where);
  ConnectionOptions newcomer = connection;
  auto info = AskInfo(*where, kJoinTimeoutMs, newcomer);
  if (absl::IsFailedPrecondition(info.status()) && !newcomer.user.empty()) {
    // A new node gets the cluster's users only by joining.
    newcomer.user.clear();
    if (auto again = AskInfo(*where, kJoinTimeoutMs, newcomer); again.ok()) info = std::move(again);
  }
  if (!info.ok()) return Fail(info.status());
  const auto member = PeerAddressOf(*at, connection);
  if (!member.ok()) return Fail(member.status());
  auto client = newcomer.Open(*where, kJoinTimeoutMs);
  if (!client.ok()) return Fail(client.status());
  const auto asked = options.gone.empty()
                         ? client->AskText({"KINDRED", "JOIN", NameOf(*member)})
                         : client->AskText({"KINDRED", "REPLACE", options.gone, NameOf(*member)});
  if (!asked.ok()) return Fail(asked.status());
  if (NumberOf(*info, "nodes") > 1) {
    fmt::print("{} is a member of that cluster already\n", name);
    return 0;
  }
  const absl::Status joined = AwaitMembership(*where, FieldOf(*info, "run_id"), newcomer);
  if (!joined.ok()) {
    const int code = Fail(joined);
    return IsInterrupted() ? kInterrupted : code;
  }
  fmt::print("{} has joined, and is receiving its share of the data\n", name);
  std::fflush(stdout);
  return AwaitMoves(*where, connection);
}

}  // namespace kindred
