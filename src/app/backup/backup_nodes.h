// The nodes of the cluster that is backed up, exported or restored into: connections to them, and
// what they remember of backups (session/last_backup.h).
//
// Errors are sentences for the user. Blocks on the network; one thread.
#ifndef KINDRED_BACKUP_BACKUP_NODES_H_
#define KINDRED_BACKUP_BACKUP_NODES_H_

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "backup/backup_series.h"
#include "tools/redis_client.h"

namespace kindred {

class BackupNodes {
 public:
  static constexpr int kReplyMs = 60'000;

  explicit BackupNodes(ConnectionOptions connection) : connection_(std::move(connection)) {}

  // All other calls come after it.
  absl::Status Find(const std::string& address);
  bool is_cluster_port() const { return is_cluster_port_; }

  absl::StatusOr<RedisClient> ConnectToNamed(int reply_ms = kReplyMs) const {
    return Connect(nodes_.front(), reply_ms);
  }
  // Each call begins with the node behind the last one.
  absl::StatusOr<RedisClient> ConnectToAny();

  ClusterIdentity AskForIdentity() const;
  // Sends KINDRED SNAPSHOT with these words to all. False: none has taken it.
  bool Report(const std::string& action, const std::string& value) const;

 private:
  absl::StatusOr<RedisClient> Connect(const HostAndPort& address, int reply_ms = kReplyMs) const;
  // Without those that are down, and without errors.
  std::vector<RedisClient::Reply> AskAll(const std::vector<std::string>& words) const;

  const ConnectionOptions connection_;
  std::vector<HostAndPort> nodes_;  // the one that was named first
  size_t next_node_ = 0;
  bool is_cluster_port_ = false;
  ClusterIdentity identity_;
};

}  // namespace kindred

#endif  // KINDRED_BACKUP_BACKUP_NODES_H_
