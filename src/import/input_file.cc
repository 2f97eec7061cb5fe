#include "import/input_file.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <utility>

#include "fmt/format.h"

namespace kindred {
namespace {

constexpr size_t kInputBufferBytes = size_t{64} << 10;

absl::Status InputError(std::string_view path, std::string_view verb) {
  return absl::FailedPreconditionError(
      fmt::format("{} cannot be {}: {}", path, verb, std::strerror(errno)));
}

}  // namespace

absl::StatusOr<InputFile> InputFile::Open(const std::string& path) {
  InputFile input(std::fopen(path.c_str(), "rbe"), path);
  struct stat facts = {};
  if (input.file_ == nullptr || fstat(fileno(input.file_.get()), &facts) != 0)
    return InputError(path, "read");
  input.size_ = facts.st_size;
  return input;
}

absl::StatusOr<InputFile> InputFile::Temporary() {
  const char* folder = std::getenv("TMPDIR");
  std::string path = fmt::format("{}/kindred-XXXXXX", folder == nullptr ? "/tmp" : folder);
  const int fd = mkstemp(path.data());
  if (fd < 0) return InputError(path, "created (TMPDIR chooses the folder)");
  unlink(path.c_str());
  InputFile input(fdopen(fd, "w+b"), path);
  if (input.file_ != nullptr) return input;
  close(fd);
  return InputError(path, "opened");
}

absl::StatusOr<std::string_view> InputFile::Peek() {
  if (at_ == buffer_.size()) {
    buffer_offset_ += std::exchange(at_, 0);
    buffer_.resize(kInputBufferBytes);
    buffer_.resize(std::fread(buffer_.data(), 1, buffer_.size(), file_.get()));
    if (std::ferror(file_.get()) != 0)
      return InputError(path_, fmt::format("read at offset {}", offset()));
  }
  return std::string_view(buffer_).substr(at_);
}

absl::Status InputFile::Rewind() {
  if (std::fseek(file_.get(), 0, SEEK_SET) != 0) return InputError(path_, "read twice");
  buffer_.clear();
  buffer_offset_ = at_ = 0;
  return absl::OkStatus();
}

absl::Status InputFile::Append(std::string_view bytes) {
  const bool is_written = std::fwrite(bytes.data(), 1, bytes.size(), file_.get()) == bytes.size() &&
                          std::fflush(file_.get()) == 0;
  return is_written ? absl::OkStatus() : InputError(path_, "written");
}

}  // namespace kindred
