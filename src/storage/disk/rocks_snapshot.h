// A snapshot of one column of RocksDB. All of its scans share one iterator, and fill the block
// cache.
//
// A value on the stack of one worker, within a Database::Read.
#ifndef KINDRED_DISK_ROCKS_SNAPSHOT_H_
#define KINDRED_DISK_ROCKS_SNAPSHOT_H_

#include <rocksdb/db.h>
#include <rocksdb/snapshot.h>

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "store/store.h"

namespace kindred {

class RocksSnapshot final : public ColumnSnapshot {
 public:
  RocksSnapshot(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* column);
  RocksSnapshot(const RocksSnapshot&) = delete;

  // Calls `read`, which the first error ends.
  rocksdb::Status Run(Store::ReadSnapshot read);
  // About how many blocks it has read.
  uint64_t blocks() const;

  bool Get(std::string_view key, std::string* value) override;
  void Scan(std::string_view from, std::string_view until, Visit visit) override;

 private:
  rocksdb::DB& db_;
  rocksdb::ColumnFamilyHandle* const column_;
  rocksdb::ManagedSnapshot snapshot_;
  rocksdb::ReadOptions options_;
  rocksdb::Slice until_;  // the iterator points to it
  std::unique_ptr<rocksdb::Iterator> iterator_;
  uint64_t seeks_ = 0;
  uint64_t bytes_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_DISK_ROCKS_SNAPSHOT_H_
