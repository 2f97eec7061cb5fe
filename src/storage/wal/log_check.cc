#include "wal/log_check.h"

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <optional>
#include <string_view>
#include <system_error>
#include <utility>

#include "wal/log_reader.h"

namespace kindred {

namespace {

namespace fs = std::filesystem;

// "000012.log" is 12.
std::optional<uint64_t> LogNumber(std::string_view name) {
  uint64_t number = 0;
  const auto [end, error] = std::from_chars(name.data(), name.data() + name.size(), number);
  const std::string_view rest = name.substr(static_cast<size_t>(end - name.data()));
  return error == std::errc() && rest == ".log" ? std::optional(number) : std::nullopt;
}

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

  std::vector<LogDamage> TakeDamage() { return std::move(damage_); }

 private:
  uint64_t next_sequence_ = 0;  // that the next entry should have; 0: it is the first
  LogDamage hole_;              // which a crash may have left; without a path: there is none
  uint64_t cut_sequence_ = 0;   // that would have been next where it begins
  std::vector<LogDamage> damage_;
};

}  // namespace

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
  }
  return walk.TakeDamage();
}

}  // namespace kindred
