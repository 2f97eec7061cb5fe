#include "backup/backup_folder.h"

#include <algorithm>
#include <functional>
#include <set>

#include "absl/strings/numbers.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/crc64.h"
#include "base/quoted.h"
#include "fmt/format.h"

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

constexpr size_t kManifestBytesMax = 4096;              // a longer one is damaged
constexpr size_t kNodeListBytesMax = size_t{64} << 10;  // more is not read

std::string BackupFileName(uint64_t number, std::string_view extension) {
  return fmt::format("{:06}.{}", number, extension);
}

// Ascending.
std::vector<uint64_t> BackupNumbersIn(const std::vector<std::string>& names,
                                      std::string_view extension) {
  std::vector<uint64_t> numbers;
  for (const std::string& name : names) {
    uint32_t number = 0;
    if (absl::SimpleAtoi(name.substr(0, name.find('.')), &number) && number > 0 &&
        name == BackupFileName(number, extension))
      numbers.push_back(number);
  }
  std::ranges::sort(numbers);
  return numbers;
}

// 0: there is none.
uint64_t LastBackupNumberIn(const std::vector<std::string>& names, std::string_view extension) {
  const std::vector<uint64_t> numbers = BackupNumbersIn(names, extension);
  return numbers.empty() ? 0 : numbers.back();
}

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

absl::StatusOr<std::vector<uint64_t>> BackupFolder::List() const {
  const auto names = folder_->List();
  if (!names.ok()) return names.status();
  std::vector<uint64_t> numbers = BackupNumbersIn(*names, "manifest");
  if (numbers.empty()) return absl::NotFoundError(folder_->path() + " holds no complete backup");
  return numbers;
}

absl::StatusOr<BackupManifest> BackupFolder::ReadManifest(uint64_t number) const {
  const auto file = folder_->Open(BackupFileName(number, "manifest"));
  std::string buffer(kManifestBytesMax, '\0');
  const auto text = file.ok() ? (*file)->Read(0, buffer) : file.status();
  if (!text.ok()) return text.status();
  auto manifest = BackupManifest::Decode(*text);
  if (!manifest.ok()) {
    return absl::DataLossError(fmt::format("{} cannot be read: {}", (*file)->path(),
                                           std::string(manifest.status().message())));
  }
  if (manifest->number != number)
    return absl::DataLossError((*file)->path() + " belongs to another backup");
  return manifest;
}

absl::StatusOr<BackupManifest> BackupFolder::LatestManifest() const {
  const auto numbers = List();
  if (!numbers.ok()) return numbers.status();
  for (auto number = numbers->rbegin(); number != numbers->rend(); ++number) {
    auto manifest = ReadManifest(*number);
    if (!absl::IsDataLoss(manifest.status())) return manifest;
  }
  return BackupManifest();
}

absl::StatusOr<NodeIds> BackupFolder::ReadNodes(uint64_t number) const {
  const auto file = folder_->Open(BackupFileName(number, "cluster"));
  std::string buffer(kNodeListBytesMax, '\0');
  const auto text = file.ok() ? (*file)->Read(0, buffer) : file.status();
  if (!text.ok()) return text.status();
  NodeIds nodes = absl::StrSplit(std::string(*text), '\n', absl::SkipEmpty());
  return nodes;
}

absl::Status BackupFolder::ForeignSeries(std::string_view whose) const {
  return absl::FailedPreconditionError(fmt::format(
      "{} holds the backups of {}; restore the latest into this cluster, or choose another place. "
      "With --take-over this cluster continues them, and --keep removes them",
      folder_->path(), whose));
}

absl::StatusOr<bool> BackupFolder::CheckSeries(const std::vector<std::string>& names,
                                               const ClusterIdentity& cluster) const {
  const uint64_t number = LastBackupNumberIn(names, "manifest");
  if (number == 0) return true;
  const bool is_named = std::ranges::count(names, BackupFileName(number, "cluster")) > 0;
  const auto nodes = is_named ? ReadNodes(number) : NodeIds();
  const auto latest = nodes.ok() ? LatestManifest() : nodes.status();
  if (!latest.ok()) return latest.status();
  const SeriesOwner owner =
      OwnerOfSeries({*nodes, latest->name(), latest->time_ms / 1000}, cluster);
  if (owner != SeriesOwner::kAnotherCluster)
    return owner == SeriesOwner::kThisCluster || latest->keys == 0;
  if (nodes->empty()) return ForeignSeries("what may be another cluster");
  return ForeignSeries("another cluster, that of the node " + Quoted(nodes->begin()->substr(0, 8)));
}

