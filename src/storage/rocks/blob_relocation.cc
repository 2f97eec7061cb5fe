#include "rocks/blob_relocation.h"

#include <fcntl.h>
#include <rocksdb/utilities/debug.h>
#include <unistd.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/check.h"

namespace kindred {

namespace {

// RocksDB's stored formats (db/dbformat.h, db/blob/blob_index.h, db/blob/blob_log_format.h):
//
//   blob index  := u8(1) varint(file number) varint(offset of the value) varint(its size) ...
//   blob record := header key value
constexpr int kBlobIndexType = 0x11;
constexpr uint8_t kPlainBlobIndex = 1;
constexpr uint64_t kBlobHeaderBytes = 32;

constexpr size_t kVersionsAtOnce = 256;
// A blob file is in the order of its keys. The blobs that begin in one such window are one read.
constexpr uint64_t kReadWindowBytes = 256u << 10;
constexpr uint64_t kReadAheadBytes = 128u << 10;  // more would hold up the syncs of the log

thread_local BlobRelocation* current_relocation = nullptr;

// A compaction reads one blob at a time, which would leave the device mostly idle.
void StartReading(const std::string& path, uint64_t offset, uint64_t bytes) {
  const int descriptor = open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (descriptor < 0) return;
  posix_fadvise(descriptor, static_cast<off_t>(offset), static_cast<off_t>(bytes),
                POSIX_FADV_WILLNEED);
  close(descriptor);
}

}  // namespace

BlobRelocation::BlobRelocation(const Files& files, std::string from)
    : files_(files), from_(std::move(from)), next_(from_) {
  CHECK(current_relocation == nullptr);
  current_relocation = this;
}

BlobRelocation::~BlobRelocation() { current_relocation = nullptr; }

BlobRelocation* BlobRelocation::Current() { return current_relocation; }

rocksdb::Status BlobRelocation::ListMore(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* column,
                                         const std::string& last) {
  std::vector<rocksdb::KeyVersion> versions;
  rocksdb::Status status =
      rocksdb::GetAllKeyVersions(&db, column, next_, last, kVersionsAtOnce, &versions);
  if (!status.ok()) return status;
  for (const rocksdb::KeyVersion& version : versions) {
    if (version.type == kBlobIndexType) Add(version.user_key, version.value);
  }
  if (versions.size() < kVersionsAtOnce) {
    next_ = last + '\0';
    return status;
  }
  next_ = versions.back().user_key;  // which may have older versions
  if (next_ == versions.front().user_key) {
    // To move the blob of a hot key in vain costs less than to list all of its versions.
    keys_.emplace(next_, bytes_);
    next_ += '\0';
  }
  return status;
}

void BlobRelocation::Add(const std::string& key, std::string_view blob_index) {
  ByteReader in(blob_index);
  if (in.U8() != kPlainBlobIndex) return;
  const auto file = files_.find(in.Varint());
  const uint64_t offset = in.Varint(), size = in.Varint(), head = kBlobHeaderBytes + key.size();
  if (!in.ok() || file == files_.end() || !keys_.emplace(key, bytes_).second) return;
  const uint64_t begin = offset - head;
  const auto [last, is_first] = last_extent_.try_emplace(file->first);
  if (is_first || extents_[last->second].begin / kReadWindowBytes != begin / kReadWindowBytes) {
    last->second = extents_.size();
    extents_.push_back({&file->second, begin, begin, bytes_});
  }
  Extent& extent = extents_[last->second];
  extent.end = std::max(extent.end, offset + size);
  bytes_ += head + size;
}

void BlobRelocation::ReadAhead(std::string_view key) {
  const uint64_t until = keys_.at(AsKey(key)) + kReadAheadBytes;
  for (; requested_ < extents_.size() && extents_[requested_].listed_before < until; ++requested_) {
    const Extent& extent = extents_[requested_];
    StartReading(*extent.path, extent.begin, extent.end - extent.begin);
  }
}

}  // namespace kindred
