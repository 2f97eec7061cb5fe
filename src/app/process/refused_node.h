// What a process does when the other members refuse its node (rollback/rollback_guard.h).
//
// A copy of another process's directory, and a node that a forced recovery gave up, end. A node
// whose own disk has gone back, or that has left a vacancy, is succeeded like a damaged one
// (process/succession.h), as soon as a member says that the others can do without it. Until then it
// serves only what needs no other node.
//
// The main thread.
#ifndef KINDRED_PROCESS_REFUSED_NODE_H_
#define KINDRED_PROCESS_REFUSED_NODE_H_

#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "node/shared.h"
#include "process/join_request.h"

namespace kindred {

class RefusedNode {
 public:
  explicit RefusedNode(std::string dir) : dir_(std::move(dir)) {}

  // An error is one sentence for the user, and ends this life of the node.
  absl::Status Look(Shared& shared);
  // Then, if the process is to go on: what the successor asks for.
  const std::optional<JoinRequest::Target>& successor() const { return successor_; }

 private:
  const std::string dir_;
  std::string told_;  // to the log: why it waits
  std::optional<JoinRequest::Target> successor_;
};

}  // namespace kindred

#endif  // KINDRED_PROCESS_REFUSED_NODE_H_
