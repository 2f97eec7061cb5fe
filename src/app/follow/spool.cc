#include "follow/spool.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <utility>

#include "fmt/format.h"

namespace kindred {
namespace {

constexpr uint64_t kSpoolReadBytes = uint64_t{256} << 10;

}  // namespace

Spool::~Spool() {
  for (const File& file : files_) close(file.fd);
}

absl::Status Spool::FileError() const {
  return absl::ResourceExhaustedError(fmt::format(
      "the replication stream cannot be buffered in {}: {}; set TMPDIR to another folder", dir_,
      std::strerror(errno)));
}

absl::Status Spool::Write(std::string_view bytes) {
  std::lock_guard lock(mutex_);
  if (files_.empty() || files_.back().written >= file_bytes_) {
    std::string path = dir_ + "/kindred-import-XXXXXX";
    const int fd = mkstemp(path.data());
    if (fd < 0) return FileError();
    unlink(path.c_str());
    files_.push_back({fd});
  }
  while (!bytes.empty()) {
    const ssize_t result = write(files_.back().fd, bytes.data(), bytes.size());
    if (result < 0) return FileError();
    const auto written = static_cast<size_t>(result);
    files_.back().written += written;
    unread_bytes_ += written;
    bytes.remove_prefix(written);
  }
  changed_.notify_one();
  return absl::OkStatus();
}

void Spool::Close(absl::Status why) {
  std::lock_guard lock(mutex_);
  closed_ = std::move(why);
  changed_.notify_one();
}

absl::StatusOr<std::string> Spool::Read(std::chrono::milliseconds wait) {
  std::lock_guard lock(mutex_);
  const auto has_news = [this]() REQUIRES(mutex_) { return unread_bytes_ > 0 || !closed_.ok(); };
  if (!changed_.wait_for(mutex_, wait, has_news)) return std::string();
  if (unread_bytes_ == 0) return closed_;
  File& file = files_.front();
  std::string bytes(std::min(file.written - file.read, kSpoolReadBytes), '\0');
  const ssize_t got = pread(file.fd, bytes.data(), bytes.size(), static_cast<off_t>(file.read));
  if (got != std::ssize(bytes)) return FileError();
  file.read += bytes.size();
  unread_bytes_ -= bytes.size();
  if (file.read == file.written && file.written >= file_bytes_) {
    close(file.fd);
    files_.pop_front();
  }
  return bytes;
}

uint64_t Spool::unread_bytes() const {
  std::lock_guard lock(mutex_);
  return unread_bytes_;
}

}  // namespace kindred
