#include "disk/reclaim_pass.h"

#include <algorithm>
#include <string>
#include <utility>

#include "rocks/properties.h"

namespace kindred {

namespace {

rocksdb::SequenceNumber NewestInTables(const rocksdb::ColumnFamilyMetaData& files) {
  rocksdb::SequenceNumber newest = 0;
  for (const rocksdb::LevelMetaData& level : files.levels) {
    for (const auto& table : level.files) newest = std::max(newest, table.largest_seqno);
  }
  return newest;
}

}  // namespace

ReclaimPass::ReclaimPass(Database& database, Column column, BeforeStep before_step)
    : database_(database),
      db_(*database.db()),
      column_(column),
      handle_(database.HandleOf(column)),
      options_(db_.GetOptions(handle_)),
      before_step_(std::move(before_step)) {}

bool ReclaimPass::NextStep() {
  if (has_failed_) return false;
  const std::optional<uint64_t> scratch_bytes = before_step_(std::exchange(waits_, false));
  if (!scratch_bytes.has_value()) return false;
  scratch_bytes_ = *scratch_bytes;
  db_.GetColumnFamilyMetaData(handle_, &files_);
  return true;
}

// RocksDB's compactions only move entries down, so a walk from the top misses none.
bool ReclaimPass::MergeLevels() {
  if (!Flush() || !NextStep()) return false;
  flushed_sequence_ = NewestInTables(files_);
  bool is_done = MergeLevel0();
  for (int level = 1; is_done && level <= last_level(); ++level) is_done = MergeLevel(level);
  return is_done;
}

// Under load some memtable may always be waiting. Then a later write shows up in a table.
bool ReclaimPass::Flush() {
  const rocksdb::SequenceNumber written = db_.GetLatestSequenceNumber();
  bool has_begun = false;
  while (NextStep() && scratch_bytes_ > 0) {
    if (NewestInTables(files_) >= written) return true;
    has_begun = has_begun || database_.TryFlush(column_);
    if (has_begun && IntProperty(db_, handle_, rocksdb::DB::Properties::kNumImmutableMemTable) == 0)
      return true;
    waits_ = true;
  }
  return false;
}

bool ReclaimPass::MergeLevel0() {
  const auto is_old = [&](const Table& table) { return table.smallest_seqno <= flushed_sequence_; };
  while (NextStep()) {
    const std::vector<Table>& tables = files_.levels[0].files;
    if (std::ranges::none_of(tables, is_old)) return true;
    int below = 1;
    while (below < last_level() && files_.levels[below].files.empty()) ++below;
    Compact(tables, below, files_.levels[below].size);
  }
  return false;
}

// A table of the last level keeps sequence numbers if a snapshot has needed old versions in it.
bool ReclaimPass::MergeLevel(int level) {
  const bool is_last = level == last_level();
  std::string from;
  while (NextStep()) {
    const std::vector<Table>& tables = files_.levels[level].files;
    const auto table = std::ranges::find_if(tables, [&](const Table& each) {
      return each.largestkey >= from && (!is_last || each.largest_seqno != 0);
    });
    if (table == tables.end()) return true;
    if (is_last ? Compact({*table}, level, 0)
                : Compact({*table}, level + 1, OverlappingBytes(*table, level + 1)))
      from = table->largestkey + '\0';
  }
  return false;
}

bool ReclaimPass::Compact(const std::vector<Table>& tables, int level, uint64_t more_bytes) {
  std::vector<std::string> names;
  uint64_t bytes = more_bytes;
  for (const Table& table : tables) {
    names.push_back(table.name);
    bytes += table.size;
  }
  has_failed_ = bytes > scratch_bytes_;
  if (has_failed_) return false;
  rocksdb::CompactionOptions options;
  options.compression = rocksdb::kDisableCompressionOption;  // which means the column's own
  options.output_file_size_limit =
      options_.target_file_size_base * options_.target_file_size_multiplier;
  options.max_subcompactions = 1;
  const rocksdb::Status status = db_.CompactFiles(options, handle_, names, level);
  // Another compaction has the tables, or has replaced them.
  waits_ = status.IsAborted() || status.IsInvalidArgument();
  has_failed_ = !status.ok() && !waits_;
  return status.ok();
}

uint64_t ReclaimPass::OverlappingBytes(const Table& table, int level) const {
  uint64_t bytes = 0;
  for (const Table& each : files_.levels[level].files) {
    if (each.largestkey >= table.smallestkey && each.smallestkey <= table.largestkey)
      bytes += each.size;
  }
  return bytes;
}

}  // namespace kindred
