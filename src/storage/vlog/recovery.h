// Under `everysec` and `no`, a commit may reach the disk before its bodies. So it has a note of
// them (Placed::note), and a start replays RocksDB's log only up to the first that lacks one.
//
//   note := ( listing key:bytes listing:bytes )*
//
// Blocks on the disk. Any thread.
#ifndef KINDRED_VLOG_RECOVERY_H_
#define KINDRED_VLOG_RECOVERY_H_

#include <cstddef>
#include <span>
#include <string>

#include "absl/status/statusor.h"
#include "vlog/log_disk.h"

namespace kindred {

// `notes`: of the commits since the last sync, oldest first. Returns how many of them, from the
// first, have all their bodies, and syncs those: the replay writes tables.
absl::StatusOr<size_t> CountWholeCommits(SegmentFiles& files, std::span<const std::string> notes,
                                         const LogRules& rules = {});

}  // namespace kindred

#endif  // KINDRED_VLOG_RECOVERY_H_
