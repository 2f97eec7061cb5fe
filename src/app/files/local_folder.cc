#include "files/local_folder.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>

#include "fmt/format.h"

namespace kindred {

absl::StatusOr<std::vector<std::string>> LocalFolder::List() {
  std::vector<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator file(path(), error), end; !error && file != end;
       file.increment(error))
    names.push_back(file->path().filename());
  if (!error) return names;
  return absl::FailedPreconditionError(
      fmt::format("{} cannot be read: {}", path(), error.message()));
}

absl::StatusOr<std::unique_ptr<ReadableFile>> LocalFolder::Open(const std::string& name) {
  return OpenLocalFile(PathOf(name));
}

absl::Status LocalFolder::Lock(const OnWarning&) {
  std::error_code error;
  std::filesystem::create_directories(path(), error);
  if (error) {
    return absl::FailedPreconditionError(
        fmt::format("the folder '{}' cannot be created: {}", path(), error.message()));
  }
  const int fd =
      lock_.emplace(open(PathOf(kLockName).c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600)).get();
  if (fd < 0) return FileError(path(), "written");
  return flock(fd, LOCK_EX | LOCK_NB) == 0 ? absl::OkStatus()
                                           : absl::AlreadyExistsError("it is held");
}

absl::StatusOr<std::unique_ptr<WritableFile>> LocalFolder::Create(const std::string& name) {
  return CreateLocalFile(PathOf(name));
}

absl::Status LocalFolder::Remove(const std::string& name) {
  const std::string file = PathOf(name);
  return unlink(file.c_str()) == 0 || errno == ENOENT ? absl::OkStatus()
                                                      : FileError(file, "removed");
}

}  // namespace kindred
