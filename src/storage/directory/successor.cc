#include "directory/successor.h"

#include <filesystem>
#include <system_error>
#include <vector>

#include "directory/data_directory.h"
#include "directory/disk_probe.h"
#include "directory/reserve.h"
#include "fmt/format.h"

namespace kindred {
namespace {

namespace fs = std::filesystem;

std::string HalfwayDir(const std::string& dir) { return DamagedDir(dir) + ".tmp"; }

std::string OutdatedMark(const std::string& dir) { return dir + "/outdated.tmp"; }

bool Exists(const std::string& path) {
  std::error_code error;
  return fs::exists(path, error);
}

// Users, and the server's own log, may be in the same folder.
bool IsOfStore(const fs::path& path) {
  const std::string name = path.filename();
  const bool is_numbered =
      path.stem().string().find_first_not_of("0123456789") == std::string::npos;
  return is_numbered || name == "CURRENT" || name == "IDENTITY" || name == "LOCK" ||
         name == kReserveName || name.starts_with("MANIFEST-") || name.starts_with("OPTIONS-");
}

std::vector<fs::path> FilesOfStore(const std::string& dir, std::error_code& error) {
  std::vector<fs::path> files;
  for (const fs::directory_entry& entry : fs::directory_iterator(dir, error)) {
    if (IsOfStore(entry.path())) files.push_back(entry.path());
  }
  return files;
}

std::error_code MoveStore(const std::string& from, const std::string& to) {
  std::error_code error;
  for (const fs::path& file : FilesOfStore(from, error)) {
    fs::rename(file, to / file.filename(), error);
    if (error) return error;
  }
  SyncDirectory(to);
  SyncDirectory(from);
  return error;
}

absl::Status StatusOf(const std::string& dir, std::error_code error) {
  if (!error) return absl::OkStatus();
  return absl::UnavailableError(
      fmt::format("the damaged files in {} cannot be set aside: {}", dir, error.message()));
}

}  // namespace

bool HasSuccessor(const std::string& dir) { return Exists(SuccessorDir(dir)); }

absl::Status CheckRoomForSuccessor(const std::string& dir) {
  if (Exists(DamagedDir(dir))) {
    return absl::FailedPreconditionError(
        fmt::format("this disk has damaged data before: replace it, or delete {} if you trust it",
                    DamagedDir(dir)));
  }
  std::error_code error;
  uint64_t bytes = 0;
  for (const fs::path& file : FilesOfStore(dir, error)) {
    const uint64_t size = fs::file_size(file, error);
    if (!error) bytes += size;
  }
  if (HasSuccessor(dir) || FreeDiskBytes(dir) >= bytes) return absl::OkStatus();
  return absl::ResourceExhaustedError(fmt::format("that takes {} free bytes in {}", bytes, dir));
}

void SetOutdated(const std::string& dir, bool is_outdated) {
  std::error_code error;
  is_outdated ? fs::create_directory(OutdatedMark(dir), error)
              : fs::remove(OutdatedMark(dir), error);
  SyncDirectory(dir);
}

bool IsOutdated(const std::string& dir) { return Exists(OutdatedMark(dir)); }

absl::Status PromoteSuccessor(const std::string& dir) {
  std::error_code error;
  fs::create_directory(HalfwayDir(dir), error);
  SyncDirectory(dir);
  return error ? StatusOf(dir, error) : ResumePromotion(dir);
}

std::string KeepAsOutdated(const std::string& dir) {
  std::string kept = dir + "/outdated";
  for (int number = 2; Exists(kept); ++number) kept = fmt::format("{}/outdated.{}", dir, number);
  std::error_code error;
  fs::rename(DamagedDir(dir), kept, error);
  SetOutdated(dir, false);
  return error ? DamagedDir(dir) : kept;
}

void DiscardSuccessor(const std::string& dir) {
  std::error_code error;
  fs::remove_all(SuccessorDir(dir), error);
  SetOutdated(dir, false);
}

absl::Status ResumePromotion(const std::string& dir) {
  std::error_code error;
  if (Exists(HalfwayDir(dir))) {
    error = MoveStore(dir, HalfwayDir(dir));
    if (!error) fs::rename(HalfwayDir(dir), DamagedDir(dir), error);
    SyncDirectory(dir);
  }
  if (!error && Exists(DamagedDir(dir)) && HasSuccessor(dir)) {
    error = MoveStore(SuccessorDir(dir), dir);
    if (!error) fs::remove_all(SuccessorDir(dir), error);
    SyncDirectory(dir);
  }
  return StatusOf(dir, error);
}

}  // namespace kindred
