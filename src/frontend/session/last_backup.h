// The time of the last complete backup, which `kindred backup` tells each node for its metrics.
// `kindred restore` tells the backup whose series the cluster may continue.
// Both are kept in the store's `meta` column, and read only at the start, so a scrape needs no
// disk.
//
//   "last-backup" -> unix_s:u64
//   "restored-backup" -> checksum:u64
//
// Any thread.
#ifndef KINDRED_SESSION_LAST_BACKUP_H_
#define KINDRED_SESSION_LAST_BACKUP_H_

#include <atomic>
#include <cstdint>

#include "store/store.h"

namespace kindred {

class LastBackup {
 public:
  // `store` outlives it.
  explicit LastBackup(Store& store);

  uint64_t unix_s() const { return unix_s_; }      // 0: none is known
  uint64_t restored() const { return restored_; }  // likewise
  // These return the sequence of the write.
  uint64_t Set(uint64_t unix_s);
  uint64_t SetRestored(uint64_t checksum);

 private:
  Store& store_;
  std::atomic<uint64_t> unix_s_;
  std::atomic<uint64_t> restored_;
};

}  // namespace kindred

#endif  // KINDRED_SESSION_LAST_BACKUP_H_
