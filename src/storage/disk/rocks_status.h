// The value log's errors (vlog/log_disk.h) as RocksDB's, by which the store goes, and back.
#ifndef KINDRED_DISK_ROCKS_STATUS_H_
#define KINDRED_DISK_ROCKS_STATUS_H_

#include <rocksdb/status.h>

#include <string>

#include "absl/status/status.h"

namespace kindred {

inline rocksdb::Status AsRocksStatus(const absl::Status& status) {
  if (status.ok()) return {};
  const std::string text(status.message());
  if (absl::IsDataLoss(status)) return rocksdb::Status::Corruption(text);
  return absl::IsResourceExhausted(status) ? rocksdb::Status::NoSpace(text)
                                           : rocksdb::Status::IOError(text);
}

// NotFound is no error.
inline absl::Status AsLogStatus(const rocksdb::Status& status) {
  if (status.ok() || status.IsNotFound()) return {};
  return status.IsCorruption() ? absl::DataLossError(status.ToString())
                               : absl::UnavailableError(status.ToString());
}

}  // namespace kindred

#endif  // KINDRED_DISK_ROCKS_STATUS_H_
