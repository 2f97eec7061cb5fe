#ifndef KINDRED_FOLLOW_SPOOL_H_
#define KINDRED_FOLLOW_SPOOL_H_

// A queue of bytes in unnamed temporary files. A file is freed when it has been read, or when the
// process ends. One thread writes and another reads.

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "base/mutex.h"

namespace kindred {

class Spool {
 public:
  // A new file is begun in `dir` when the last one has `file_bytes`.
  Spool(std::string dir, uint64_t file_bytes) : dir_(std::move(dir)), file_bytes_(file_bytes) {}
  ~Spool();

  absl::Status Write(std::string_view bytes);
  // The reader gets this error after the last byte.
  void Close(absl::Status why);

  // The next bytes; empty if none come in time.
  absl::StatusOr<std::string> Read(std::chrono::milliseconds wait);
  uint64_t unread_bytes() const;

 private:
  struct File {
    int fd = -1;
    uint64_t written = 0;
    uint64_t read = 0;
  };

  absl::Status FileError() const;

  const std::string dir_;
  const uint64_t file_bytes_;

  mutable Mutex mutex_;
  std::condition_variable_any changed_;
  std::deque<File> files_ GUARDED_BY(mutex_);
  uint64_t unread_bytes_ GUARDED_BY(mutex_) = 0;
  absl::Status closed_ GUARDED_BY(mutex_);
};

}  // namespace kindred

#endif  // KINDRED_FOLLOW_SPOOL_H_
