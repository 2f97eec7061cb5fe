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
#include <vector>

#include "absl/container/flat_hash_map.h"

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
  static BlobRelocation* Current();

  // Looks at a few more keys, up to and with `last`.
  rocksdb::Status ListMore(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* column,
                           const std::string& last);

  bool Moves(std::string_view key) const { return keys_.contains(AsKey(key)); }
  // The kernel begins to read the blobs of this key and of a few more. REQUIRES: Moves(key)
  void ReadAhead(std::string_view key);
  bool empty() const { return keys_.empty(); }
  uint64_t bytes() const { return bytes_; }
  size_t reads() const { return extents_.size(); }
  const std::string& from() const { return from_; }
  // The first key that it has not looked at.
  const std::string& next() const { return next_; }

 private:
  // Neighbouring blobs of one file, and the garbage between them.
  struct Extent {
    const std::string* path;
    uint64_t begin;
    uint64_t end;
    uint64_t listed_before;  // bytes of blobs
  };

  static absl::string_view AsKey(std::string_view key) { return {key.data(), key.size()}; }
  void Add(const std::string& key, std::string_view blob_index);

  const Files& files_;
  const std::string from_;
  std::string next_;
  absl::flat_hash_map<std::string, uint64_t> keys_;  // with the bytes that are listed before each
  uint64_t bytes_ = 0;
  std::vector<Extent> extents_;                        // in the order of their first keys
  absl::flat_hash_map<uint64_t, size_t> last_extent_;  // by file number
  size_t requested_ = 0;                               // of the extents
};

}  // namespace kindred

#endif  // KINDRED_ROCKS_BLOB_RELOCATION_H_
