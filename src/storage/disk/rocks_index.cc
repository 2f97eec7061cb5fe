#include "disk/rocks_index.h"

#include "disk/page_reader.h"

namespace kindred {
namespace {

constexpr size_t kListingBytesAtOnce = 4096;  // about a hundred bodies

absl::Status AsAbslStatus(const rocksdb::Status& status) {
  if (status.ok() || status.IsNotFound()) return {};
  return status.IsCorruption() ? absl::DataLossError(status.ToString())
                               : absl::UnavailableError(status.ToString());
}

}  // namespace

absl::Status RocksIndex::Get(Column column, std::string_view key, std::string* value) {
  value->clear();
  if (keys_ != nullptr && column == Column::kRecords && !keys_->MayHave(key)) return {};
  rocksdb::ReadOptions options;
  options.snapshot = snapshot_;
  return AsAbslStatus(database_.db()->Get(options, database_.HandleOf(column), key, value));
}

absl::Status RocksIndex::ScanListings(const std::string& from, const std::string& until,
                                      Page* page) {
  const ScanRequest request{
      .column = kLogColumn, .from = from, .until = until, .bytes_max = kListingBytesAtOnce};
  return AsAbslStatus(
      PageReader(*database_.db(), database_.HandleOf(kLogColumn), request).Read(page, snapshot_));
}

rocksdb::Status AsRocksStatus(const absl::Status& status) {
  if (status.ok()) return {};
  const std::string text(status.message());
  if (absl::IsDataLoss(status)) return rocksdb::Status::Corruption(text);
  return absl::IsResourceExhausted(status) ? rocksdb::Status::NoSpace(text)
                                           : rocksdb::Status::IOError(text);
}

}  // namespace kindred
