#include "backup/files.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>

#include "fmt/format.h"

namespace kindred {

absl::Status FileError(const std::string& path, std::string_view participle) {
  return absl::FailedPreconditionError(
      fmt::format("{} cannot be {}: {}", path, participle, std::strerror(errno)));
}

FileDescriptor::~FileDescriptor() {
  if (fd_ >= 0) close(fd_);
}

absl::StatusOr<FileDescriptor> CreateTemporaryFile(const std::string& dir) {
  std::string path = dir + "/.kindred-XXXXXX";
  FileDescriptor fd(mkostemp(path.data(), O_CLOEXEC));
  if (fd.get() < 0 || unlink(path.c_str()) != 0) return FileError(dir, "written");
  return fd;
}

absl::StatusOr<NewFile> NewFile::Create(const std::string& path) {
  std::error_code error;
  const auto status = std::filesystem::symlink_status(path, error);
  if (path.empty() ||
      (std::filesystem::exists(status) && !std::filesystem::is_regular_file(status))) {
    return absl::FailedPreconditionError(fmt::format("'{}' is not a regular file", path));
  }
  FileDescriptor fd(
      open((path + ".partial").c_str(), O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (fd.get() < 0) return FileError(path, "written");
  if (flock(fd.get(), LOCK_EX | LOCK_NB) != 0) {
    return absl::FailedPreconditionError(fmt::format("another process is writing {}", path));
  }
  if (ftruncate(fd.get(), 0) != 0) return FileError(path, "written");
  return NewFile(path, std::move(fd));
}

NewFile::~NewFile() {
  if (fd_.get() >= 0 && !is_committed_) unlink(partial_path().c_str());
}

std::string NewFile::dir() const {
  const std::string parent = std::filesystem::path(path_).parent_path();
  return parent.empty() ? "." : parent;
}

absl::Status NewFile::Append(std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t written = write(fd_.get(), bytes.data(), bytes.size());
    if (written < 0 && errno != EINTR) return FileError(path_, "written");
    if (written > 0) bytes.remove_prefix(static_cast<size_t>(written));
  }
  // One sync of all of it would hold up the log of a node on the same disk.
  sync_file_range(fd_.get(), 0, 0, SYNC_FILE_RANGE_WRITE);
  return absl::OkStatus();
}

absl::Status NewFile::InheritPermissions() {
  struct stat old = {};
  if (lstat(path_.c_str(), &old) != 0 || !S_ISREG(old.st_mode)) return absl::OkStatus();
  const bool has_group = fchown(fd_.get(), old.st_uid, old.st_gid) == 0 ||
                         fchown(fd_.get(), static_cast<uid_t>(-1), old.st_gid) == 0;
  // Another group gets only what everybody had.
  const mode_t allowed = has_group ? 0777 : 0707 | (old.st_mode & 07) << 3;
  // Some file systems have no modes.
  const bool is_done =
      fchmod(fd_.get(), old.st_mode & allowed) == 0 || errno == EPERM || errno == ENOTSUP;
  return is_done ? absl::OkStatus() : FileError(path_, "written");
}

absl::Status NewFile::Commit() {
  if (fsync(fd_.get()) != 0 || rename(partial_path().c_str(), path_.c_str()) != 0)
    return FileError(path_, "written");
  is_committed_ = true;
  const FileDescriptor folder(open(dir().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (folder.get() < 0 || fsync(folder.get()) != 0) return FileError(path_, "synced");
  return absl::OkStatus();
}

}  // namespace kindred
