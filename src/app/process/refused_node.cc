#include "process/refused_node.h"

#include "directory/successor.h"
#include "fmt/format.h"
#include "system/log.h"

namespace kindred {

absl::Status RefusedNode::Look(Shared& shared) {
  using Why = RollbackGuard::Refusal::Why;
  const std::optional<RollbackGuard::Refusal> refusal = shared.guard().refusal();
  if (!refusal.has_value()) {
    if (!std::exchange(told_, {}).empty()) Log(LogLevel::kWarning, "this node is accepted again");
    return absl::OkStatus();
  }
  const std::string& id = shared.cluster().self_id();
  if (refusal->why == Why::kGivenUp) {
    return absl::FailedPreconditionError(
        fmt::format("the node at {} has given up this node in a forced recovery, so the data in {} "
                    "is obsolete: to join again it needs an empty directory; keep the old one, "
                    "which may hold writes that the survivors lack",
                    refusal->by, dir_));
  }
  if (refusal->why == Why::kCopy) {
    return absl::FailedPreconditionError(fmt::format(
        "node {} has gone on{}, so this process runs on a copy of its directory: to add a node, "
        "start with an empty one and --join; if that node is lost, also give --replace {}",
        id, refusal->known_address.empty() ? " elsewhere" : " at " + refusal->known_address,
        id.substr(0, 8)));
  }
  const std::string cause =
      refusal->why == Why::kVacated
          ? fmt::format("the cluster has given up this node, so the data in {} is obsolete", dir_)
          : fmt::format(
                "the data in {} has gone back in time, as after restoring a snapshot: the node at "
                "{} knows "
                "of later writes here",
                dir_, refusal->by);
  const absl::Status may =
      refusal->may_refill
          ? CheckRoomForSuccessor(dir_)
          : absl::UnavailableError(
                "it is refilled when its keys, and the members, have a majority without it; "
                "otherwise run `kindred recover` at that node");
  if (may.ok()) {
    successor_ = {.member = refusal->by, .gone = id};
    return absl::AbortedError(cause);
  }
  if (std::exchange(told_, std::string(may.message())) != may.message())
    Log(LogLevel::kWarning, "{}; this node does not count, and keeps its files: {}", cause, told_);
  return absl::OkStatus();
}

}  // namespace kindred
