#include "wal/log_check.h"

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string_view>
#include <system_error>
#include <utility>

#include "wal/log_reader.h"
#include "wal/sync_mark.h"

namespace kindred {

namespace {

namespace fs = std::filesystem;

// What has been seen of the logs so far.
class Walk {
 public:
  void OnHole(const std::string& path, uint64_t offset) {
    if (!hole_.path.empty()) return;
    hole_ = {path, offset};
    cut_sequence_ = next_sequence_;
  }

  void OnEntry(const std::string& path, const LogEntry& entry) {
    if (next_sequence_ > 0 && entry.sequence > next_sequence_) {
      OnHole(path, entry.offset);
      hole_.changes += entry.sequence - next_sequence_;
    }
    // This was written after a crash, whose torn tail the hole is: it goes on where that was cut
    // off.
    if (entry.sequence <= cut_sequence_) hole_ = {};
    next_sequence_ = entry.sequence + entry.count;
    if (!hole_.path.empty() && entry.all_synced_before) {
      damage_.push_back(std::exchange(hole_, LogDamage()));
    }
  }

  // At the end of a log of which so many bytes were synced.
  void OnSynced(const LogFile& log, uint64_t bytes) {
    if (log.bytes < bytes) OnHole(log.path, log.bytes);
    if (hole_.path.empty() || (hole_.path == log.path && hole_.offset >= bytes)) return;
    damage_.push_back(std::exchange(hole_, LogDamage()));
  }

  std::vector<LogDamage> TakeDamage() { return std::move(damage_); }

 private:
  uint64_t next_sequence_ = 0;  // that the next entry should have; 0: it is the first
  LogDamage hole_;              // which a crash may have left; without a path: there is none
  uint64_t cut_sequence_ = 0;   // that would have been next where it begins
  std::vector<LogDamage> damage_;
};

// The zeros that are written ahead of a log are no entry.
bool EndsInBrokenEntry(const LogFile& log) {
  LogReader reader(log.path);
  LogEntry entry;
  while (reader.Next(&entry)) continue;
  std::ifstream file(log.path, std::ios::binary);
  file.seekg(static_cast<std::streamoff>(reader.hole().value_or(log.bytes)));
  char byte = 0;
  while (byte == 0 && file.get(byte)) continue;
  return byte != 0;
}

}  // namespace

std::optional<uint64_t> LogNumber(std::string_view name) {
  uint64_t number = 0;
  const auto [end, error] = std::from_chars(name.data(), name.data() + name.size(), number);
  const std::string_view rest = name.substr(static_cast<size_t>(end - name.data()));
  return error == std::errc() && rest == ".log" ? std::optional(number) : std::nullopt;
}

std::vector<LogFile> LogsIn(const std::string& dir) {
  std::vector<LogFile> logs;
  std::error_code error;
  for (const fs::directory_entry& entry : fs::directory_iterator(dir, error)) {
    const auto number = LogNumber(entry.path().filename().string());
    if (number.has_value()) logs.push_back({*number, entry.path(), entry.file_size(error)});
  }
  std::sort(logs.begin(), logs.end());
  return logs;
}

absl::StatusOr<std::vector<LogDamage>> FindLogDamage(const std::string& dir,
                                                     uint64_t first_number) {
  const std::optional<SyncMark> mark = ReadSyncMark(dir, MarkedFile::kLog);
  Walk walk;
  LogEntry entry;
  for (const LogFile& log : LogsIn(dir)) {
    if (log.number < first_number) continue;
    LogReader reader(log.path);
    while (reader.Next(&entry)) {
      if (reader.hole().has_value()) walk.OnHole(log.path, *reader.hole());
      walk.OnEntry(log.path, entry);
    }
    if (!reader.status().ok()) return reader.status();
    if (reader.hole().has_value()) walk.OnHole(log.path, *reader.hole());
    if (mark.has_value() && mark->number == log.number) walk.OnSynced(log, mark->bytes);
  }
  return walk.TakeDamage();
}

bool HasDoubtfulTail(const std::string& dir) {
  const std::optional<SyncMark> mark = ReadSyncMark(dir, MarkedFile::kLog);
  if (mark.has_value() && mark->is_exact) return false;
  return std::ranges::any_of(LogsIn(dir), EndsInBrokenEntry);
}

}  // namespace kindred
