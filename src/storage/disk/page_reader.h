// Reads a page of a column. RocksDB's iterators pass over what is deleted one by one, and where
// millions of keys have just gone that takes seconds: so then the records are read some slots at a
// time, and the page ends when it has taken long enough.
#ifndef KINDRED_DISK_PAGE_READER_H_
#define KINDRED_DISK_PAGE_READER_H_

#include <rocksdb/db.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "store/store.h"

namespace kindred {

class PageReader {
 public:
  // All of them outlive it. `skipped_max`: more deleted keys than this beside each other are many.
  PageReader(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* column, const ScanRequest& request,
             uint64_t skipped_max = 50'000)
      : db_(db), column_(column), request_(request), skipped_max_(skipped_max) {}

  // With `bodies`, each header gets its body (store/header.h). That REQUIRES a snapshot.
  rocksdb::Status Read(Page* page, const rocksdb::Snapshot* snapshot = nullptr,
                       rocksdb::ColumnFamilyHandle* bodies = nullptr);

 private:
  // Adds what lies in the range; `skipped_max` 0: all of it.
  rocksdb::Status ReadRange(const std::string& from, const std::string& until, uint64_t skipped_max,
                            Page* page);
  rocksdb::Status AppendBody(Entry* entry);

  rocksdb::DB& db_;
  rocksdb::ColumnFamilyHandle* const column_;
  const ScanRequest& request_;
  const uint64_t skipped_max_;
  const rocksdb::Snapshot* snapshot_ = nullptr;
  std::unique_ptr<rocksdb::Iterator> bodies_;
  size_t bytes_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_DISK_PAGE_READER_H_
