#include "import/input_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <utility>

#include "base/check.h"
#include "fmt/format.h"

namespace kindred {
namespace {

constexpr size_t kInputBufferBytes = size_t{64} << 10;

absl::Status InputError(std::string_view path, std::string_view verb) {
  return absl::FailedPreconditionError(
      fmt::format("{} cannot be {}: {}", path, verb, std::strerror(errno)));
}

}  // namespace

InputFile::InputFile(int fd, std::string path)
    : file_(gzdopen(fd, "rb"), &gzclose), fd_(fd), path_(std::move(path)) {
  CHECK(file_ != nullptr);
}

absl::StatusOr<InputFile> InputFile::Open(const std::string& path) {
  const bool is_stdin = path == "-";
  if (is_stdin && isatty(STDIN_FILENO) != 0)
    return absl::FailedPreconditionError("standard input is a terminal; pipe a file into it");
  const int fd = is_stdin ? dup(STDIN_FILENO) : open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return InputError(path, "read");
  InputFile input(fd, is_stdin ? "standard input" : path);
  struct stat facts = {};
  if (fstat(fd, &facts) != 0) return InputError(path, "read");
  input.is_pipe_ = !S_ISREG(facts.st_mode);
  if (!input.is_pipe_ && gzdirect(input.file_.get()) != 0) input.size_ = facts.st_size;
  return input;
}

absl::StatusOr<InputFile> InputFile::Temporary() {
  const char* folder = std::getenv("TMPDIR");
  std::string path = fmt::format("{}/kindred-XXXXXX", folder == nullptr ? "/tmp" : folder);
  const int fd = mkstemp(path.data());
  if (fd < 0) return InputError(path, "created (TMPDIR chooses the folder)");
  unlink(path.c_str());
  return InputFile(fd, path);
}

absl::StatusOr<std::string_view> InputFile::Peek() {
  if (at_ == buffer_.size()) {
    buffer_offset_ += std::exchange(at_, 0);
    buffer_.resize(kInputBufferBytes);
    const int bytes = gzread(file_.get(), buffer_.data(), kInputBufferBytes);
    buffer_.resize(bytes > 0 ? bytes : 0);
    int error = Z_OK;
    gzerror(file_.get(), &error);
    if (error == Z_ERRNO) return InputError(path_, fmt::format("read at offset {}", offset()));
    if (error != Z_OK && buffer_.empty()) {
      return absl::DataLossError(fmt::format("the gzip data is {} after {} unpacked bytes",
                                             error == Z_BUF_ERROR ? "truncated" : "damaged",
                                             offset()));
    }
  }
  return std::string_view(buffer_).substr(at_);
}

absl::Status InputFile::Rewind() {
  gzclearerr(file_.get());
  if (gzrewind(file_.get()) != 0) return InputError(path_, "read twice");
  buffer_.clear();
  buffer_offset_ = at_ = 0;
  return absl::OkStatus();
}

absl::Status InputFile::Append(std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t written = write(fd_, bytes.data(), bytes.size());
    if (written < 0) return InputError(path_, "written");
    bytes.remove_prefix(static_cast<size_t>(written));
    size_ += static_cast<uint64_t>(written);
  }
  return absl::OkStatus();
}

}  // namespace kindred
