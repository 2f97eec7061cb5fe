#include "rocks/record_tables.h"

#include <rocksdb/cache.h>
#include <rocksdb/version.h>
#if ROCKSDB_MAJOR >= 8
#include <rocksdb/advanced_cache.h>
#endif

#include <algorithm>
#include <string>
#include <utility>

namespace kindred {

namespace {

// Enough for about 25 million small records. It bounds what a restart with a smaller cache pins.
constexpr size_t kPinnedBytesMax = 64u << 20;

rocksdb::BlockBasedTableOptions WithoutPartitions(rocksdb::BlockBasedTableOptions options) {
  options.partition_filters = false;
  options.index_type = rocksdb::BlockBasedTableOptions::kBinarySearch;
  return options;
}

// RocksDB 7.8 cannot change these options of an open database, so there is a factory for each form.
class RecordTables : public rocksdb::TableFactory {
 public:
  explicit RecordTables(const rocksdb::BlockBasedTableOptions& partitioned)
      : cache_(partitioned.block_cache),
        partitioned_(rocksdb::NewBlockBasedTableFactory(partitioned)),
        whole_(rocksdb::NewBlockBasedTableFactory(WithoutPartitions(partitioned))) {}

  const char* Name() const override { return "kindred.RecordTables"; }
  // By these two RocksDB finds the block cache, and compacts old files periodically.
  const Customizable* Inner() const override { return partitioned_.get(); }
  bool IsInstanceOf(const std::string& name) const override {
    return name == Name() || partitioned_->IsInstanceOf(name);
  }
  bool IsDeleteRangeSupported() const override { return true; }
#if ROCKSDB_MAJOR * 100 + ROCKSDB_MINOR >= 908
  std::unique_ptr<TableFactory> Clone() const override {
    return std::make_unique<RecordTables>(*this);
  }
#endif

  using TableFactory::NewTableReader;
  rocksdb::Status NewTableReader(const rocksdb::ReadOptions& read,
                                 const rocksdb::TableReaderOptions& options,
                                 std::unique_ptr<rocksdb::RandomAccessFileReader>&& file,
                                 uint64_t bytes, std::unique_ptr<rocksdb::TableReader>* reader,
                                 bool prefetches) const override {
    return partitioned_->NewTableReader(read, options, std::move(file), bytes, reader, prefetches);
  }

  rocksdb::TableBuilder* NewTableBuilder(const rocksdb::TableBuilderOptions& options,
                                         rocksdb::WritableFileWriter* file) const override {
    const bool has_room =
        cache_->GetPinnedUsage() < std::min(cache_->GetCapacity() / 3 * 2, kPinnedBytesMax);
    return (has_room ? whole_ : partitioned_)->NewTableBuilder(options, file);
  }

 private:
  const std::shared_ptr<rocksdb::Cache> cache_;
  const std::shared_ptr<TableFactory> partitioned_, whole_;
};

}  // namespace

std::shared_ptr<rocksdb::TableFactory> NewRecordTables(
    rocksdb::BlockBasedTableOptions partitioned) {
  partitioned.metadata_cache_options.unpartitioned_pinning = rocksdb::PinningTier::kAll;
  return std::make_shared<RecordTables>(partitioned);
}

}  // namespace kindred
