#include "rocks/index_deletions.h"

#include "store/keys.h"

namespace kindred {

namespace {

constexpr char kIndexDeletionsName[] = "kindred.CompactOnIndexDeletion";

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
  static constexpr uint64_t kDeletionsMin = 8192;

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

}  // namespace kindred
