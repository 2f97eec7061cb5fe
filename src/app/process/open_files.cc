#include "process/open_files.h"

#include <algorithm>

namespace kindred {

OpenFiles ShareOpenFiles(uint64_t allowed, uint64_t clients_wanted) {
  constexpr uint64_t kSetAside = kFilesOfNode + kFilesOfStoreMin;
  if (allowed <= kSetAside) return {};
  OpenFiles files;
  files.clients = std::min(clients_wanted, allowed - kSetAside);
  const uint64_t store = allowed - kFilesOfNode - files.clients;
  files.store = store < kFilesOfStoreMax ? static_cast<int>(store) : -1;
  return files;
}

}  // namespace kindred
