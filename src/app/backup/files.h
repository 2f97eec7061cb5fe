// Files that are either complete or absent, whenever the process ends. Only their owner can read
// them. Errors are sentences for the user. Blocks on the disk; each is of one thread.
#ifndef KINDRED_BACKUP_FILES_H_
#define KINDRED_BACKUP_FILES_H_

#include <string>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"

namespace kindred {

// "PATH cannot be written: No space left on device", by errno.
absl::Status FileError(const std::string& path, std::string_view participle);

class FileDescriptor {
 public:
  explicit FileDescriptor(int fd) : fd_(fd) {}
  FileDescriptor(FileDescriptor&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  ~FileDescriptor();

  int get() const { return fd_; }
  // For libraries that open files themselves.
  std::string path() const { return "/proc/self/fd/" + std::to_string(fd_); }

 private:
  int fd_;
};

// A file without a name, on the disk of `dir`.
absl::StatusOr<FileDescriptor> CreateTemporaryFile(const std::string& dir);

// It is written as PATH.partial, under a lock, and removed unless it is committed.
class NewFile {
 public:
  static absl::StatusOr<NewFile> Create(const std::string& path);
  NewFile(NewFile&&) = default;
  ~NewFile();

  std::string partial_path() const { return path_ + ".partial"; }
  std::string dir() const;
  absl::Status Append(std::string_view bytes);
  // Gives it the mode of the file that it replaces and, where allowed, its owner and group.
  absl::Status InheritPermissions();
  // Syncs it, and gives it its name.
  absl::Status Commit();

 private:
  NewFile(std::string path, FileDescriptor fd) : path_(std::move(path)), fd_(std::move(fd)) {}

  std::string path_;
  FileDescriptor fd_;
  bool is_committed_ = false;
};

}  // namespace kindred

#endif  // KINDRED_BACKUP_FILES_H_
