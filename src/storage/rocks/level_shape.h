#ifndef KINDRED_ROCKS_LEVEL_SHAPE_H_
#define KINDRED_ROCKS_LEVEL_SHAPE_H_

// How large RocksDB's upper levels are, where what was overwritten takes room twice. A plain value.
//
// *Roomy* ones hold about eight memtables and a tenth of the data, and cost the least compaction.
// Beside gigabytes of data that is little, and beside megabytes it does not matter. In between it
// would be as much as the data, so there they are *tight*, and their files small: a compaction
// needs room for all that it reads once more. docs/operate/capacity.md has what that brings and
// costs.

#include <cstdint>
#include <string>
#include <unordered_map>

namespace kindred {

struct LevelShape {
  static constexpr uint64_t kTightFromBytes = uint64_t{192} << 20;
  static constexpr uint64_t kTightUntilBytes = uint64_t{4} << 30;

  // For so much data in tables, and memtables that may have this size.
  static LevelShape For(uint64_t data_bytes, uint64_t memtable_bytes);

  // As rocksdb::DB::SetOptions takes them.
  std::unordered_map<std::string, std::string> AsOptions() const;
  bool operator==(const LevelShape&) const = default;

  uint64_t memtable_bytes = 0;
  uint64_t first_level_bytes = 0;  // below the flushed memtables
  int level_factor = 0;
  uint64_t file_bytes = 0;  // in the first level
  int file_factor = 0;
};

}  // namespace kindred

#endif  // KINDRED_ROCKS_LEVEL_SHAPE_H_
