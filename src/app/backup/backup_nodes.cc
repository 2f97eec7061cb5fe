#include "backup/backup_nodes.h"

#include <algorithm>

#include "tools/members.h"

namespace kindred {
namespace {

constexpr int kBackupConnectMs = 5000;
constexpr int kBackupReportMs = 2000;

}  // namespace

absl::StatusOr<RedisClient> BackupNodes::Connect(const HostAndPort& address, int reply_ms) const {
  auto client = connection_.Open(address, kBackupConnectMs);
  if (client.ok()) client->set_timeout_ms(reply_ms);
  return client;
}

// The other members are only a fallback, so it is no error if they cannot be listed.
absl::Status BackupNodes::Find(const std::string& address) {
  const auto named = ParseHostAndPort(address);
  auto client = named.ok() ? Connect(*named) : named.status();
  const auto info =
      client.ok() ? client->AskText({"INFO", "kindred", "cluster", "nodes"}) : client.status();
  if (!info.ok()) return info.status();
  if (FieldOf(*info, "cluster_port").empty())
    return absl::InvalidArgumentError(client->name() + " is not a Kindred server");
  if (absl::Status status = CheckRelease(*info, client->name()); !status.ok()) return status;
  is_cluster_port_ = NumberOf(*info, "cluster_enabled") != 0;
  identity_ = ClusterIdentity::FromInfo(*info);
  nodes_ = {*named};
  const auto port =
      static_cast<int>(NumberOf(*info, connection_.tls.tls ? "tls_cluster_port" : "cluster_port"));
  if (port == 0) return absl::OkStatus();
  auto face = Connect({named->host, port});
  auto members = face.ok() ? AskForMembers(*face) : face.status();
  if (!members.ok() || members->size() == 1) return absl::OkStatus();
  // The one that has answered is listed too, because the address may be that of a load balancer.
  std::stable_partition(members->begin(), members->end(),
                        [](const Member& each) { return !each.is_asked; });
  for (const Member& member : *members) {
    if (member.cluster_face.port != 0) nodes_.push_back(member.cluster_face);
  }
  return absl::OkStatus();
}

absl::StatusOr<RedisClient> BackupNodes::ConnectToAny() {
  absl::StatusOr<RedisClient> client;
  for (size_t i = 0; i < nodes_.size() && !client.ok(); ++i)
    client = Connect(nodes_[next_node_++ % nodes_.size()]);
  return client;
}

std::vector<RedisClient::Reply> BackupNodes::AskAll(const std::vector<std::string>& words) const {
  std::vector<RedisClient::Reply> replies;
  for (const HostAndPort& node : nodes_) {
    auto client = connection_.Open(node, kBackupReportMs);
    auto reply = client.ok() ? client->Ask(words) : client.status();
    if (reply.ok() && (*reply)->type != REDIS_REPLY_ERROR) replies.push_back(*std::move(reply));
  }
  return replies;
}

ClusterIdentity BackupNodes::AskForIdentity() const {
  ClusterIdentity cluster = identity_;
  for (const RedisClient::Reply& reply : AskAll({"KINDRED", "SNAPSHOT", "HISTORY"})) {
    if (reply->elements < 2) continue;
    cluster.last_backup_s = std::max<uint64_t>(cluster.last_backup_s, reply->element[0]->integer);
    if (const redisReply& name = *reply->element[1]; name.len > 0)
      cluster.restored.emplace(name.str, name.len);
  }
  return cluster;
}

bool BackupNodes::Report(const std::string& action, const std::string& value) const {
  return !AskAll({"KINDRED", "SNAPSHOT", action, value}).empty();
}

}  // namespace kindred
