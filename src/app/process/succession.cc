#include "process/succession.h"

#include <algorithm>

#include "disk/data_directory.h"
#include "disk/successor.h"
#include "fmt/format.h"
#include "state/boot.h"
#include "system/log.h"

namespace kindred {
namespace {

bool HasCopies(const Topology& topology) {
  return topology.nodes().size() > 1 && topology.replicas_wanted() > 1;
}

absl::Status CheckCopiesAndRoom(const Topology& topology, const std::string& dir) {
  if (!HasCopies(topology)) {
    return absl::FailedPreconditionError("no other node has copies of it");
  }
  // The others may not have got it yet.
  if (topology.is_moving()) return absl::UnavailableError("data is moving between the nodes");
  return CheckRoomForSuccessor(dir);
}

}  // namespace

absl::Status CheckMayBeSucceeded(Shared& shared, const std::string& dir) {
  const auto view = shared.cluster().view();
  const bool others_are_well = std::ranges::all_of(view->members(), [&](Peer peer) {
    return peer == kSelf ||
           (view->alive(peer) && !view->IsFilling(peer) && !view->refuses_writes(peer));
  });
  if (!others_are_well) return absl::UnavailableError("another node is down or unhealthy");
  return CheckCopiesAndRoom(view->topology(), dir);
}

bool HasReplicas(const std::string& dir) {
  const auto meta = PeekAtMeta(dir);
  return meta.ok() && HasCopies(StoredIdentity(*meta).topology);
}

absl::StatusOr<JoinRequest::Target> JoinTargetOfSuccessor(const std::string& dir) {
  const auto meta = PeekAtMeta(dir);
  if (!meta.ok()) return meta.status();
  const Identity identity = StoredIdentity(*meta);
  if (absl::Status status = CheckCopiesAndRoom(identity.topology, dir); !status.ok()) return status;
  if (!identity.lived_before)
    return absl::DataLossError("the node's identity cannot be read from it");
  JoinRequest::Target join_target{.member = {}, .gone = identity.self.id};
  for (const NodeInfo& node : identity.topology.nodes()) {
    if (node.id == identity.self.id) continue;
    const bool is_ipv6 = node.host.find(':') != std::string::npos;
    join_target.member += fmt::format("{}{}:{}", join_target.member.empty() ? "" : ",",
                                      is_ipv6 ? "[" + node.host + "]" : node.host, node.peer_port);
  }
  return join_target;
}

void LogNoSuccessor(const absl::Status& why) {
  Log(LogLevel::kWarning, "the damaged data cannot be restored from other nodes: {}",
      std::string(why.message()));
}

}  // namespace kindred
