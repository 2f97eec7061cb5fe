#ifndef KINDRED_FOLLOW_SCAN_COPY_H_
#define KINDRED_FOLLOW_SCAN_COPY_H_

// Copies a master that denies PSYNC, with SCAN, DUMP and RESTORE. Each key is copied whole, but at
// its own moment. One thread.

#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "follow/pipeline.h"
#include "follow/shard.h"

namespace kindred {

// One pass. If the shard follows, it also deletes what the master no longer has.
absl::Status CopyByScan(Shard& shard, RetryingClient& target);

// The rest is shared with the comparison of both sides.

// The databases that have keys.
absl::StatusOr<std::vector<int64_t>> DatabasesInUse(RetryingClient& master);

// Those of the target's `keys` that are in `slots`, and that `master` lacks.
absl::StatusOr<std::vector<std::string>> KeysMissingAt(RetryingClient& master, const SlotSet& slots,
                                                       int64_t db,
                                                       const std::vector<std::string>& keys);

// The code of each function library, by its name. Unimplemented: the server has some, but refuses
// to list them.
absl::StatusOr<std::map<std::string, std::string>> FunctionLibraries(RetryingClient& server);

}  // namespace kindred

#endif  // KINDRED_FOLLOW_SCAN_COPY_H_
