#ifndef KINDRED_DIRECTORY_RESERVE_H_
#define KINDRED_DIRECTORY_RESERVE_H_

// A file in the data directory that only takes up room: 32 MiB, or an eighth of a small disk. Other
// programs may fill the disk to its last byte. Then the file is given up, so that the database can
// be opened and take deletions; and made again when there is room.
//
// Blocks on the disk. Any thread.

#include <cstdint>
#include <string>

#include "absl/status/status.h"

namespace kindred {

inline constexpr const char* kReserveName = "reserve";

// Makes it, if it is not there and that leaves `bytes` free.
void KeepReserve(const std::string& dir, uint64_t bytes);
// False: there was none.
bool GiveUpReserve(const std::string& dir);

// As ProbeDisk, and once more without the reserve if there is no room.
absl::Status ProbeDiskOrGiveUpReserve(const std::string& dir, uint64_t bytes);

}  // namespace kindred

#endif  // KINDRED_DIRECTORY_RESERVE_H_
