#ifndef KINDRED_ROCKS_TABLES_ALONE_H_
#define KINDRED_ROCKS_TABLES_ALONE_H_

// A closed database, opened to be read without what its logs hold; and which of the logs RocksDB
// would read. Earlier ones are leftovers, which a crash has kept from being removed. Blocks on the
// disk, and changes nothing. One thread.

#include <rocksdb/db.h>
#include <rocksdb/wal_filter.h>

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace kindred {

class TablesAlone : private rocksdb::WalFilter {
 public:
  TablesAlone(const std::string& dir, rocksdb::DBOptions options,
              const std::vector<rocksdb::ColumnFamilyDescriptor>& columns);
  ~TablesAlone() override;
  TablesAlone(const TablesAlone&) = delete;
  TablesAlone& operator=(const TablesAlone&) = delete;

  const rocksdb::Status& status() const { return status_; }
  // REQUIRES: status().ok()
  rocksdb::DB& db() const { return *db_; }
  const std::vector<rocksdb::ColumnFamilyHandle*>& handles() const { return handles_; }

  // The first log that any column needs, or this one. 0, for all, where RocksDB cannot tell.
  uint64_t FirstLog() const;
  uint64_t FirstLogOf(const rocksdb::ColumnFamilyHandle& column) const;

 private:
  // It is told the numbers before any log is read, and then has RocksDB read none.
  void ColumnFamilyLogNumberMap(const std::map<uint32_t, uint64_t>& by_column,
                                const std::map<std::string, uint32_t>&) override {
    first_logs_ = by_column;
  }
  WalProcessingOption LogRecordFound(unsigned long long, const std::string&,
                                     const rocksdb::WriteBatch&, rocksdb::WriteBatch*,
                                     bool*) override {
    return WalProcessingOption::kStopReplay;
  }
  const char* Name() const override { return "kindred.TablesAlone"; }

  std::map<uint32_t, uint64_t> first_logs_;  // by column
  rocksdb::Status status_;
  std::unique_ptr<rocksdb::DB> db_;
  std::vector<rocksdb::ColumnFamilyHandle*> handles_;
};

}  // namespace kindred

#endif  // KINDRED_ROCKS_TABLES_ALONE_H_
