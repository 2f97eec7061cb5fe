#include "tools/members.h"

#include <sstream>
#include <utility>

#include "base/number.h"
#include "fmt/format.h"

namespace kindred {
namespace {

absl::Status NoFace(const HostAndPort& address, std::string_view why) {
  return absl::UnavailableError(fmt::format("{}:{} {}", address.host, address.port, why));
}

}  // namespace

std::vector<Member> ParseMembers(std::string_view text) {
  std::vector<Member> members;
  const auto number = [](const std::string& digits) {
    return static_cast<int>(ParseInt64(digits).value_or(0));
  };
  std::istringstream lines{std::string(text)};
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    Member member;
    std::string address, flags;
    if (!(words >> member.id >> address >> flags)) continue;
    const size_t at = address.find('@'), colon = address.rfind(':', at);
    if (at == std::string::npos || colon == std::string::npos) continue;
    member.cluster_face = {address.substr(0, colon),
                           number(address.substr(colon + 1, at - colon - 1))};
    member.peer_port = number(address.substr(at + 1, address.find(',') - at - 1));
    member.is_asked = flags.find("myself") != std::string::npos;
    member.alive = flags.find("fail") == std::string::npos;
    members.push_back(std::move(member));
  }
  return members;
}

absl::Status CheckRelease(std::string_view info, const std::string& name) {
  if (!FieldOf(info, "finalized_format").empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      name + " runs a release before 0.4.0: use the `kindred` of that release");
}

absl::StatusOr<RedisClient> ConnectToClusterFace(const HostAndPort& address, int timeout_ms,
                                                 const ConnectionOptions& connection) {
  auto client = connection.Open(address, timeout_ms);
  if (!client.ok()) return client.status();
  const auto info = client->AskText({"INFO", "kindred"});
  if (!info.ok()) return info.status();
  const std::string_view field = connection.tls.tls ? "tls_cluster_port" : "cluster_port";
  if (FieldOf(*info, field).empty()) return NoFace(address, "is not a Kindred server");
  if (absl::Status status = CheckRelease(*info, client->name()); !status.ok()) return status;
  const auto port = static_cast<int>(NumberOf(*info, field));
  if (port == 0) {
    return NoFace(address, connection.tls.tls
                               ? "has no cluster port with TLS: it needs a tls-cluster-port"
                               : "accepts only TLS on its cluster port: use --tls");
  }
  return connection.Open({address.host, port}, timeout_ms);
}

absl::StatusOr<std::vector<Member>> AskForMembers(RedisClient& face) {
  const auto nodes = face.AskText({"CLUSTER", "NODES"});
  if (!nodes.ok()) return nodes.status();
  return ParseMembers(*nodes);
}

}  // namespace kindred
