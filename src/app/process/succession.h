// How a member gets over damaged files: in the same process an empty *successor* takes its place,
// like that of a node whose disk is lost, and is filled by the others (maintenance/bootstrapper.h).
//
// What is whole is not kept. Nobody can tell what the damaged bytes were: a write that this node
// has acknowledged, a grant, or the deletion of what an older file still has. So none of its copies
// may count, or be copied. They are set aside, and only when the cluster has taken the successor
// (directory/successor.h): if it does not, all is as before.
//
// The main thread.
#ifndef KINDRED_PROCESS_SUCCESSION_H_
#define KINDRED_PROCESS_SUCCESSION_H_

#include <string>

#include "absl/status/statusor.h"
#include "node/shared.h"
#include "process/join_request.h"

namespace kindred {

// Whether a node that runs can be done without now; else why not. Of two that are damaged neither
// can, as neither takes writes.
absl::Status CheckMayBeSucceeded(Shared& shared, const std::string& dir);

// Whether other nodes have copies of what is in `dir`. REQUIRES: its store is closed.
bool HasReplicas(const std::string& dir);
// Where the successor of the node in `dir` is to join, and which member it replaces. REQUIRES: its
// store is closed.
absl::StatusOr<JoinRequest::Target> JoinTargetOfSuccessor(const std::string& dir);

void LogNoSuccessor(const absl::Status& why);

}  // namespace kindred

#endif  // KINDRED_PROCESS_SUCCESSION_H_
