// Reads RocksDB's figures about a column. Any thread; takes the database's mutex briefly.
#ifndef KINDRED_ROCKS_PROPERTIES_H_
#define KINDRED_ROCKS_PROPERTIES_H_

#include <rocksdb/db.h>

#include <cstdint>
#include <string>

namespace kindred {

// 0 if there is no such property.
inline uint64_t IntProperty(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* column,
                            const std::string& name) {
  uint64_t value = 0;
  return db.GetIntProperty(column, name, &value) ? value : 0;
}

struct ColumnBytes {
  static ColumnBytes Of(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* column) {
    using Properties = rocksdb::DB::Properties;
    if (column == nullptr) return {};
    return {.memtables = IntProperty(db, column, Properties::kCurSizeAllMemTables),
            .tables = IntProperty(db, column, Properties::kLiveSstFilesSize),
            .blobs = IntProperty(db, column, Properties::kLiveBlobFileSize),
            .garbage = IntProperty(db, column, Properties::kLiveBlobFileGarbageSize)};
  }
  uint64_t all() const { return memtables + tables + blobs; }

  uint64_t memtables = 0;
  uint64_t tables = 0;
  uint64_t blobs = 0;
  uint64_t garbage = 0;  // among the blobs, as far as compactions have found it
};

}  // namespace kindred

#endif  // KINDRED_ROCKS_PROPERTIES_H_
