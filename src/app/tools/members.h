#ifndef KINDRED_TOOLS_MEMBERS_H_
#define KINDRED_TOOLS_MEMBERS_H_

// The nodes of a cluster, as one of them knows them. One thread.

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "tools/redis_client.h"

namespace kindred {

struct Member {
  std::string id;
  HostAndPort cluster_face;  // port 0: it has none of the kind that was asked
  int peer_port = 0;
  bool alive = false;
  bool is_asked = false;  // the node that tells of them
};

// Lines of CLUSTER NODES: "id host:port@peerport flags - ping pong epoch state slots..."
std::vector<Member> ParseMembers(std::string_view text);

// A conversation with the cluster face of the node with this client port. An error is one sentence.
absl::StatusOr<RedisClient> ConnectToClusterFace(const HostAndPort& address, int timeout_ms,
                                                 const ConnectionOptions& connection);

// Of the cluster of the node with this cluster face, and itself.
absl::StatusOr<std::vector<Member>> AskForMembers(RedisClient& face);

// Fails if the node with this INFO is older than the subcommands support.
absl::Status CheckRelease(std::string_view info, const std::string& name);

}  // namespace kindred

#endif  // KINDRED_TOOLS_MEMBERS_H_
