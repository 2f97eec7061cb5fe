#include "directory/disk_probe.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <limits>
#include <string_view>
#include <vector>

namespace kindred {

namespace {

// RocksDB's own name for files that a start may remove.
constexpr std::string_view kProbeName = "probe.dbtmp";
// A manifest, a log and its second descriptor, tables that are being written.
constexpr size_t kSpareDescriptors = 16;

// The error number, or 0.
int WriteAndSync(int descriptor, uint64_t bytes) {
  // Where the file system cannot reserve it writes a byte to each block.
  if (const int error = posix_fallocate(descriptor, 0, static_cast<off_t>(bytes)); error != 0) {
    return error;
  }
  const std::string page(4096, 'k');
  if (pwrite(descriptor, page.data(), page.size(), 0) != static_cast<ssize_t>(page.size())) {
    return errno != 0 ? errno : ENOSPC;
  }
  return fdatasync(descriptor) == 0 ? 0 : errno;
}

int OpenSpares() {
  std::vector<int> spares;
  int error = 0;
  while (error == 0 && spares.size() < kSpareDescriptors) {
    const int spare = open("/dev/null", O_RDONLY | O_CLOEXEC);
    if (spare < 0) error = errno;
    if (spare >= 0) spares.push_back(spare);
  }
  for (const int spare : spares) close(spare);
  return error;
}

}  // namespace

uint64_t FreeDiskBytes(const std::string& dir) {
  struct statvfs disk;
  if (statvfs(dir.c_str(), &disk) != 0) return std::numeric_limits<uint64_t>::max();
  return static_cast<uint64_t>(disk.f_bavail) * disk.f_frsize;
}

absl::Status ProbeDisk(const std::string& dir, uint64_t bytes) {
  const std::string path = fmt::format("{}/{}", dir, kProbeName);
  errno = 0;
  const int descriptor = open(path.c_str(), O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  int error = descriptor < 0 ? errno : WriteAndSync(descriptor, bytes);
  if (error == 0) error = OpenSpares();
  if (descriptor >= 0) close(descriptor);
  unlink(path.c_str());
  if (error == 0) return absl::OkStatus();
  return absl::UnavailableError(
      fmt::format("{} bytes cannot be written to {}: {}", bytes, dir, std::strerror(error)));
}

}  // namespace kindred
