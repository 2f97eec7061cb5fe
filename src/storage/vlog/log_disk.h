// What the value log needs of the disk: its segment files, and RocksDB's entries. The server has
// directory/segment_folder.h and disk/rocks_index.h, and the seeded test a disk that loses writes.
//
// Errors: DataLoss is damage, ResourceExhausted a full disk. Any thread; all calls may block.
#ifndef KINDRED_VLOG_LOG_DISK_H_
#define KINDRED_VLOG_LOG_DISK_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "base/rule.h"
#include "store/store.h"
#include "vlog/place.h"

namespace kindred {

inline constexpr size_t kFilePageBytes = 4096;
inline uint64_t DownToPage(uint64_t offset) { return offset / kFilePageBytes * kFilePageBytes; }
inline uint64_t UpToPage(uint64_t offset) { return DownToPage(offset + kFilePageBytes - 1); }

class SegmentFiles {
 public:
  virtual ~SegmentFiles() = default;

  // Makes the name durable. The file is that of the segment `reused`, with its bytes; 0: a new one.
  // It may be called again.
  virtual absl::Status Create(uint64_t segment, uint64_t reused) = 0;
  virtual absl::Status Write(uint64_t segment, uint64_t offset, std::string_view bytes) = 0;
  // The same, where a Sync follows at once.
  virtual absl::Status WriteToSync(uint64_t segment, uint64_t offset, std::string_view bytes) {
    return Write(segment, offset, bytes);
  }
  // After an error, what was written since the last sync may be lost.
  virtual absl::Status Sync(uint64_t segment) = 0;
  // Fills `into`, which has `place.bytes`. DataLoss: the file is missing, or shorter.
  virtual absl::Status Read(const BodyPlace& place, char* into) = 0;
  // A hint that Read follows.
  virtual void Prefetch(const BodyPlace& /*place*/) {}
  // Then ReadDirectly is cheaper than Read.
  virtual bool bypasses_cache() const { return false; }
  // As much of it as can be had at once, which may be nothing. Valid until the thread's next write.
  virtual std::string_view ReadDirectly(const BodyPlace& /*span*/) { return {}; }
  // The next reads of what is not waiting for a sync come from the device.
  virtual void Uncache(uint64_t segment) = 0;
  // With 0 bytes the file is deleted.
  virtual void Truncate(uint64_t segment, uint64_t bytes) = 0;
};

// Sees all commits that are written, synced or not; or a snapshot of them.
class BodyIndex {
 public:
  // An empty value is none.
  virtual absl::Status Get(Column column, std::string_view key, std::string* value) = 0;
  // The first few listings of the range.
  virtual absl::Status ScanListings(const std::string& from, const std::string& until,
                                    Page* page) = 0;

 protected:
  ~BodyIndex() = default;
};

// The seeded test turns each off, to see that it notices.
struct LogRules {
  Rule sync_bodies_first;     // before the commit that has their places is synced
  Rule cut_at_missing_body;   // a start replays no commit from there on
  Rule write_again;           // what a failed sync may have lost
  Rule check_on_device;       // a start does not trust the cache, which may still have that
  Rule checksum_has_place;    // so the old bytes of a reused file are no body
  Rule check_moves;           // a move is dropped if the key has another body by then
  Rule ask_headers;           // they decide that a body is dead, and no count does
  Rule free_after_sync;       // of the commits that have emptied the segment
  Rule free_after_snapshots;  // that may refer to it
  Rule check_after_mending;   // which may have undone what the reclaimer has seen
};

}  // namespace kindred

#endif  // KINDRED_VLOG_LOG_DISK_H_
