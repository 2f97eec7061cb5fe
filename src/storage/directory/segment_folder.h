// The segments of the value log, as files `NNNNNN.vlog` in the data directory. Read goes through
// the page cache. Within a PageCacheOnly scope (rocks/page_cache_reads.h), one that would wait is
// refused. The larger the log is beside memory, the more it uses direct I/O, where the file system
// has that.
//
// Threads: any, but one writer for a segment.
#ifndef KINDRED_DIRECTORY_SEGMENT_FOLDER_H_
#define KINDRED_DIRECTORY_SEGMENT_FOLDER_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "vlog/log_disk.h"
#include "vlog/value_log.h"

namespace kindred {

// What goes past the page cache. Writes do so only if they are synced at once.
enum class Bypass {
  kHugeWrites,   // it can hold the whole log
  kLargeWrites,  // they would push out what is read
  kAll,          // it would cost more than it saves; the reads are those of disk/direct_loads.h
};

class SegmentFolder final : public SegmentFiles {
 public:
  // Beyond `open_max` it closes files again, but none that is to be synced. Each has two
  // descriptors.
  SegmentFolder(std::string dir, size_t open_max) : dir_(std::move(dir)), open_max_(open_max) {}

  absl::StatusOr<SegmentFileSizes> List() const;
  std::string PathOf(uint64_t segment) const;

  bool bypasses_cache() const override { return bypass_ == Bypass::kAll; }
  void set_bypass(Bypass bypass) { bypass_ = bypass; }
  // It stays open while it is held. Null: the segment is not open, or has no direct I/O.
  std::shared_ptr<const int> DirectDescriptor(uint64_t segment) const;

  absl::Status Create(uint64_t segment, uint64_t reused) override;
  absl::Status Write(uint64_t segment, uint64_t offset, std::string_view bytes) override;
  absl::Status WriteToSync(uint64_t segment, uint64_t offset, std::string_view bytes) override;
  absl::Status Sync(uint64_t segment) override;
  absl::Status Read(const BodyPlace& place, char* into) override;
  void Prefetch(const BodyPlace& place) override;
  std::string_view ReadDirectly(const BodyPlace& span) override;
  void Uncache(uint64_t segment) override;
  void Truncate(uint64_t segment, uint64_t bytes) override;

 private:
  struct File;

  std::shared_ptr<File> FindOpen(uint64_t segment) const;
  // Null: see errno.
  std::shared_ptr<File> Open(uint64_t segment, int flags = 0);
  void Close(uint64_t segment);
  size_t WriteDirectly(File& file, uint64_t offset, std::string_view bytes);
  absl::Status ErrorOf(std::string_view action, uint64_t segment) const;

  const std::string dir_;
  const size_t open_max_;
  std::atomic<Bypass> bypass_{Bypass::kHugeWrites};
  mutable SharedMutex mutex_;
  absl::flat_hash_map<uint64_t, std::shared_ptr<File>> open_ GUARDED_BY(mutex_);
};

}  // namespace kindred

#endif  // KINDRED_DIRECTORY_SEGMENT_FOLDER_H_
