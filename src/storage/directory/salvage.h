#ifndef KINDRED_DIRECTORY_SALVAGE_H_
#define KINDRED_DIRECTORY_SALVAGE_H_

// Makes a data directory that was refused for a damaged log fit to be opened. Each such log is
// replaced by a copy with all its entries that are whole, also those behind the damage, and is kept
// beside it under another name. Whatever is interrupted can be done again.
//
// Blocks on the disk. One thread, while no other process has the directory.

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "rocks/rocks_options.h"
#include "wal/log_check.h"

namespace kindred {

struct SalvagedLog {
  std::string path;
  std::string kept_as;   // the damaged one
  uint64_t entries = 0;  // that are whole
  uint64_t changes = 0;  // that are missing: entries of the database
};

// What was damaged; empty: nothing was, and nothing has been changed. The store that is opened next
// needs the setting accepts_log_gaps.
absl::StatusOr<std::vector<SalvagedLog>> SalvageLogs(const std::string& dir,
                                                     const RocksSettings& settings);

}  // namespace kindred

#endif  // KINDRED_DIRECTORY_SALVAGE_H_
