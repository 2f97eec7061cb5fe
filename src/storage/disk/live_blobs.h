// Reads the values that are still needed from some blob files, in the order of their keys. Once
// they are written again (disk/rewrite.h), a merge of the levels makes RocksDB delete those files.
// Its own garbage collection takes only the oldest files, and writes only to other blob files.
//
// A key that is missed keeps its file until the next pass. None of this can change any data.
//
// A value on the reclaimer's stack, within a Database::Read. Blocks on the disk.
#ifndef KINDRED_DISK_LIVE_BLOBS_H_
#define KINDRED_DISK_LIVE_BLOBS_H_

#include <rocksdb/db.h>
#include <rocksdb/metadata.h>

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "disk/database.h"
#include "disk/rewrite.h"

namespace kindred {

class LiveBlobs {
 public:
  struct Portion {
    std::vector<Rewrite> rewrites;
    uint64_t bytes = 0;       // of their values
    uint64_t blob_bytes = 0;  // that they take in the files, where they may be compressed
  };

  LiveBlobs(Database& database, Column column, const std::vector<rocksdb::BlobMetaData>& files);

  bool is_at_end() const { return is_listed_ && listed_.empty(); }
  // It ends with the value that reaches `bytes_max`. It takes a few milliseconds, and may be empty.
  Portion Next(uint64_t bytes_max);
  // Of the last value that was passed over because it cannot be read.
  const rocksdb::Status& error() const { return error_; }

 private:
  struct File {
    std::string path;
    uint64_t requested_until = 0;  // the kernel was asked to read it up to here
  };
  struct Listed {
    std::string key;
    uint64_t blob_bytes;
  };

  void ListMore();
  uint64_t ListBlob(const std::string& key, std::string_view blob_index);
  rocksdb::Status Read(const rocksdb::ReadOptions& options, Rewrite* rewrite) const;

  Database& database_;
  const Column column_;
  std::map<uint64_t, File> files_;  // by number
  std::deque<Listed> listed_;       // and not yet read
  std::string next_;                // the first key that has not been looked at
  bool is_listed_ = false;          // there is none
  rocksdb::Status error_;
};

}  // namespace kindred

#endif  // KINDRED_DISK_LIVE_BLOBS_H_
