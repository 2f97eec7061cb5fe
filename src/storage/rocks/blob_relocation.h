// Moves the live blobs out of chosen blob files, so that RocksDB deletes those files.
//
// RocksDB's own garbage collection takes only the oldest files, which may be cold data without any
// garbage. Here the keys that refer to the chosen files are listed first. The compaction filter
// (rocks/background_pace.h) then "changes" the value of each to itself, and RocksDB writes it to a
// new blob file. A wrong list costs time or space, but cannot change any data.
//
// A value on the stack of one thread. It applies to the compactions which that thread runs while it
// lives, that is, to DB::CompactFiles without subcompactions.
#ifndef KINDRED_ROCKS_BLOB_RELOCATION_H_
#define KINDRED_ROCKS_BLOB_RELOCATION_H_

#include <rocksdb/db.h>

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "absl/container/flat_hash_set.h"

namespace kindred {

class BlobRelocation {
 public:
  using Files = std::map<uint64_t, std::string>;  // paths, by file number

  // `files` outlives it. Its keys begin at `from`.
  BlobRelocation(const Files& files, std::string from);
  ~BlobRelocation();
  BlobRelocation(const BlobRelocation&) = delete;
  BlobRelocation& operator=(const BlobRelocation&) = delete;

  // Of this thread; null if it has none.
  static const BlobRelocation* Current();

  // Looks at a few more keys, up to and with `last`. The kernel begins to read their blobs.
  rocksdb::Status ListMore(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* column,
                           const std::string& last);

  bool Moves(std::string_view key) const { return keys_.contains(AsKey(key)); }
  bool empty() const { return keys_.empty(); }
  uint64_t bytes() const { return bytes_; }
  const std::string& from() const { return from_; }
  // The first key that it has not looked at.
  const std::string& next() const { return next_; }

 private:
  static absl::string_view AsKey(std::string_view key) { return {key.data(), key.size()}; }
  void Add(const std::string& key, std::string_view blob_index);

  const Files& files_;
  const std::string from_;
  std::string next_;
  absl::flat_hash_set<std::string> keys_;
  uint64_t bytes_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_ROCKS_BLOB_RELOCATION_H_
