#include "rocks/index_deletions.h"

#include "rocks/properties.h"
#include "store/keys.h"

namespace kindred {

namespace {

constexpr char kIndexDeletionsName[] = "kindred.CompactOnIndexDeletion";
constexpr uint64_t kDeletionsMin = 8192;
constexpr uint64_t kEntriesPerDeletionMax = 8;

class IndexDeletionCollector final : public rocksdb::TablePropertiesCollector {
 public:
  const char* Name() const override { return kIndexDeletionsName; }
  rocksdb::Status AddUserKey(const rocksdb::Slice& key, const rocksdb::Slice&,
                             rocksdb::EntryType type, rocksdb::SequenceNumber, uint64_t) override {
    has_range_ = has_range_ || type == rocksdb::kEntryRangeDeletion;
    if (!key.starts_with(kStaleMarkPrefix))
      ++(type == rocksdb::kEntryDelete ? deletions_ : others_);
    return rocksdb::Status::OK();
  }
  rocksdb::Status Finish(rocksdb::UserCollectedProperties*) override {
    return rocksdb::Status::OK();
  }
  rocksdb::UserCollectedProperties GetReadableProperties() const override { return {}; }
  bool NeedCompact() const override {
    return has_range_ || deletions_ > kDeletionsMin + 2 * others_;
  }

 private:
  bool has_range_ = false;
  uint64_t deletions_ = 0;
  uint64_t others_ = 0;
};

class IndexDeletionCollectors final : public rocksdb::TablePropertiesCollectorFactory {
 public:
  const char* Name() const override { return kIndexDeletionsName; }
  rocksdb::TablePropertiesCollector* CreateTablePropertiesCollector(Context) override {
    return new IndexDeletionCollector;
  }
};

}  // namespace

std::shared_ptr<rocksdb::TablePropertiesCollectorFactory> NewCompactOnIndexDeletion() {
  return std::make_shared<IndexDeletionCollectors>();
}

bool HasManyDeletions(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* column) {
  using Properties = rocksdb::DB::Properties;
  uint64_t entries = 0;  // in tables, which is what a merge costs
  uint64_t deletions = IntProperty(db, column, Properties::kNumDeletesActiveMemTable);
  deletions += IntProperty(db, column, Properties::kNumDeletesImmMemTables);
  rocksdb::TablePropertiesCollection tables;
  if (!db.GetPropertiesOfAllTables(column, &tables).ok()) return false;
  for (const auto& [name, table] : tables) {
    entries += table->num_entries;
    deletions += table->num_deletions;
  }
  return deletions > kDeletionsMin + entries / kEntriesPerDeletionMax;
}

}  // namespace kindred
