// How many dead bytes a store keeps, which blob files it rewrites, and how far that work may fall
// behind. Pure functions.
//
// The shares of the live data add up to a half: a quarter is dead before a pass starts, the store
// may grow by a twelfth while passes run, and the files of one pass are about a sixth.
#ifndef KINDRED_ROCKS_GARBAGE_POLICY_H_
#define KINDRED_ROCKS_GARBAGE_POLICY_H_

#include <rocksdb/metadata.h>

#include <algorithm>
#include <cstdint>
#include <vector>

namespace kindred {

struct GarbagePolicy {
  // With more dead bytes than this a pass is due.
  uint64_t AllowedBytes() const;
  uint64_t OverdueBytes() const { return dead_bytes - std::min(dead_bytes, AllowedBytes()); }
  // Of obsolete files that may wait to be deleted: those of one pass, and logs. None without room.
  uint64_t TrashBytesMax() const;

  // The files that free the most for each byte that is copied, as many as one pass takes. It may
  // write `scratch_bytes`. Files with little garbage are left alone, unless it `migrates`.
  std::vector<rocksdb::BlobMetaData> Choose(std::vector<rocksdb::BlobMetaData> files,
                                            uint64_t scratch_bytes, bool migrates) const;

  // `debt_bytes`: how much the store has grown while a pass was due. Both go from 0 to 1. First
  // background work rests less (rocks/background_pace.h), then writers slow down
  // (rocks/write_throttle.h).
  double Urgency(uint64_t debt_bytes) const;
  double Pressure(uint64_t debt_bytes) const;

  uint64_t memtable_bytes = 0;
  uint64_t live_bytes = 0;
  uint64_t dead_bytes = 0;
  uint64_t room_bytes = 0;  // that clients may still write
  bool is_idle = false;     // nothing has died lately
};

// What a full disk keeps free for a pass: one blob file and the tables of one compaction.
uint64_t ScratchBytesKept(uint64_t table_bytes, uint64_t blob_bytes, uint64_t memtable_bytes);

}  // namespace kindred

#endif  // KINDRED_ROCKS_GARBAGE_POLICY_H_
