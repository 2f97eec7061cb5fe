#ifndef KINDRED_PROCESS_BOOT_NODE_H_
#define KINDRED_PROCESS_BOOT_NODE_H_

// Loads or generates the identity of the node that starts on this store (state/boot.h), and makes
// it durable before any peer learns it.
//
// The main thread, before the loops run.

#include "absl/status/statusor.h"
#include "base/random.h"
#include "config/config.h"
#include "disk/rocks_store.h"
#include "state/boot.h"

namespace kindred {

// Starts the store, with these listeners. Returns when the start's batch is durable, or the disk
// fails and can only be read. An error is one sentence for the user.
absl::StatusOr<Booted> BootNode(const Config& config, RocksStore& store, CommitListeners listeners,
                                bool is_told_to_join, Random& random);

// Whether a node that is alone looks for others. The only survivor of a forced recovery is a
// cluster, whatever its option `join` says, unless a client has told it to join another.
bool SeeksCluster(const Config& config, const Identity& identity, bool is_told_to_join);

}  // namespace kindred

#endif  // KINDRED_PROCESS_BOOT_NODE_H_