absl::StatusOr<std::vector<BackupManifest>> BackupFolder::ChainOf(uint64_t number) const {
  const auto numbers = List();
  if (!numbers.ok()) return numbers.status();
  if (number != 0 && !std::ranges::binary_search(*numbers, number)) {
    return absl::NotFoundError(fmt::format("{} has no backup {}; the last one is {}",
                                           folder_->path(), number, numbers->back()));
  }
  std::vector<BackupManifest> chain;
  for (uint64_t next = number != 0 ? number : numbers->back(); next != 0;
       next = chain.back().parent) {
    const auto manifest = ReadManifest(next);
    if (!manifest.ok()) return manifest.status();
    if (!chain.empty() && chain.back().parent_checksum != manifest->checksum) {
      return absl::DataLossError(folder_->PathOf(BackupFileName(next, "manifest")) +
                                 " belongs to another backup");
    }
    chain.push_back(*manifest);
  }
  std::ranges::reverse(chain);
  return chain;
}

absl::Status BackupFolder::Check(const BackupManifest& backup) const {
  const auto opened = folder_->Open(BackupFileName(backup.number, "data"));
  if (!opened.ok()) return opened.status();
  ReadableFile& file = **opened;
  if (file.size() != backup.bytes) {
    return absl::DataLossError(fmt::format("{} is damaged: it has {} bytes instead of {}",
                                           file.path(), file.size(), backup.bytes));
  }
  std::string buffer(size_t{1} << 20, '\0');
  uint64_t checksum = 0;
  for (uint64_t offset = 0; offset < file.size();) {
    const auto bytes = file.Read(offset, buffer);
    if (!bytes.ok()) return bytes.status();
    offset += bytes->size();
    checksum = Crc64(*bytes, checksum);
    absl::Status status = control_.on_progress(JobControl::Stage::kChecksums, offset, file.size());
    if (!status.ok()) return status;
  }
  if (checksum == backup.checksum) return absl::OkStatus();
  return absl::DataLossError(file.path() + " is damaged: its checksum is wrong");
}

absl::StatusOr<RecordFiles> BackupFolder::Open(const std::vector<BackupManifest>& chain) const {
  std::vector<std::shared_ptr<ReadableFile>> files;
  for (const BackupManifest& backup : chain) {
    if (absl::Status status = Check(backup); !status.ok()) return status;
    auto file = folder_->Open(BackupFileName(backup.number, "data"));
    if (!file.ok()) return file.status();
    files.push_back(*std::move(file));
  }
  return RecordFiles::Open(files);
}

