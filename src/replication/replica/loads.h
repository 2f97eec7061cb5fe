// Tracks the records that are being loaded from the disk, to detect stale loads. Meanwhile another
// loop may load the same record, change it, and evict it from the cache.
//
// Owned by a stripe; guarded by its lock.
#ifndef KINDRED_REPLICA_LOADS_H_
#define KINDRED_REPLICA_LOADS_H_

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <string_view>

#include "base/check.h"
#include "base/hash.h"

namespace kindred {

class Loads {
 public:
  // Returns the ticket for End.
  uint64_t Begin(std::string_view key);

  void OnChange(std::string_view key);

  // Whether the loaded record is still current.
  bool End(std::string_view key, uint64_t ticket);

 private:
  struct Key {
    uint64_t loads = 0;
    uint64_t changes = 0;
  };
  absl::flat_hash_map<uint64_t, Key> keys_;  // by hash; a collision costs an extra load
};

}  // namespace kindred

#endif  // KINDRED_REPLICA_LOADS_H_
