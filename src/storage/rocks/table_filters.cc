#include "rocks/table_filters.h"

namespace kindred {
namespace {

// False alarms: one look-up in a hundred, and one in two thousand.
constexpr double kLastLevelBits = 10;
constexpr double kOtherBits = 16;

// The filters are RocksDB's own, and each says how dense it is: any Kindred reads them.
class TableFilters : public rocksdb::FilterPolicy {
 public:
  const char* Name() const override { return "kindred.TableFilters"; }
  const char* CompatibilityName() const override { return last_level_->CompatibilityName(); }
  rocksdb::FilterBitsBuilder* GetBuilderWithContext(
      const rocksdb::FilterBuildingContext& context) const override {
    const auto& filters = context.is_bottommost ? last_level_ : others_;
    return filters->GetBuilderWithContext(context);
  }
  rocksdb::FilterBitsReader* GetFilterBitsReader(const rocksdb::Slice& contents) const override {
    return last_level_->GetFilterBitsReader(contents);
  }

 private:
  const std::unique_ptr<const rocksdb::FilterPolicy> last_level_{
      rocksdb::NewBloomFilterPolicy(kLastLevelBits)};
  const std::unique_ptr<const rocksdb::FilterPolicy> others_{
      rocksdb::NewBloomFilterPolicy(kOtherBits)};
};

}  // namespace

std::shared_ptr<const rocksdb::FilterPolicy> MakeTableFilters() {
  return std::make_shared<TableFilters>();
}

}  // namespace kindred
