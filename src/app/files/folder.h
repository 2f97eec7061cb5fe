// What backups, exports and imports need of a place that holds files, be it a disk
// (files/local_folder.h) or a bucket (s3/s3_folder.h).
//
// Errors are sentences for the user. All calls block; each object is of one thread at a time.
#ifndef KINDRED_FILES_FOLDER_H_
#define KINDRED_FILES_FOLDER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"

namespace kindred {

using ByteSink = std::function<absl::Status(std::string_view bytes)>;
using OnWarning = std::function<void(std::string_view sentence)>;

class ReadableFile {
 public:
  virtual ~ReadableFile() = default;

  const std::string& path() const { return path_; }
  uint64_t size() const { return size_; }
  // Returns the part of `buffer` that it has filled, which is all of it unless the file ends.
  absl::StatusOr<std::string_view> Read(uint64_t offset, std::span<char> buffer);

 protected:
  ReadableFile(std::string path, uint64_t size) : path_(std::move(path)), size_(size) {}

 private:
  // Returns the number of bytes. REQUIRES: the range is within the file, and is not empty
  virtual absl::StatusOr<size_t> ReadSome(uint64_t offset, std::span<char> buffer) = 0;

  const std::string path_;
  const uint64_t size_;
};

// It is either complete or absent, whenever the process ends.
class WritableFile {
 public:
  // Discards it unless it is committed.
  virtual ~WritableFile() = default;

  virtual absl::Status Append(std::string_view bytes) = 0;
  // Makes it durable, and gives it its name.
  virtual absl::Status Commit() = 0;
};

class Folder {
 public:
  virtual ~Folder() = default;

  const std::string& path() const { return path_; }
  std::string PathOf(const std::string& name) const;

  // The names of its files, in any order.
  virtual absl::StatusOr<std::vector<std::string>> List() = 0;
  virtual absl::StatusOr<std::unique_ptr<ReadableFile>> Open(const std::string& name) = 0;

  // Makes the folder if it is missing, and keeps other writers out until this object is destroyed.
  // AlreadyExists: another process has the lock.
  virtual absl::Status Lock(const OnWarning& on_warning) = 0;
  // Aborted: the lock has been lost. In a bucket that happens to a process that stalls.
  virtual absl::Status ConfirmLock() = 0;
  // It discards what an interrupted writer has left of that file. The folder outlives the result.
  // REQUIRES: it is locked, and has no such file
  virtual absl::StatusOr<std::unique_ptr<WritableFile>> Create(const std::string& name) = 0;
  // A missing file is no error. REQUIRES: it is locked
  virtual absl::Status Remove(const std::string& name) = 0;

 protected:
  static constexpr char kLockName[] = "lock";

  explicit Folder(std::string path) : path_(std::move(path)) {}

 private:
  const std::string path_;
};

}  // namespace kindred

#endif  // KINDRED_FILES_FOLDER_H_
