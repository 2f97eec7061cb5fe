#include "directory/reserve.h"

#include <fcntl.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>

#include "directory/disk_probe.h"

namespace kindred {
namespace {

constexpr uint64_t kBytes = 32u << 20;
constexpr uint64_t kDiskDivisor = 8;

std::string PathIn(const std::string& dir) { return dir + "/" + kReserveName; }

uint64_t BytesFor(const std::string& dir) {
  struct statvfs disk;
  if (statvfs(dir.c_str(), &disk) != 0) return 0;
  return std::min<uint64_t>(kBytes, disk.f_blocks * disk.f_frsize / kDiskDivisor);
}

}  // namespace

void KeepReserve(const std::string& dir, uint64_t bytes) {
  const std::string path = PathIn(dir);
  const uint64_t size = BytesFor(dir);
  if (size == 0 || access(path.c_str(), F_OK) == 0 || FreeDiskBytes(dir) < bytes + size) return;
  const int descriptor = open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (descriptor < 0) return;
  const int error = posix_fallocate(descriptor, 0, static_cast<off_t>(size));
  close(descriptor);
  if (error != 0) unlink(path.c_str());
}

bool GiveUpReserve(const std::string& dir) { return unlink(PathIn(dir).c_str()) == 0; }

absl::Status ProbeDiskOrGiveUpReserve(const std::string& dir, uint64_t bytes) {
  const absl::Status disk = ProbeDisk(dir, bytes);
  return disk.ok() || FreeDiskBytes(dir) >= bytes || !GiveUpReserve(dir) ? disk
                                                                         : ProbeDisk(dir, bytes);
}

}  // namespace kindred
