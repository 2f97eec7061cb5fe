#include "process/directories.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <string>
#include <system_error>

#include "directory/reserve.h"
#include "directory/successor.h"
#include "fmt/format.h"
#include "save/redis_files.h"

namespace kindred {
namespace {

namespace fs = std::filesystem;

absl::Status Refuse(const std::string& sentence) { return absl::FailedPreconditionError(sentence); }

}  // namespace

absl::Status CheckLeftByRedis(const Config& config) {
  const fs::path dir = config.GetText("dir");
  std::error_code error;
  if (config.data_dir() == dir) return absl::OkStatus();
  if (const std::string& file = config.GetText("aclfile");
      !file.empty() && !fs::exists(file, error)) {
    return Refuse(
        fmt::format("there is no aclfile {}, and starting without it would disable authentication; "
                    "an empty file is enough",
                    file));
  }
  return absl::OkStatus();
}

bool HoldsStore(const std::string& dir) {
  std::error_code error;
  for (fs::directory_iterator file(dir, error), end; !error && file != end; file.increment(error)) {
    const fs::path& path = file->path();
    if (path.filename() == "CURRENT" || path.filename() == "IDENTITY" || path.extension() == ".sst")
      return true;
  }
  return HasSuccessor(dir);
}

std::string FindRedisData(const Config& config) {
  const fs::path dir = config.GetText("dir");
  std::array paths = RedisDataPaths(config);
  if (config.prefers_aof()) std::rotate(paths.begin(), paths.begin() + 1, paths.end());
  for (const std::string& path : paths) {
    std::error_code error;
    if (fs::is_regular_file(path, error)) return path;
    // An AOF folder that may not be read must not look like an empty one.
    if (error == std::errc::permission_denied && fs::exists(dir / ".", error)) return path;
  }
  return {};
}

bool NeedsDataFolder(const Config& config) {
  const fs::path dir = config.GetText("dir");
  return !HoldsStore(dir) && (HoldsStore(dir / kDataFolder) || !FindRedisData(config).empty());
}

bool LogWaitsForData(const Config& config) {
  if (config.GetText("logfile").empty()) return false;
  std::error_code error;
  const fs::path dir = fs::absolute(config.data_dir()).lexically_normal();
  const fs::path log = fs::absolute(config.GetText("logfile")).lexically_normal();
  return log.string().starts_with((dir / "").string()) && !fs::exists(dir / "CURRENT", error);
}

uint64_t StoreBytes(const std::string& dir) {
  uint64_t bytes = 0;
  std::error_code error;
  for (std::filesystem::directory_iterator file(dir, error), end; !error && file != end;
       file.increment(error)) {
    std::error_code is_gone;
    const uint64_t size = file->file_size(is_gone);
    if (!is_gone && file->path().filename() != kReserveName) bytes += size;
  }
  return bytes;
}

}  // namespace kindred
