#include "backup/backup_folder.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "absl/strings/numbers.h"
#include "backup/files.h"
#include "base/crc64.h"
#include "fmt/format.h"
#include "system/whole_file.h"

namespace kindred {
namespace {

constexpr std::pair<std::string_view, uint64_t BackupManifest::*> kManifestFields[] = {
    {"kindred_backup", &BackupManifest::format},
    {"number", &BackupManifest::number},
    {"time_ms", &BackupManifest::time_ms},
    {"keys", &BackupManifest::keys},
    {"bytes", &BackupManifest::bytes},
    {"checksum", &BackupManifest::checksum},
    {"parent", &BackupManifest::parent},
    {"parent_checksum", &BackupManifest::parent_checksum}};

}  // namespace

std::string BackupManifest::Encode() const {
  std::string text;
  for (const auto& [name, field] : kManifestFields)
    text += fmt::format("{}:{}\n", name, this->*field);
  return text + fmt::format("manifest_checksum:{}\n", Crc64(text));
}

absl::StatusOr<BackupManifest> BackupManifest::Decode(std::string_view text) {
  if (NumberOf(text, "kindred_backup") > int64_t{kFormat})
    return absl::UnimplementedError("it is from a later version of Kindred");
  BackupManifest manifest;
  bool is_whole = true;
  for (const auto& [name, field] : kManifestFields) {
    is_whole = is_whole && absl::SimpleAtoi(FieldOf(text, name), &(manifest.*field));
  }
  if (!is_whole || manifest.Encode() != text || manifest.parent >= manifest.number)
    return absl::DataLossError("it is damaged");
  return manifest;
}

std::string BackupFolder::PathOf(uint64_t number, std::string_view extension) const {
  return std::filesystem::path(dir_) / fmt::format("{:06}.{}", number, extension);
}

absl::StatusOr<std::vector<uint64_t>> BackupFolder::List() const {
  std::vector<uint64_t> numbers;
  std::error_code error;
  for (std::filesystem::directory_iterator file(dir_, error), end; !error && file != end;
       file.increment(error)) {
    uint32_t number = 0;
    if (absl::SimpleAtoi(file->path().stem().string(), &number) && number > 0 &&
        file->path() == PathOf(number, "manifest"))
      numbers.push_back(number);
  }
  if (error)
    return absl::FailedPreconditionError(
        fmt::format("{} cannot be read: {}", dir_, error.message()));
  if (numbers.empty()) return absl::NotFoundError(dir_ + " holds no complete backup");
  std::ranges::sort(numbers);
  return numbers;
}

absl::StatusOr<std::vector<BackupManifest>> BackupFolder::ChainOf(uint64_t number) const {
  const auto numbers = List();
  if (!numbers.ok()) return numbers.status();
  if (number > numbers->back()) {
    return absl::NotFoundError(
        fmt::format("{} has no backup {}; the last one is {}", dir_, number, numbers->back()));
  }
  std::vector<BackupManifest> chain;
  for (uint64_t next = number != 0 ? number : numbers->back(); next != 0;
       next = chain.back().parent) {
    const std::string path = PathOf(next, "manifest");
    const auto text = ReadWholeFile(path);
    const auto manifest = text.ok() ? BackupManifest::Decode(*text) : text.status();
    if (!manifest.ok()) {
      return absl::DataLossError(
          fmt::format("{} cannot be read: {}", path, std::string(manifest.status().message())));
    }
    if (manifest->number != next ||
        (!chain.empty() && chain.back().parent_checksum != manifest->checksum)) {
      return absl::DataLossError(path + " belongs to another backup");
    }
    chain.push_back(*manifest);
  }
  std::ranges::reverse(chain);
  return chain;
}

// Sets `bytes` and `checksum`.
absl::Status BackupFolder::Measure(const std::string& path, BackupManifest* manifest) const {
  const FileDescriptor file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (file.get() < 0) return FileError(path, "read");
  const auto size = static_cast<uint64_t>(lseek(file.get(), 0, SEEK_END));
  std::string buffer(size_t{1} << 20, '\0');
  manifest->bytes = manifest->checksum = 0;
  while (true) {
    const ssize_t got = pread(file.get(), buffer.data(), buffer.size(), manifest->bytes);
    if (got <= 0) return got == 0 ? absl::OkStatus() : FileError(path, "read");
    manifest->bytes += got;
    manifest->checksum = Crc64(std::string_view(buffer).substr(0, got), manifest->checksum);
    absl::Status status =
        control_.on_progress(JobControl::Stage::kChecksums, manifest->bytes, size);
    if (!status.ok()) return status;
  }
}

absl::Status BackupFolder::Check(const BackupManifest& backup) const {
  const std::string path = PathOf(backup.number, "data");
  BackupManifest found = backup;
  absl::Status status = Measure(path, &found);
  if (!status.ok() || found == backup) return status;
  if (found.bytes == backup.bytes)
    return absl::DataLossError(path + " is damaged: its checksum is wrong");
  return absl::DataLossError(
      fmt::format("{} is damaged: it has {} bytes instead of {}", path, found.bytes, backup.bytes));
}

absl::StatusOr<RecordFiles> BackupFolder::Open(const std::vector<BackupManifest>& chain) const {
  std::vector<std::string> paths;
  for (const BackupManifest& backup : chain) {
    if (absl::Status status = Check(backup); !status.ok()) return status;
    paths.push_back(PathOf(backup.number, "data"));
  }
  return RecordFiles::Open(paths);
}

// No files: it has to be a full backup.
RecordFiles BackupFolder::OpenParent(BackupManifest* next) const {
  const auto chain = ChainOf(next->number - 1);
  if (chain.ok() && chain->size() >= kChainMax) return {};
  auto files = chain.ok() ? Open(*chain) : chain.status();
  if (absl::IsCancelled(files.status())) return {};
  if (!files.ok()) {
    control_.on_warning(std::string(files.status().message()) + "; taking a full backup");
    return {};
  }
  next->parent = chain->back().number;
  next->parent_checksum = chain->back().checksum;
  return *std::move(files);
}

absl::StatusOr<BackupManifest> BackupFolder::Add(const SnapshotSource& source, bool is_full) const {
  std::error_code error;
  std::filesystem::create_directories(dir_, error);
  if (error)
    return absl::FailedPreconditionError(
        fmt::format("the folder '{}' cannot be created: {}", dir_, error.message()));
  const FileDescriptor lock(open((dir_ + "/lock").c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  if (lock.get() < 0) return FileError(dir_, "written");
  if (flock(lock.get(), LOCK_EX | LOCK_NB) != 0)
    return absl::FailedPreconditionError("another backup is being written to " + dir_);
  const auto numbers = List();
  if (!numbers.ok() && !absl::IsNotFound(numbers.status())) return numbers.status();
  BackupManifest next{.number = numbers.ok() ? numbers->back() + 1 : 1};
  RecordFiles base = numbers.ok() && !is_full ? OpenParent(&next) : RecordFiles();
  if (absl::Status status = Write(source, base, &next); !status.ok()) return status;
  return next;
}

absl::Status BackupFolder::Write(const SnapshotSource& source, RecordFiles& base,
                                 BackupManifest* next) const {
  auto data = NewFile::Create(PathOf(next->number, "data"));
  if (!data.ok()) return data.status();
  const auto summary = DownloadSnapshot(source, data->partial_path(), base, control_);
  if (!summary.ok()) return summary.status();
  next->time_ms = summary->time_ms - summary->epoch_ms;
  next->keys = summary->keys;
  if (absl::Status status = Measure(data->partial_path(), next); !status.ok()) return status;
  auto manifest = NewFile::Create(PathOf(next->number, "manifest"));
  absl::Status status = manifest.ok() ? manifest->Append(next->Encode()) : manifest.status();
  if (status.ok()) status = data->Commit();
  return status.ok() ? manifest->Commit() : status;
}

}  // namespace kindred
