#include "directory/salvage.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>

#include "directory/data_directory.h"
#include "wal/log_reader.h"
#include "wal/log_writer.h"

namespace kindred {

namespace {

namespace fs = std::filesystem;

absl::Status Failed(const std::string& path) {
  return absl::UnavailableError(
      fmt::format("{} cannot be written: {}; nothing was changed", path, std::strerror(errno)));
}

// A name that nobody has yet, so that what an earlier salvage has kept stays.
std::string NameBeside(const std::string& path) {
  std::string name = path + ".damaged";
  for (int i = 2; fs::exists(name); ++i) name = fmt::format("{}.damaged-{}", path, i);
  return name;
}

bool Sync(const std::string& path) {
  const int descriptor = open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (descriptor < 0) return false;
  const bool synced = fsync(descriptor) == 0;
  close(descriptor);
  return synced;
}

// Copies what is whole. Returns the number of entries.
absl::StatusOr<uint64_t> CopyWhole(const std::string& from, const std::string& to) {
  std::ofstream file(to, std::ios::binary | std::ios::trunc);
  LogReader reader(from);
  LogWriter writer;
  LogEntry entry;
  uint64_t entries = 0;
  while (file && reader.Next(&entry)) {
    file << writer.Append(entry.bytes);
    ++entries;
  }
  if (!reader.status().ok()) return reader.status();
  file.close();
  if (!file || !Sync(to)) return Failed(to);
  return entries;
}

// The damaged log keeps its bytes under a second name, before the copy takes the first.
absl::Status Replace(const SalvagedLog& log, const std::string& copy) {
  if (link(log.path.c_str(), log.kept_as.c_str()) != 0) return Failed(log.kept_as);
  if (rename(copy.c_str(), log.path.c_str()) != 0) return Failed(log.path);
  return Sync(fs::path(log.path).parent_path()) ? absl::OkStatus() : Failed(log.path);
}

}  // namespace

absl::StatusOr<std::vector<SalvagedLog>> SalvageLogs(const std::string& dir,
                                                     const RocksSettings& settings) {
  const auto damage = FindDamage(dir, settings);
  if (!damage.ok()) return damage.status();
  std::vector<SalvagedLog> logs;
  for (const LogDamage& each : *damage) {
    if (logs.empty() || logs.back().path != each.path) {
      logs.push_back({each.path, NameBeside(each.path)});
    }
    logs.back().changes += each.changes;
  }
  for (SalvagedLog& log : logs) {
    const std::string copy = log.path + ".dbtmp";
    const auto entries = CopyWhole(log.path, copy);
    if (!entries.ok()) return entries.status();
    log.entries = *entries;
    if (absl::Status status = Replace(log, copy); !status.ok()) return status;
  }
  return logs;
}

}  // namespace kindred
