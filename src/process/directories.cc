#include "process/directories.h"

#include <filesystem>
#include <string>
#include <system_error>

#include "disk/reserve.h"
#include "fmt/format.h"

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
        fmt::format("there is no aclfile {}, and without it everybody could come in; an "
                    "empty one will do",
                    file));
  }
  if (fs::exists(config.data_dir(), error)) return absl::OkStatus();
  for (const char* name : {"dbfilename", "appenddirname", "appendfilename"}) {
    if (config.GetText(name).empty() || !fs::exists(dir / config.GetText(name), error)) continue;
    return Refuse(
        fmt::format("{} has the keys of a Redis, in {}, which a Kindred cannot read: to begin "
                    "without them choose another directory with --dir",
                    dir.string(), config.GetText(name)));
  }
  return absl::OkStatus();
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
