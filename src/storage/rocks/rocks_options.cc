#include "rocks/rocks_options.h"

#include <rocksdb/cache.h>
#include <rocksdb/convenience.h>
#include <rocksdb/table.h>
#include <rocksdb/utilities/table_properties_collectors.h>

#include <algorithm>
#include <memory>

#include "rocks/compression_choice.h"
#include "rocks/index_deletions.h"
#include "rocks/level_shape.h"
#include "rocks/page_cache_reads.h"
#include "rocks/patch_merger.h"
#include "rocks/record_tables.h"
#include "rocks/ring_memtable.h"
#include "rocks/rocks_log.h"
#include "rocks/table_filters.h"
#include "rocks/write_throttle.h"
#include "wal/log_file_system.h"

namespace kindred {

namespace {

constexpr size_t kDeletionWindow = 16384;           // entries
constexpr size_t kRingMemtableBytesMin = 4u << 20;  // its buckets alone take 3 MiB

bool Supports(rocksdb::CompressionType type) {
  std::vector<rocksdb::CompressionType> known = rocksdb::GetSupportedCompressions();
  return std::find(known.begin(), known.end(), type) != known.end();
}

rocksdb::CompressionType FastCompression() {
  return Supports(rocksdb::kLZ4Compression) ? rocksdb::kLZ4Compression : rocksdb::kNoCompression;
}

rocksdb::CompressionType DenseCompression() {
  return Supports(rocksdb::kZSTD) ? rocksdb::kZSTD : FastCompression();
}

rocksdb::BlockBasedTableOptions MakeTableOptions(const std::shared_ptr<rocksdb::Cache>& cache) {
  rocksdb::BlockBasedTableOptions table;
  table.block_cache = cache;
  table.filter_policy = MakeTableFilters();
  table.whole_key_filtering = true;
  table.optimize_filters_for_memory = true;
  // Filters and indexes count against the cache's budget, in pieces so that the cold ones can go;
  // those of the newest files stay, as every look-up asks them first.
  table.partition_filters = true;
  table.index_type = rocksdb::BlockBasedTableOptions::kTwoLevelIndexSearch;
  table.cache_index_and_filter_blocks = true;
  table.cache_index_and_filter_blocks_with_high_priority = true;
  table.pin_l0_filter_and_index_blocks_in_cache = true;
  table.pin_top_level_index_and_filter = true;
  table.data_block_index_type = rocksdb::BlockBasedTableOptions::kDataBlockBinaryAndHash;
  table.format_version = 5;  // the newest that RocksDB 7.8 reads
  return table;
}

rocksdb::ColumnFamilyOptions MakeColumnOptions(const std::shared_ptr<rocksdb::Cache>& cache,
                                               const std::shared_ptr<BackgroundPace>& pace) {
  rocksdb::ColumnFamilyOptions options;
  options.compaction_filter_factory = pace;
  options.memtable_factory = NewSkipListMemtableFactory();
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(MakeTableOptions(cache)));
  options.compaction_style = rocksdb::kCompactionStyleLevel;
  options.level_compaction_dynamic_level_bytes = true;
  options.compression = FastCompression();
  options.bottommost_compression = DenseCompression();
  // Where half of what lies together is deletions their room is worth a compaction of its own: keys
  // that live for a minute would otherwise fill the disk, and every scan would pass over them.
  options.table_properties_collector_factories.push_back(
      rocksdb::NewCompactOnDeletionCollectorFactory(kDeletionWindow, kDeletionWindow / 2));
  SetMemtableBytes(kSmallMemtableBytes, &options);
  // Writes go on while one table is flushed and another waits for it.
  options.max_write_buffer_number = kStallingMemtables + 1;
  options.level0_slowdown_writes_trigger = kStallingLevel0Files;
  options.level0_stop_writes_trigger = kStallingLevel0Files * 3 / 2;
  options.soft_pending_compaction_bytes_limit = kStallingPendingBytes;
  return options;
}

rocksdb::ColumnFamilyOptions MakeRecordsOptions(const RocksSettings& settings,
                                                const std::shared_ptr<rocksdb::Cache>& cache,
                                                const std::shared_ptr<BackgroundPace>& pace) {
  rocksdb::ColumnFamilyOptions options = MakeColumnOptions(cache, pace);
  if (settings.memtable_bytes >= kRingMemtableBytesMin)
    options.memtable_factory = NewRingMemtableFactory();
  options.table_factory = NewRecordTables(MakeTableOptions(cache));
  options.merge_operator = NewPatchMerger();
  SetMemtableBytes(settings.memtable_bytes, &options);
  options.sample_for_compression = CompressionChoice::kBlocksPerSample;
  options.enable_blob_files = true;
  options.min_blob_size = settings.blob_bytes_min;
  options.blob_compression_type = FastCompression();
  options.blob_cache = cache;
  options.blob_file_size = settings.memtable_bytes;
  options.enable_blob_garbage_collection = false;  // see disk/reclaimer.h
  return options;
}

// It takes writes only before format 7. Its tables hold only references to blobs.
void TuneForBodies(rocksdb::ColumnFamilyOptions* options) {
  options->memtable_factory = NewSkipListMemtableFactory();  // a ring takes 3 MiB even if empty
  options->min_blob_size = 0;
  options->blob_cache = nullptr;  // the record cache has them, and they would displace the headers
  options->sample_for_compression = 0;
}

// Its entries are rewritten often, and are mostly hashes and times.
void TuneForExpiry(rocksdb::ColumnFamilyOptions* options,
                   const std::shared_ptr<rocksdb::Cache>& cache) {
  rocksdb::BlockBasedTableOptions table = MakeTableOptions(cache);
  table.filter_policy = nullptr;  // it is only scanned
  table.data_block_index_type = rocksdb::BlockBasedTableOptions::kDataBlockBinarySearch;
  options->table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  options->table_properties_collector_factories.push_back(NewCompactOnIndexDeletion());
  options->bottommost_compression = FastCompression();
}

void TuneForSearch(rocksdb::ColumnFamilyOptions* options) {
  options->table_properties_collector_factories = {NewCompactOnIndexDeletion()};
  options->bottommost_compression = FastCompression();
  // The indexer looks up each changed document's last row, which is seldom in the memtable.
  options->memtable_whole_key_filtering = true;
  options->memtable_prefix_bloom_size_ratio = 0.02;
}

rocksdb::Env* EnvFor(AppendFsync fsync) {
  const auto make = [](rocksdb::Env* logs) {
    return rocksdb::NewCompositeEnv(WithPageCacheReads(logs->GetFileSystem()));
  };
  static const std::unique_ptr<rocksdb::Env> ahead = make(LogAheadEnv()),
                                             plain = make(PlainLogEnv());
  return (fsync == AppendFsync::kAlways ? ahead : plain).get();
}

// The write-ahead log. A node has told others about a group as soon as its sync has returned, so
// two things must hold after a power loss: the group is read back, and the torn remains of a later
// write do not keep the node from starting.
//
// kPointInTimeRecovery replays up to the first record that is not whole. One sync covers all the
// bytes before it, of older logs too, so that record lies behind everything that was announced.
// (kTolerateCorruptedTailRecords accepts only a record that is cut off; pages of a torn write may
// reach the disk in any order and leave a wrong checksum, which it refuses. kAbsoluteConsistency
// refuses both.) Logs are not recycled: RocksDB 7.8 does not allow it under these three modes, and
// wal/log_reader.h does not know the fragments that a recycled file has. What a recycled file
// would spare a sync the zeros do that a log is filled with ahead (wal/log_file_system.h). Where
// no group is synced they would only cost, and after a power loss could hide that one is missing.
void SetUpLog(const RocksSettings& settings, rocksdb::DBOptions* options) {
  options->wal_recovery_mode = rocksdb::WALRecoveryMode::kPointInTimeRecovery;
  options->recycle_log_file_num = 0;
  options->env = EnvFor(settings.fsync);
  options->wal_bytes_per_sync = 0;
  options->use_fsync = false;
  // A group is in the operating system's hands when its write returns, also where it is not
  // synced: killing the process alone never loses it.
  options->manual_wal_flush = false;
  // A column that is seldom flushed must not keep old logs for ever: they are read at each start.
  options->max_total_wal_size = 4 * settings.memtable_bytes;
}

}  // namespace

