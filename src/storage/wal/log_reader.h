#ifndef KINDRED_WAL_LOG_READER_H_
#define KINDRED_WAL_LOG_READER_H_

// Reads the entries of one of RocksDB's logs (wal/log_format.h) that are whole, also those behind
// damage, where RocksDB itself would stop.
//
// Threads: one.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "wal/log_format.h"

namespace kindred {

struct LogEntry {
  uint64_t offset = 0;    // where it begins in the file
  uint64_t sequence = 0;  // of its first change
  uint32_t count = 0;     // of its changes
  bool all_synced_before = false;
  std::string bytes;
};

class LogReader {
 public:
  explicit LogReader(const std::string& path);
  ~LogReader();
  LogReader(const LogReader&) = delete;
  LogReader& operator=(const LogReader&) = delete;

  // The next whole entry; false at the end of the file, or if it cannot be read.
  bool Next(LogEntry* entry);

  // Reads up to the first hole, and returns where the last fragment before it ends. For a file
  // whose fragments hold something else than entries.
  uint64_t SkipWholeFragments();

  // Where the first bytes lie, since the last whole entry, that belong to no whole one. Zeros
  // count, too: there are some behind what was written, and where a page was lost.
  std::optional<uint64_t> hole() const { return hole_; }

  // Whether the file could be opened, and read up to where the reader is.
  const absl::Status& status() const { return status_; }

 private:
  struct Fragment {
    FragmentType type = FragmentType::kZero;
    uint64_t offset = 0;
    std::string_view data;  // until the next is read
  };

  bool NextFragment(Fragment* fragment);
  bool ReadBlock();
  void NoteHole(uint64_t offset);
  void Fail();

  const std::string path_;
  int descriptor_;
  absl::Status status_;
  std::string block_;
  uint64_t block_offset_ = 0;
  size_t position_ = 0;  // in the block
  std::optional<uint64_t> hole_;
  uint64_t holes_ = 0;  // that were noted
};

}  // namespace kindred

#endif  // KINDRED_WAL_LOG_READER_H_
