#include "rocks/level_shape.h"

#include <algorithm>

namespace kindred {

namespace {

constexpr uint64_t kFileBytes = 64u << 20;  // of levels below the first, more or less
constexpr uint64_t kFlushesAtOnce = 4;      // RocksDB's level0_file_num_compaction_trigger

// The first level is as large as the flushed memtables that it is written anew with: if it were
// much larger, small memtables would cost more work than there is time for, and RocksDB would all
// but stop the writes.
LevelShape Roomy(uint64_t memtable_bytes) {
  return {.memtable_bytes = memtable_bytes,
          .first_level_bytes = kFlushesAtOnce * memtable_bytes,
          .level_factor = 10,
          .file_bytes = std::min(memtable_bytes, kFileBytes),
          .file_factor = memtable_bytes < kFileBytes ? 2 : 1};
}

LevelShape Tight(uint64_t memtable_bytes) {
  return {.memtable_bytes = std::min<uint64_t>(memtable_bytes, 32u << 20),
          .first_level_bytes = 8u << 20,
          .level_factor = 16,
          .file_bytes = 4u << 20,
          .file_factor = 2};
}

}  // namespace

LevelShape LevelShape::For(uint64_t data_bytes, uint64_t memtable_bytes) {
  // With smaller memtables roomy levels are small enough sooner.
  const uint64_t until_bytes = std::min(kTightUntilBytes, 64 * memtable_bytes);
  const bool is_tight = data_bytes >= kTightFromBytes && data_bytes < until_bytes;
  return is_tight ? Tight(memtable_bytes) : Roomy(memtable_bytes);
}

std::unordered_map<std::string, std::string> LevelShape::AsOptions() const {
  return {{"write_buffer_size", std::to_string(memtable_bytes)},
          {"max_bytes_for_level_base", std::to_string(first_level_bytes)},
          {"max_bytes_for_level_multiplier", std::to_string(level_factor)},
          {"target_file_size_base", std::to_string(file_bytes)},
          {"target_file_size_multiplier", std::to_string(file_factor)}};
}

}  // namespace kindred
