#ifndef KINDRED_PROCESS_DIRECTORIES_H_
#define KINDRED_PROCESS_DIRECTORIES_H_

// What lies where a node is about to start. Looks only. Any thread.

#include "absl/status/status.h"
#include "config/config.h"

namespace kindred {

// With a Redis's settings: refuses a missing aclfile, without which everybody could come in.
absl::Status CheckLeftByRedis(const Config& config);

// Whether `dir` has any file of a store, even a damaged one.
bool HoldsStore(const std::string& dir);

// The RDB file, AOF or AOF manifest in `dir`; empty if there is none. Of several it is the one that
// a Redis with these settings would load.
std::string FindRedisData(const Config& config);

// Whether `dir` is or was a Redis's, so that the store belongs into a folder in it.
bool NeedsDataFolder(const Config& config);

// Whether the log file is to be in a data directory that is still to be made. That would be refused
// as one that holds something else, so the log has to wait until it is there.
bool LogWaitsForData(const Config& config);

// The size of the store's files in `dir`, with its logs and without its reserve. Blocks on the
// disk.
uint64_t StoreBytes(const std::string& dir);

}  // namespace kindred

#endif  // KINDRED_PROCESS_DIRECTORIES_H_