// No files: it has to be a full backup.
RecordFiles BackupFolder::OpenParent(uint64_t parent, size_t chain_max,
                                     BackupManifest* next) const {
  if (parent == 0 || chain_max == 1) return {};
  const auto chain = ChainOf(parent);
  if (chain.ok() && chain->size() >= std::min(chain_max, kChainMax)) return {};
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

absl::StatusOr<BackupManifest> BackupFolder::Add(const SnapshotSource& source, size_t chain_max,
                                                 const ClusterIdentity& cluster, bool takes_over) {
  const absl::Status locked = folder_->Lock(control_.on_warning);
  if (absl::IsAlreadyExists(locked))
    return absl::FailedPreconditionError("another backup is being written to " + folder_->path());
  const auto names = locked.ok() ? folder_->List() : locked;
  if (!names.ok()) return names.status();
  const uint64_t latest = LastBackupNumberIn(*names, "manifest");
  if (source.is_partial && latest != 0) {
    return absl::FailedPreconditionError(
        "a partial backup needs a folder of its own, or it would be restored in the place of "
        "the earlier ones");
  }
  const absl::StatusOr<bool> may_be_empty = takes_over ? true : CheckSeries(*names, cluster);
  if (!may_be_empty.ok()) return may_be_empty.status();
  BackupManifest next{.number = 1 + std::max({latest, LastBackupNumberIn(*names, "data"),
                                              LastBackupNumberIn(*names, "cluster")})};
  if (next.number > UINT32_MAX)
    return absl::OutOfRangeError(folder_->path() + " has a file with the highest backup number");
  RecordFiles base = OpenParent(latest, chain_max, &next);
  const auto data = WriteRecords(source, base, &next);
  if (!data.ok()) return data.status();
  if (next.keys == 0 && !*may_be_empty)
    return ForeignSeries("what may be another cluster, and this one is empty");
  if (absl::Status status = Commit(**data, cluster.nodes, next); !status.ok()) return status;
  if (absl::Status status = RemoveUnfinished(latest, next.number); !status.ok())
    control_.on_warning(std::string(status.message()));
  return next;
}

absl::StatusOr<std::unique_ptr<WritableFile>> BackupFolder::WriteRecords(
    const SnapshotSource& source, RecordFiles& base, BackupManifest* next) {
  std::unique_ptr<WritableFile> data;
  const auto append = [&](std::string_view bytes) {
    next->bytes += bytes.size();
    next->checksum = Crc64(bytes, next->checksum);
    return data->Append(bytes);
  };
  const auto begin_file = [&]() -> absl::StatusOr<ByteSink> {
    data.reset();
    next->bytes = next->checksum = 0;
    auto file = folder_->Create(BackupFileName(next->number, "data"));
    if (!file.ok()) return file.status();
    data = *std::move(file);
    return append;
  };
  const auto summary = DownloadSnapshot(source, begin_file, base, control_);
  if (!summary.ok()) return summary.status();
  next->time_ms = summary->time_ms - summary->epoch_ms;
  next->keys = summary->keys;
  return data;
}

absl::Status BackupFolder::Commit(WritableFile& data, const NodeIds& nodes,
                                  const BackupManifest& next) {
  // All are written before any is committed, so that a full disk is left with none.
  const auto cluster = folder_->Create(BackupFileName(next.number, "cluster"));
  const auto manifest =
      cluster.ok() ? folder_->Create(BackupFileName(next.number, "manifest")) : cluster.status();
  if (!manifest.ok()) return manifest.status();
  absl::Status status = (*cluster)->Append(absl::StrJoin(nodes, "\n") + "\n");
  if (status.ok()) status = (*manifest)->Append(next.Encode());
  for (WritableFile* file : {&data, cluster->get(), manifest->get()}) {
    if (status.ok()) status = file->Commit();
  }
  if (!status.ok()) return status;
  status = folder_->ConfirmLock();
  // The writer that has taken over may have removed the record file as unfinished.
  if (absl::IsAborted(status) &&
      absl::IsNotFound(folder_->Open(BackupFileName(next.number, "data")).status()))
    folder_->Remove(BackupFileName(next.number, "manifest")).IgnoreError();
  return status;
}

// What writers have left that ended between their commits. Only now that a later backup exists
// can it go without freeing its number.
absl::Status BackupFolder::RemoveUnfinished(uint64_t after, uint64_t before) {
  if (after + 1 == before) return absl::OkStatus();
  const auto names = folder_->List();
  if (!names.ok()) return names.status();
  // A stalled writer may have finished since.
  const std::vector<uint64_t> backups = BackupNumbersIn(*names, "manifest");
  absl::Status status;
  for (const uint64_t number : BackupNumbersIn(*names, "data")) {
    if (number > after && number < before && !std::ranges::binary_search(backups, number))
      status.Update(Remove(*names, number));
  }
  return status;
}

absl::Status BackupFolder::Remove(const std::vector<std::string>& names, uint64_t number) {
  absl::Status status;
  for (const char* extension :
       {"manifest", "manifest.partial", "cluster", "cluster.partial", "data"}) {
    const std::string name = BackupFileName(number, extension);
    if (status.ok() && std::ranges::count(names, name) > 0) status = folder_->Remove(name);
  }
  return status;
}

absl::StatusOr<size_t> BackupFolder::Prune(size_t keep) {
  const auto names = folder_->List();
  if (!names.ok()) return names.status();
  // A writer that takes over after this builds on the latest of these backups, which stays.
  if (absl::Status status = folder_->ConfirmLock(); !status.ok()) return status;
  const std::vector<uint64_t> backups = BackupNumbersIn(*names, "manifest");
  if (backups.empty()) return size_t{0};
  uint64_t first_needed = backups[backups.size() - std::min(keep, backups.size())];
  auto older = backups.rbegin();
  for (; older != backups.rend() && *older >= first_needed; ++older) {
    const auto manifest = ReadManifest(*older);
    if (!manifest.ok()) return manifest.status();
    if (manifest->parent != 0) first_needed = std::min(first_needed, manifest->parent);
  }
  // The newest goes first, so that an interruption leaves no backup without its parent.
  std::set<uint64_t, std::greater<>> obsolete(older, backups.rend());
  const size_t count = obsolete.size();
  for (const char* extension : {"data", "cluster"}) {
    for (const uint64_t number : BackupNumbersIn(*names, extension)) {
      if (number < first_needed) obsolete.insert(number);
    }
  }
  for (const uint64_t number : obsolete) {
    if (absl::Status status = Remove(*names, number); !status.ok()) return status;
  }
  return count;
}

}  // namespace kindred
