#ifndef KINDRED_PROCESS_RUN_SERVER_H_
#define KINDRED_PROCESS_RUN_SERVER_H_

// `kindred server`: readies the process, and runs a node in it (process/server_process.h).
//
// A node that runs alone may be told to join a cluster. Then it ends as it would by a signal, and
// begins anew in the same process as one that was started to join (process/join_request.h).

#include <string>

#include "absl/status/status.h"
#include "config/config.h"

namespace kindred {

// Returns when the process is to end; an error is one sentence for the user.
// REQUIRES: config.Check() is OK, and no other thread runs yet.
absl::Status RunServer(Config config, const std::string& config_file, const std::string& version,
                       const std::string& commit);

}  // namespace kindred

#endif  // KINDRED_PROCESS_RUN_SERVER_H_
