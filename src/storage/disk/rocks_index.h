// RocksDB as the value log sees it (vlog/log_disk.h).
//
// A value on the stack of the commit thread, or within a Database::Read.
#ifndef KINDRED_DISK_ROCKS_INDEX_H_
#define KINDRED_DISK_ROCKS_INDEX_H_

#include <rocksdb/db.h>

#include <string>
#include <string_view>

#include "disk/database.h"
#include "disk/stored_keys.h"
#include "vlog/log_disk.h"

namespace kindred {

class RocksIndex final : public BodyIndex {
 public:
  // `keys`, if given, spares it most look-ups of absent records.
  explicit RocksIndex(const Database& database, const rocksdb::Snapshot* snapshot = nullptr,
                      const StoredKeys* keys = nullptr)
      : database_(database), snapshot_(snapshot), keys_(keys) {}

  absl::Status Get(Column column, std::string_view key, std::string* value) override;
  absl::Status ScanListings(const std::string& from, const std::string& until, Page* page) override;

 private:
  const Database& database_;
  const rocksdb::Snapshot* const snapshot_;
  const StoredKeys* const keys_;
};

}  // namespace kindred

#endif  // KINDRED_DISK_ROCKS_INDEX_H_
