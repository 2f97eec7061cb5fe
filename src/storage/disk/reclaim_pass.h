// The compactions of one pass over a column, table by table. Each is short, runs on the calling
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
#include <optional>
#include <string>
#include <vector>

#include "disk/database.h"
#include "rocks/blob_relocation.h"

namespace kindred {

// Of some blob files.
struct BlobBytes {
  void Add(const rocksdb::BlobMetaData& file) {
    live += file.total_blob_bytes - file.garbage_blob_bytes;
    garbage += file.garbage_blob_bytes;
  }

  uint64_t live = 0;
  uint64_t garbage = 0;
};

class ReclaimPass {
 public:
  class Owner {
   public:
    // Called before each step, and may block. Returns how much the step may write; nothing ends the
    // pass. `waits`: RocksDB has to finish something first.
    virtual std::optional<uint64_t> BeforeStep(bool waits) = 0;
    // `left`: of the chosen files that are still there.
    virtual void OnRelocated(uint64_t bytes, const BlobBytes& left) = 0;

   protected:
    ~Owner() = default;
  };

  ReclaimPass(Database& database, Column column, Owner& owner);

  // Brings all that was written so far to the last level, which drops what it replaces and tells
  // RocksDB which blobs are garbage. It relocates none. False, here and below: it is not complete.
  bool MergeLevels();
  // The blob files that only the last level refers to. REQUIRES: MergeLevels was complete
  std::vector<rocksdb::BlobMetaData> MergedBlobFiles();
  // Frees these, which are among them.
  bool Relocate(const std::vector<rocksdb::BlobMetaData>& files);

 private:
  using Table = rocksdb::SstFileMetaData;

  bool NextStep();
  bool Flush();
  bool MergeLevel0();
  bool MergeLevel(int level);
  bool List(const Table& table, BlobRelocation* relocation);
  bool CompactLastLevel(const BlobRelocation& relocation);
  // False: another step has to try again, or the pass has failed.
  bool Compact(const std::vector<Table>& tables, int level, uint64_t more_bytes);
  uint64_t OverlappingBytes(const Table& table, int level) const;
  int last_level() const { return options_.num_levels - 1; }

  Database& database_;
  rocksdb::DB& db_;
  const Column column_;
  rocksdb::ColumnFamilyHandle* const handle_;
  const rocksdb::Options options_;
  Owner& owner_;
  rocksdb::ColumnFamilyMetaData files_;  // as of this step
  uint64_t scratch_bytes_ = 0;           // likewise
  rocksdb::SequenceNumber flushed_sequence_ = 0;
  std::vector<uint64_t> flushed_blob_files_;  // ascending
  bool waits_ = false;
  bool has_failed_ = false;
};

}  // namespace kindred

#endif  // KINDRED_DISK_RECLAIM_PASS_H_
