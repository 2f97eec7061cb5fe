#ifndef KINDRED_ROCKS_ROCKS_OPTIONS_H_
#define KINDRED_ROCKS_ROCKS_OPTIONS_H_

// How Kindred sets RocksDB up, in one place. Pure functions; whoever opens the database keeps what
// they return.
//
// The memtable of the records decides what a durable write costs, since every overwrite is one more
// entry in it: a skip list spends most of a commit on cache misses. Measured with RocksDB 7.8.3,
// one thread that commits synced batches, 100,000 keys of 22 bytes, values of 140 bytes, two cores
// and an ext4 disk that were shared with other work; a scan page is 1000 entries read while the
// writes go on (2026-11-22):
//
//   memtable               50 records a batch     800 records a batch    scan page, p50 and p99
//   skip list              8.6 us CPU a record    5.4-6.0 us a record    0.5 and 3 ms
//   hash linked list       3.5-4.3 us             1.3-1.9 us             13 and 980 ms
//   ring (ring_memtable)   3.6-4.3 us             1.8-2.0 us             0.5 and 3 ms
//
// The hash linked list sorts a copy of the whole table for each scan; ours does not have to. Both
// want a single writer, which the commit thread is.

#include <rocksdb/db.h>

#include <array>
#include <chrono>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "rocks/background_pace.h"
#include "store/store.h"

namespace kindred {

enum class AppendFsync { kAlways, kEverysec, kNo };

struct RocksSettings {
  AppendFsync fsync = AppendFsync::kAlways;
  size_t block_cache_bytes = 64u << 20;
  size_t memtable_bytes = 64u << 20;      // of the records; the log may grow to four times this
  size_t queue_bytes_max = 64u << 20;     // of batches that wait for the commit thread
  size_t blob_bytes_min = kBlobBytesMin;  // larger records are kept beside the tree
  uint32_t cores = 2;                     // with more, more flushes and compactions run at a time
  // With less than this free on its disk the store is full: what RocksDB itself needs to flush and
  // to tidy up, and deletions, must still find room.
  size_t disk_reserve_bytes = 64u << 20;
  int open_files_max = -1;  // that RocksDB keeps open; -1: all
  // The logs may lack groups that were synced: somebody has looked at them.
  bool accepts_log_gaps = false;
  std::chrono::milliseconds sync_interval{0};  // the least time between two syncs
  // The one file that a new data directory may hold already, as it is laid there for the first
  // start; empty: none.
  std::string expected_file = {};
  // Whether an entry that was read decodes. One that does not is damage, like a wrong checksum.
  bool (*is_valid)(Column column, std::string_view key, std::string_view value) =
      [](Column, std::string_view, std::string_view) { return true; };
};

inline constexpr size_t kSmallMemtableBytes = 16u << 20;  // but for records and bodies

// With less than this free nothing is written.
inline uint64_t LeastFreeBytes(const RocksSettings& settings) {
  return settings.disk_reserve_bytes / 4;
}

// The names of the column families, in the order of Column. kSearch is in the one that every
// RocksDB has, so directories of earlier releases have it too. Only format 6 has the last.
inline constexpr std::array<const char*, kColumns> kColumnNames = {"records", "expiry",  "hints",
                                                                   "meta",    "default", "bodies"};

// For the ReadOptions of each iterator. One of RocksDB 7.8 that heeds range deletions loses the
// error of a table's first block, and goes on without the rest of that level (facebook/rocksdb
// #11782). The value log deletes ranges too, but checks each listing against the headers.
constexpr bool IgnoresRangeDeletions(Column column) {
  return column != Column::kExpiry && column != Column::kSearch;
}

rocksdb::DBOptions MakeDbOptions(const RocksSettings& settings);

// And of the levels, which have to fit: as for a column without data (rocks/level_shape.h).
void SetMemtableBytes(size_t bytes, rocksdb::ColumnFamilyOptions* options);

// As rocksdb::DB::SetOptions takes it (rocks/compression_choice.h).
std::unordered_map<std::string, std::string> LastLevelCompression(bool dense);

// One per column. Their background work keeps to `pace`.
std::vector<rocksdb::ColumnFamilyDescriptor> MakeColumnFamilies(
    const RocksSettings& settings, const std::shared_ptr<BackgroundPace>& pace);

}  // namespace kindred

#endif  // KINDRED_ROCKS_ROCKS_OPTIONS_H_
