#include "wal/sync_mark.h"

#include <fcntl.h>
#include <unistd.h>

#include <fstream>
#include <iterator>
#include <string_view>

#include "base/bytes.h"
#include "wal/crc32c.h"

namespace kindred {

namespace {

constexpr uint8_t kSyncMarkFormat = 1;

off_t OffsetOfMark(MarkedFile file) { return file == MarkedFile::kLog ? 0 : 512; }

// Empty: it is not known.
const std::string& BootId() {
  static const std::string id = [] {
    std::string line;
    std::getline(std::ifstream("/proc/sys/kernel/random/boot_id"), line);
    return line;
  }();
  return id;
}

std::string EncodeSyncMark(uint64_t number, uint64_t synced, std::string_view boot_id) {
  std::string bytes;
  ByteWriter out(&bytes);
  out.U8(kSyncMarkFormat);
  out.U64(number);
  out.U64(synced);
  out.Bytes(boot_id);
  out.U32(ExtendCrc32c(0, bytes));
  return bytes;
}

}  // namespace

std::optional<SyncMark> ReadSyncMark(const std::string& dir, MarkedFile file) {
  std::ifstream marks(dir + "/" + kSyncMarkName, std::ios::binary);
  std::string bytes(128, '\0');
  marks.seekg(OffsetOfMark(file)).read(bytes.data(), std::ssize(bytes));
  ByteReader in(bytes);
  in.U8();
  const uint64_t number = in.U64(), synced = in.U64();
  const std::string_view boot_id = in.Bytes();
  if (!in.ok() || !bytes.starts_with(EncodeSyncMark(number, synced, boot_id))) return std::nullopt;
  return SyncMark{number, synced, !boot_id.empty() && boot_id == BootId()};
}

SyncMarkWriter::SyncMarkWriter(const std::string& dir, MarkedFile file, uint64_t number)
    : file_(file),
      number_(number),
      descriptor_(open((dir + "/" + kSyncMarkName).c_str(),
                       O_WRONLY | O_CREAT | O_CLOEXEC | (file == MarkedFile::kLog ? 0 : O_DSYNC),
                       0644)) {}

SyncMarkWriter::~SyncMarkWriter() {
  if (descriptor_ >= 0) close(descriptor_);
}

// RocksDB syncs a log once more after it has begun the next, whose mark has to stay.
void SyncMarkWriter::OnSynced(uint64_t bytes) {
  if (descriptor_ < 0 || bytes <= bytes_) return;
  const std::string mark = EncodeSyncMark(number_, bytes, BootId());
  const ssize_t written = pwrite(descriptor_, mark.data(), mark.size(), OffsetOfMark(file_));
  if (written == std::ssize(mark)) bytes_ = bytes;
}

}  // namespace kindred
