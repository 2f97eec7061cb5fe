// Says of most record keys that the store lacks that it does, in a fraction of the time that
// RocksDB takes to ask its memtables and the filter of each file.
//
// It is one filter over all keys. A scan on a thread of its own makes it, and the commit thread
// adds what it writes. Deleted keys stay in it until it is full and made anew. A scan begins only
// when look-ups of absent keys have cost about as much as it will. Without a filter, as when one
// would take more than its share of memory, every key may be there.
//
// Threads: any.
#ifndef KINDRED_DISK_STORED_KEYS_H_
#define KINDRED_DISK_STORED_KEYS_H_

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <thread>

#include "base/mutex.h"
#include "disk/bloom_filter.h"
#include "disk/database.h"
#include "store/store.h"

namespace kindred {

class StoredKeys {
 public:
  // `database` outlives it. While a filter is replaced there are two.
  StoredKeys(const Database& database, size_t filter_bytes_max);
  ~StoredKeys() { Stop(); }
  // Before the database is closed.
  void Stop();

  bool MayHave(std::string_view key) const;
  // The database was asked for so many keys in vain.
  void NoteMisses(size_t misses);

  // After records with these hashes have been written, and before anybody is told: a scan either
  // finds their keys, or has begun before this.
  void OnWritten(std::span<const uint64_t> hashes);
  static uint64_t HashOf(std::string_view key);
  // The database has been opened again, and a scan may have missed what was written anew then.
  void Forget();

 private:
  void Run();
  void Renew();
  bool Scan(BloomFilter& filter) const;

  const Database& database_;
  const size_t capacity_max_;
  std::atomic<int64_t> misses_left_;  // until it is looked whether a scan pays
  std::atomic<bool> stops_{false};
  uint64_t misses_seen_ = 0;  // the thread's: since the last scan

  mutable SharedMutex mutex_;
  std::condition_variable_any wanted_;
  std::shared_ptr<BloomFilter> filter_ GUARDED_BY(mutex_);
  std::shared_ptr<BloomFilter> next_ GUARDED_BY(mutex_);  // that is being made
  std::thread thread_;
};

}  // namespace kindred

#endif  // KINDRED_DISK_STORED_KEYS_H_
