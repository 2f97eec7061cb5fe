#ifndef KINDRED_PROCESS_OPEN_FILES_H_
#define KINDRED_PROCESS_OPEN_FILES_H_

// Deals out the open files that the system allows this process. A store that cannot open a file for
// its next log takes no more writes, so its share and that of the links between nodes are set
// aside, and clients get what is left.
//
// A pure function.

#include <cstdint>

namespace kindred {

// For listeners, event loops, and links to some dozens of nodes.
inline constexpr uint64_t kFilesOfNode = 128;
// For logs, tables that are written, and at least 128 that are read.
inline constexpr uint64_t kFilesOfStoreMin = 160;
// With so many the store need not count them: it may keep all its tables open.
inline constexpr uint64_t kFilesOfStoreMax = 65536;

struct OpenFiles {
  uint64_t clients = 0;  // at most as many as were wanted; 0: there are not enough to start
  int store = 0;         // RocksSettings::open_files_max
};

OpenFiles ShareOpenFiles(uint64_t allowed, uint64_t clients_wanted);

}  // namespace kindred

#endif  // KINDRED_PROCESS_OPEN_FILES_H_
