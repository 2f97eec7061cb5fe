#ifndef KINDRED_PROCESS_MEMORY_PLAN_H_
#define KINDRED_PROCESS_MEMORY_PLAN_H_

// How the memory for data, which users name as one number, is shared out. A pure value.
//
// The memtables come first, of which there are two most of the time. The rest goes by need. Filters
// and indexes get what they take, as each look-up on the disk goes through them. So do the
// headers of large records, up to a half: reclaiming looks up several for each write. Records get
// all else, as they come: one at hand is answered ten times as fast as one in a block, whose
// neighbours are any keys. Blocks of data have what records do not use, as far as records are read
// from them.

#include <cstdint>

namespace kindred {

// An empty memtable takes more than 3 MiB (rocks/ring_memtable.cc), and RocksDB ends the process if
// one is full then. With 5 MiB writes are half as fast as with 8 (2,000,000 keys, 2026-12-24).
inline constexpr uint64_t kMemtableBytesMin = 8u << 20;

struct MemoryPlan {
  uint64_t all_bytes = 0;
  uint64_t record_bytes = 0;        // at hand, for the core
  uint64_t block_bytes = 0;         // of the store's files, with their filters and indexes
  uint64_t memtable_bytes = 0;      // of one memtable of the records
  uint64_t vector_bytes_max = 0;    // of search indexes; what they use the caches give up
  uint64_t key_uses_bytes_max = 0;  // for LRU and LFU; likewise
  // Beyond `all_bytes`, and only while a replica is behind (replica/missed_writes.h).
  uint64_t missed_keys_bytes_max = 0;
};

struct MemoryNeed {
  uint64_t record_bytes = 0;    // that are at hand
  uint64_t stored_entries = 0;  // in the store's files
  uint64_t read_records = 0;    // from them, lately
  uint64_t vector_bytes = 0;
  uint64_t key_uses_bytes = 0;
  uint64_t body_bytes = 0;  // live, in the value log
};

// It holds until records have grown by an eighth of all, and is made anew before.
MemoryPlan PlanMemory(uint64_t bytes, const MemoryNeed& need = {});

}  // namespace kindred

#endif  // KINDRED_PROCESS_MEMORY_PLAN_H_
