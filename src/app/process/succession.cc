#include "process/succession.h"

#include <set>

#include "directory/data_directory.h"
#include "directory/successor.h"
#include "fmt/format.h"
#include "request/awaited_members.h"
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
  const auto is_well = [&](Peer peer) { return view->alive(peer) && !view->refuses_writes(peer); };
  if (const std::set<Peer> awaited = AwaitedToReplace(*view, kSelf, is_well); !awaited.empty())
    return absl::UnavailableError("another node is down or unhealthy: " +
                                  ShortIdsOf(*view, awaited));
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
