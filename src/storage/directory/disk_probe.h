#ifndef KINDRED_DIRECTORY_DISK_PROBE_H_
#define KINDRED_DIRECTORY_DISK_PROBE_H_

// Asks a disk whether it takes writes. Blocks on it. Any thread.

#include <cstdint>
#include <string>

#include "absl/status/status.h"

namespace kindred {

// What is free on the directory's disk for those who are not root.
uint64_t FreeDiskBytes(const std::string& dir);

// Whether so much can be written to a file in `dir` and synced, with some descriptors to spare, as
// RocksDB needs them to open. What is free does not tell: there are quotas. The error is the
// system's. Leaves nothing behind.
absl::Status ProbeDisk(const std::string& dir, uint64_t bytes);

}  // namespace kindred

#endif  // KINDRED_DIRECTORY_DISK_PROBE_H_
