#include "disk/live_blobs.h"

#include <fcntl.h>
#include <rocksdb/snapshot.h>
#include <rocksdb/utilities/debug.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "store/header.h"

namespace kindred {

namespace {

// RocksDB's stored formats (db/dbformat.h, db/blob/blob_index.h, db/blob/blob_log_format.h):
//
//   blob index  := u8(1) varint(file number) varint(offset of the value) varint(its size) ...
//   blob record := header key value
constexpr int kMergeOperandType = 0x2;
constexpr int kBlobIndexType = 0x11;
constexpr uint8_t kPlainBlobIndex = 1;
constexpr uint64_t kBlobHeaderBytes = 32;

constexpr size_t kVersionsPerListing = 256;
constexpr int kListingsPerPortion = 16;
constexpr size_t kRewritesPerPortion = 128;
// A blob file is in the order of its keys, so this much is read at once.
constexpr uint64_t kReadWindowBytes = 256u << 10;
constexpr uint64_t kReadAheadBytes = 512u << 10;  // more would hold up the syncs of the log

void StartReading(const std::string& path, uint64_t offset, uint64_t bytes) {
  const int descriptor = open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (descriptor < 0) return;
  posix_fadvise(descriptor, static_cast<off_t>(offset), static_cast<off_t>(bytes),
                POSIX_FADV_WILLNEED);
  close(descriptor);
}

}  // namespace

LiveBlobs::LiveBlobs(Database& database, Column column,
                     const std::vector<rocksdb::BlobMetaData>& files)
    : database_(database), column_(column) {
  for (const rocksdb::BlobMetaData& file : files)
    files_[file.blob_file_number].path = file.blob_file_path + "/" + file.blob_file_name;
}

LiveBlobs::Portion LiveBlobs::Next(uint64_t bytes_max) {
  rocksdb::ManagedSnapshot snapshot(database_.db());
  rocksdb::ReadOptions options;
  options.snapshot = snapshot.snapshot();
  options.fill_cache = false;
  Portion portion;
  int listings = 0;
  while (!is_at_end() && portion.bytes < bytes_max &&
         portion.rewrites.size() < kRewritesPerPortion) {
    if (listed_.empty()) {
      if (++listings > kListingsPerPortion) break;
      ListMore();
      continue;
    }
    Rewrite rewrite{column_, std::move(listed_.front().key), {}, {}};
    if (const rocksdb::Status status = Read(options, &rewrite); status.ok()) {
      portion.bytes += rewrite.value.size();
      portion.blob_bytes += listed_.front().blob_bytes;
      portion.rewrites.push_back(std::move(rewrite));
    } else if (!status.IsNotFound()) {
      error_ = status;
    }
    listed_.pop_front();
  }
  return portion;
}

// The newest version of a key decides. A patch hides where the value is, so that key is taken too.
void LiveBlobs::ListMore() {
  std::vector<rocksdb::KeyVersion> versions;
  const rocksdb::Status status = rocksdb::GetAllKeyVersions(
      database_.db(), database_.HandleOf(column_), next_, {}, kVersionsPerListing, &versions);
  if (!status.ok()) error_ = status;
  uint64_t requested = 0;
  for (const rocksdb::KeyVersion& version : versions) {
    if (version.user_key < next_) continue;
    if (requested >= kReadAheadBytes) return;
    next_ = version.user_key + '\0';
    if (version.type == kMergeOperandType) listed_.push_back({version.user_key, 0});
    if (version.type == kBlobIndexType) requested += ListBlob(version.user_key, version.value);
  }
  is_listed_ = versions.size() < kVersionsPerListing;
}

// Returns how many bytes the kernel has been asked to read for it.
uint64_t LiveBlobs::ListBlob(const std::string& key, std::string_view blob_index) {
  ByteReader in(blob_index);
  if (in.U8() != kPlainBlobIndex) return 0;
  const auto found = files_.find(in.Varint());
  const uint64_t offset = in.Varint(), size = in.Varint(), head = kBlobHeaderBytes + key.size();
  if (!in.ok() || found == files_.end()) return 0;
  listed_.push_back({key, head + size});
  File& file = found->second;
  if (offset + size <= file.requested_until) return 0;
  const uint64_t begin = std::max(offset - head, file.requested_until);
  file.requested_until = std::max(offset + size, begin + kReadWindowBytes);
  StartReading(file.path, begin, file.requested_until - begin);
  return file.requested_until - begin;
}

rocksdb::Status LiveBlobs::Read(const rocksdb::ReadOptions& options, Rewrite* rewrite) const {
  rocksdb::DB& db = *database_.db();
  rocksdb::Status status =
      db.Get(options, database_.HandleOf(Column::kRecords), rewrite->key, &rewrite->stored);
  if (!status.ok()) return status;
  // A key that has been written since it was listed may have a place in the value log by now.
  if (HasHeader(rewrite->stored) && !IsOnlyHeader(rewrite->stored))
    return rocksdb::Status::NotFound();
  if (column_ == Column::kRecords) {
    rewrite->value = rewrite->stored;
    return status;
  }
  if (!HasHeader(rewrite->stored)) return rocksdb::Status::NotFound();
  return db.Get(options, database_.HandleOf(column_), rewrite->key, &rewrite->value);
}

}  // namespace kindred
