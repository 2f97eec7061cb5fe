// Appends bodies to the value log. The commit thread has one, and the reclaimer another, so that
// bodies which have outlived a segment do not lie among new ones again.
//
// Add only chooses the place, and cannot fail. All bytes are kept until they are synced: after an
// error, the next Write brings them to the same places again.
//
// Threads: its owner's, but SyncWritten is for any.
#ifndef KINDRED_VLOG_APPENDER_H_
#define KINDRED_VLOG_APPENDER_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "base/mutex.h"
#include "store/store.h"
#include "vlog/place.h"
#include "vlog/value_log.h"

namespace kindred {

// What a commit has to store about appended bodies.
struct Appended {
  std::vector<Entry> listings;
  std::vector<SegmentChange> changes;
  std::vector<uint64_t> sealed;
};

class Appender {
 public:
  explicit Appender(ValueLog& log) : log_(log) {}

  // `encode` appends at most `bytes_max`, as EncodeBody does.
  using Encode = absl::FunctionRef<void(std::string* out)>;
  BodyPlace Add(std::string_view key, size_t bytes_max, Encode encode);
  // About so much will be added next.
  void Expect(size_t bytes) { expected_bytes_ = bytes; }
  // The next body begins a segment.
  void Seal();
  // Since the last call.
  Appended TakeAppended();

  absl::Status Write(bool sync);
  absl::Status SyncWritten();
  // Forgets what is not synced. REQUIRES: no commit refers to it
  void Abandon();
  size_t unsynced_bytes() const { return unsynced_bytes_; }

 private:
  struct Extent {
    ValueLog::Begun file;
    uint64_t offset = 0;
    std::string bytes = {};
    std::string listing = {};
    bool is_padded = false;  // on the disk
  };

  Extent& ExtentFor(size_t bytes_max);
  absl::Status WriteExtent(Extent& extent, bool sync);

  ValueLog& log_;
  ValueLog::Begun open_;  // the segment 0: none
  uint64_t end_ = 0;      // in it
  std::vector<uint64_t> sealed_;
  std::vector<Extent> extents_;  // that are not synced
  size_t taken_ = 0;             // of those
  size_t written_ = 0;           // likewise
  size_t unsynced_bytes_ = 0;
  size_t expected_bytes_ = 0;

  Mutex mutex_;
  std::vector<uint64_t> dirty_ GUARDED_BY(mutex_);
  absl::Status failure_ GUARDED_BY(mutex_);  // of a sync, until all is written again
};

}  // namespace kindred

#endif  // KINDRED_VLOG_APPENDER_H_