void SetMemtableBytes(size_t bytes, rocksdb::ColumnFamilyOptions* options) {
  const LevelShape shape = LevelShape::For(0, bytes);
  options->write_buffer_size = shape.memtable_bytes;
  options->max_bytes_for_level_base = shape.first_level_bytes;
  options->max_bytes_for_level_multiplier = shape.level_factor;
  options->target_file_size_base = shape.file_bytes;
  options->target_file_size_multiplier = shape.file_factor;
}

std::unordered_map<std::string, std::string> LastLevelCompression(bool dense) {
  // "Disabled" means the same as in the other levels.
  return {{"bottommost_compression",
           dense && Supports(rocksdb::kZSTD) ? "kZSTD" : "kDisableCompressionOption"}};
}

rocksdb::DBOptions MakeDbOptions(const RocksSettings& settings) {
  rocksdb::DBOptions options;
  options.create_if_missing = true;
  options.create_missing_column_families = true;
  SetUpLog(settings, &options);

  // There is one writer, the commit thread, and the ring memtable wants no other.
  options.allow_concurrent_memtable_write = false;
  options.enable_write_thread_adaptive_yield = false;

  // Errors are for disk/database.h to get over.
  options.max_bgerror_resume_count = 0;
  options.max_open_files = settings.open_files_max;

  // A quarter of them flush. RocksDB runs more than one compaction only when it is behind, and
  // counts the reclaimer's as one.
  options.max_background_jobs = static_cast<int>(std::clamp(settings.cores, 3u, 16u));
  // If rocks/write_throttle.h is not enough, writers are slowed down to this, not stopped dead.
  options.delayed_write_rate = 64u << 20;
  // Large files reach the disk bit by bit, not in one go that the log's next sync would wait for.
  options.bytes_per_sync = 1u << 20;
  options.avoid_unnecessary_blocking_io = true;

  options.info_log = NewRocksLog();
  options.stats_dump_period_sec = 0;
  options.stats_persist_period_sec = 0;
  return options;
}

std::vector<rocksdb::ColumnFamilyDescriptor> MakeColumnFamilies(
    const RocksSettings& settings, const std::shared_ptr<BackgroundPace>& pace) {
  std::shared_ptr<rocksdb::Cache> cache = rocksdb::NewLRUCache(settings.block_cache_bytes);
  std::vector<rocksdb::ColumnFamilyDescriptor> families;
  for (size_t i = 0; i < kColumns; ++i) {
    const auto column = static_cast<Column>(i);
    families.emplace_back(kColumnNames[i], column == Column::kRecords || column == Column::kBodies
                                               ? MakeRecordsOptions(settings, cache, pace)
                                               : MakeColumnOptions(cache, pace));
  }
  TuneForExpiry(&families[static_cast<size_t>(Column::kExpiry)].options, cache);
  TuneForSearch(&families[static_cast<size_t>(Column::kSearch)].options);
  TuneForBodies(&families[static_cast<size_t>(Column::kBodies)].options);
  return families;
}

}  // namespace kindred
