// Merges the levels of a column, table by table. Each compaction is short, runs on the calling
// thread, and starts only if its output fits on the disk. RocksDB's own compactions go on between
// them. A pass that is cut short leaves a database like any other.
//
// DB::CompactRange would flush and compact all of level 0 for each range, so this uses
// DB::CompactFiles.
//
// A value on the reclaimer's stack, within a Database::Read. Blocks on the disk.
#ifndef KINDRED_DISK_RECLAIM_PASS_H_
#define KINDRED_DISK_RECLAIM_PASS_H_

#include <rocksdb/db.h>
#include <rocksdb/metadata.h>

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "disk/database.h"

namespace kindred {

class ReclaimPass {
 public:
  // Called before each step, and may block. Returns how much the step may write; nothing ends the
  // pass. `waits`: RocksDB has to finish something first.
  using BeforeStep = std::function<std::optional<uint64_t>(bool waits)>;

  ReclaimPass(Database& database, Column column, BeforeStep before_step);

  // Brings all that was written so far to the last level, which drops what it replaces and tells
  // RocksDB which blobs are garbage. False: it is not complete.
  bool MergeLevels();

 private:
  using Table = rocksdb::SstFileMetaData;

  bool NextStep();
  bool Flush();
  bool MergeLevel0();
  bool MergeLevel(int level);
  // False: another step has to try again, or the pass has failed.
  bool Compact(const std::vector<Table>& tables, int level, uint64_t more_bytes);
  uint64_t OverlappingBytes(const Table& table, int level) const;
  int last_level() const { return options_.num_levels - 1; }

  Database& database_;
  rocksdb::DB& db_;
  const Column column_;
  rocksdb::ColumnFamilyHandle* const handle_;
  const rocksdb::Options options_;
  const BeforeStep before_step_;
  rocksdb::ColumnFamilyMetaData files_;  // as of this step
  uint64_t scratch_bytes_ = 0;           // likewise
  rocksdb::SequenceNumber flushed_sequence_ = 0;
  bool waits_ = false;
  bool has_failed_ = false;
};

}  // namespace kindred

#endif  // KINDRED_DISK_RECLAIM_PASS_H_
