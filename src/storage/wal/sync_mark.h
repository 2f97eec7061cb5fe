#ifndef KINDRED_WAL_SYNC_MARK_H_
#define KINDRED_WAL_SYNC_MARK_H_

// How far the newest log is synced. No later entry says that of the last one (wal/log_format.h), so
// a small file beside the logs does. In its second sector it says the same of the newest MANIFEST:
//
//   mark := u8(1) u64(number of the file) u64(its synced bytes) bytes(boot id) u32(CRC-32C)
//
// A mark is overwritten after each sync of its file, before anybody is told of that. So it never
// claims too much. That of the MANIFEST is synced, and that of the log is not. The latter is exact
// until the machine restarts, which changes Linux's boot id; after that it may be as old as the
// kernel's last writeback.
//
// Threads: one for each writer.

#include <cstdint>
#include <optional>
#include <string>

namespace kindred {

// With a number, like RocksDB's files, so that every release takes it for a part of the store.
inline constexpr const char* kSyncMarkName = "000000.synced";

enum class MarkedFile : uint8_t { kLog, kManifest };

struct SyncMark {
  uint64_t number = 0;
  uint64_t bytes = 0;
  bool is_exact = false;  // no more of the file was synced
};

// Nothing: the directory has none, or it is not whole.
std::optional<SyncMark> ReadSyncMark(const std::string& dir, MarkedFile file);

// Its errors are ignored: an older mark is still true.
class SyncMarkWriter {
 public:
  SyncMarkWriter(const std::string& dir, MarkedFile file, uint64_t number);
  ~SyncMarkWriter();
  SyncMarkWriter(const SyncMarkWriter&) = delete;
  SyncMarkWriter& operator=(const SyncMarkWriter&) = delete;

  void OnSynced(uint64_t bytes);

 private:
  const MarkedFile file_;
  const uint64_t number_;
  const int descriptor_;
  uint64_t bytes_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_WAL_SYNC_MARK_H_
