// The lives of a process's node, one after the other. Most often there is one. A node begins anew
// to join others (process/join_request.h), and to get over damaged or outdated files
// (process/succession.h).
//
// The main thread.
#ifndef KINDRED_PROCESS_LIVES_H_
#define KINDRED_PROCESS_LIVES_H_

#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "process/server_process.h"

namespace kindred {

class Lives {
 public:
  // See ServerProcess.
  Lives(Config config, ProcessIdentity identity, int store_files, Background& background)
      : config_(std::move(config)),
        identity_(std::move(identity)),
        store_files_(store_files),
        background_(background) {}

  // Returns when the last one has ended; an error is one sentence for the user.
  absl::Status Run();

 private:
  using Role = ServerProcess::Role;

  // Each is one life, and sets the role of the next. Not nothing: there is no next one.
  std::optional<absl::Status> RunNode();
  std::optional<absl::Status> RunSuccessor();

  Config config_;
  ProcessIdentity identity_;
  const int store_files_;
  Background& background_;
  JoinRequest joins_;
  Role role_ = Role::kNode;
  JoinRequest::Target join_target_;            // kJoiner
  std::optional<JoinRequest::Target> refill_;  // kSuccessor, if the old files are outdated
};

}  // namespace kindred

#endif  // KINDRED_PROCESS_LIVES_H_
