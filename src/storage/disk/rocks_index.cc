#include "disk/rocks_index.h"

#include "disk/page_reader.h"
#include "disk/rocks_status.h"

namespace kindred {
namespace {

constexpr size_t kListingBytesAtOnce = 4096;  // about a hundred bodies

}  // namespace

absl::Status RocksIndex::Get(Column column, std::string_view key, std::string* value) {
  value->clear();
  if (keys_ != nullptr && column == Column::kRecords && !keys_->MayHave(key)) return {};
  rocksdb::ReadOptions options;
  options.snapshot = snapshot_;
  return AsLogStatus(database_.db()->Get(options, database_.HandleOf(column), key, value));
}

absl::Status RocksIndex::ScanListings(const std::string& from, const std::string& until,
                                      Page* page) {
  const ScanRequest request{
      .column = kLogColumn, .from = from, .until = until, .bytes_max = kListingBytesAtOnce};
  return AsLogStatus(
      PageReader(*database_.db(), database_.HandleOf(kLogColumn), request).Read(page, snapshot_));
}

}  // namespace kindred
