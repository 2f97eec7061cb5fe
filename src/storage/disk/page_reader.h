// Reads a page of a column. RocksDB's iterators pass over what is deleted one by one, and where
// millions of keys have just gone that takes seconds. So an iterator of the records is stopped
// after many deleted keys. It goes on where the request skips to, or the page ends if it has taken
// long.
#ifndef KINDRED_DISK_PAGE_READER_H_
#define KINDRED_DISK_PAGE_READER_H_

#include <rocksdb/db.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "store/store.h"
#include "vlog/body_reader.h"

namespace kindred {

class PageReader {
 public:
  // All of them outlive it. `skipped_max`: more deleted keys than this beside each other are many.
  PageReader(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* column, const ScanRequest& request,
             uint64_t skipped_max = 50'000)
      : db_(db), column_(column), request_(request), skipped_max_(skipped_max) {}

  // Where the bodies of headers are (store/header.h).
  struct Bodies {
    rocksdb::ColumnFamilyHandle* column;  // of format 6
    BodyReader& log;
  };
  // With `bodies`, each header gets its body. That REQUIRES a snapshot. Without, it keeps its
  // locator (vlog/place.h).
  rocksdb::Status Read(Page* page, const rocksdb::Snapshot* snapshot = nullptr,
                       const Bodies* bodies = nullptr);
  // Read without bodies, for a loop. Incomplete: `tier` lacks a block, many keys are deleted, or it
  // is `late`.
  using Time = std::chrono::steady_clock::time_point;
  rocksdb::Status TryRead(Page* page, rocksdb::ReadTier tier, Time late);

 private:
  std::unique_ptr<rocksdb::Iterator> NewIterator(rocksdb::ReadTier tier, uint64_t skipped_max);
  rocksdb::Status ReadEntries(Page* page);
  rocksdb::Status ReadFrom(std::string* from, rocksdb::Iterator& it, Page* page);
  rocksdb::Status AddBody(Page* page);
  // Empty: `key` is to be read.
  std::string TargetOf(std::string_view key) const;

  rocksdb::DB& db_;
  rocksdb::ColumnFamilyHandle* const column_;
  const ScanRequest& request_;
  const uint64_t skipped_max_;
  const rocksdb::Slice end_{request_.until};
  Time late_ = Time::max();
  const rocksdb::Snapshot* snapshot_ = nullptr;
  const Bodies* bodies_ = nullptr;
  std::unique_ptr<rocksdb::Iterator> old_bodies_;
  std::vector<std::pair<size_t, Locator>> logged_;  // by their places in the page
  size_t entries_ = 0, bytes_ = 0;                  // that were read, taken or not
  uint16_t last_slot_ = 0;                          // of those
};

}  // namespace kindred

#endif  // KINDRED_DISK_PAGE_READER_H_
