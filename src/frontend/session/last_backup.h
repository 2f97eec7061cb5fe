// The time of the last complete backup, which `kindred backup` tells each node for its metrics.
// It is kept in the store's `meta` column, and read only at the start, so a scrape needs no disk.
//
//   "last-backup" -> unix_s:u64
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

  uint64_t unix_s() const { return unix_s_; }  // 0: none is known
  // Returns the sequence of the write.
  uint64_t Set(uint64_t unix_s);

 private:
  Store& store_;
  std::atomic<uint64_t> unix_s_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_SESSION_LAST_BACKUP_H_
