#include "backup/backup_commands.h"

#include <cstdio>
#include <filesystem>
#include <optional>
#include <set>
#include <vector>

#include "backup/backup_folder.h"
#include "backup/backup_nodes.h"
#include "backup/rdb_export.h"
#include "backup/restore.h"
#include "files/local_files.h"
#include "files/local_folder.h"
#include "files/local_path.h"
#include "fmt/chrono.h"
#include "fmt/format.h"
#include "s3/s3_folder.h"
#include "tools/interrupt.h"
#include "tools/rate_limiter.h"
#include "tools/reporter.h"

namespace kindred {
namespace {

// The RENAME of a large collection copies it.
constexpr int kRenameReplyMs = 1'800'000;

std::string DescribeBackup(const BackupManifest& backup) {
  return fmt::format("backup {} of {:%Y-%m-%d %H:%M:%S} UTC: {} {}, {}, {} bytes", backup.number,
                     fmt::gmtime(static_cast<std::time_t>(backup.time_ms / 1000)), backup.keys,
                     backup.keys == 1 ? "key" : "keys", backup.parent == 0 ? "full" : "incremental",
                     backup.bytes);
}

RdbFormat FormatOf(const BackupOptions& options) {
  if (options.redis_version.empty()) return {};
  const RdbVersion version = options.redis_version == "7.0"   ? RdbVersion::kRedis70
                             : options.redis_version == "7.4" ? RdbVersion::kRedis74
                                                              : RdbVersion::kRedis88;
  return {version, options.skip_unknown};
}

// Whoever empties that, to replace the node, would delete the backups too.
absl::Status CheckIsNoDataDirectory(const std::string& path) {
  std::error_code error;
  for (auto folder =
           std::filesystem::weakly_canonical(std::filesystem::absolute(path, error), error);
       folder.has_relative_path(); folder = folder.parent_path()) {
    if (std::filesystem::exists(folder / "CURRENT", error) &&
        std::filesystem::exists(folder / "IDENTITY", error)) {
      return absl::InvalidArgumentError(
          folder.string() + " is the data directory of a node; a backup needs a folder outside it");
    }
  }
  return absl::OkStatus();
}

class BackupCommand {
 public:
  BackupCommand(const BackupOptions& options, const TlsOptions& tls)
      : options_(options), nodes_({options.user, tls}) {
    HeedInterrupts();
    HeedTermination();
    control_.bytes_per_s = options.bytes_per_s;
    control_.on_progress = [this](auto... progress) { return ShowProgress(progress...); };
    control_.on_bytes = [this](uint64_t bytes) { bytes_ = bytes; };
    control_.on_warning = [this](std::string_view sentence) { reporter_.Warn(sentence); };
  }

  int ExitCode(const absl::Status& status) {
    if (status.ok()) return 0;
    reporter_.Warn(IsInterrupted() ? "interrupted; the same command starts it again"
                                   : std::string(status.message()));
    return IsInterrupted() ? InterruptedExitCode() : 1;
  }

  absl::Status Backup() {
    if (options_.lists) return List();
    if (options_.address.empty() && (!options_.verifies || options_.keep != 0))
      return absl::InvalidArgumentError("a backup needs HOST:PORT and DIR; see --help");
    auto folder = OpenFolder(options_.path);
    if (options_.address.empty()) return folder.ok() ? Verify(*folder).status : folder.status();
    if (absl::Status own = CheckIsNoDataDirectory(options_.path); !own.ok()) folder = own;
    absl::Status found = nodes_.Find(options_.address);
    // Also if the target is unusable, so that the nodes can tell that no backup succeeds.
    if (found.ok() && !options_.is_partial) nodes_.Report("TRIED", "1");
    if (!folder.ok()) return folder.status();
    if (!found.ok()) return found;
    const auto backup =
        folder->Add({.connect = ToAnyNode(), .with_users = true, .is_partial = options_.is_partial},
                    ChainMax(), nodes_.AskForIdentity(), options_.takes_over);
    if (!backup.ok()) return WithHint(backup.status());
    reporter_.Say(DescribeBackup(*backup));
    if (options_.is_partial) return options_.verifies ? Verify(*folder).status : ReadLatest();
    Verdict verdict = options_.verifies ? Verify(*folder) : Verdict{.is_latest_good = true};
    if (!verdict.is_latest_good) return verdict.status;
    if (!nodes_.Report("DONE", std::to_string(backup->time_ms / 1000)))
      reporter_.Warn("no node has recorded the time of this backup for its metrics");
    if (options_.keep != 0) verdict.status.Update(Prune(*folder));
    return verdict.status;
  }

  absl::Status Restore() {
    if (options_.replaces_keys && !options_.selection.is_given())
      return absl::InvalidArgumentError(
          "--replace needs --db or --match; --match '*' selects all keys");
    if (absl::Status status = nodes_.Find(options_.address); !status.ok()) return status;
    if (nodes_.is_cluster_port())
      return absl::InvalidArgumentError("a restore needs a standalone port, not a cluster port");
    // Read first: if another cluster adds a backup meanwhile, the series is still that cluster's.
    const auto folder = OpenFolder(options_.path);
    const auto latest = folder.ok() ? folder->LatestManifest() : folder.status();
    if (!latest.ok()) return latest.status();
    BackupManifest backup;
    auto files = OpenBackup(options_.path, &backup);
    if (!files.ok()) return files.status();
    return options_.selection.is_given() ? RestorePart(*files, backup)
                                         : RestoreAll(*files, backup, latest->name());
  }

  absl::Status Export() {
    if (options_.path == "-")
      return absl::InvalidArgumentError(
          "an export needs a file; redis-cli --rdb - writes to the standard output");
    if (absl::Status local = CheckIsLocalPath(options_.path);
        !local.ok() && !IsS3Url(options_.path))
      return local;
    const auto file =
        IsS3Url(options_.path) ? CreateS3File(options_.path) : CreateLocalFile(options_.path);
    if (!file.ok()) return file.status();
    const auto written = ExportTo(**file);
    if (absl::Status status = written.ok() ? (*file)->Commit() : written.status(); !status.ok())
      return WithHint(status);
    for (const std::string& gap : written->Gaps()) reporter_.Warn(gap);
    reporter_.Say(
        fmt::format("exported {} {} to {}: {} bytes, for Redis {} and later{}", written->keys,
                    written->keys == 1 ? "key" : "keys", options_.path, written->bytes,
                    OldestRedisFor(written->version),
                    written->needs_modules ? " with modules for JSON and Bloom filters" : ""));
    if (const std::string omitted = written->Omitted(); !omitted.empty())
      reporter_.Warn("the file does not hold " + omitted);
    return absl::OkStatus();
  }

 private:
  struct Verdict {
    absl::Status status = {};  // of all backups
    bool is_latest_good = false;
  };

  absl::StatusOr<BackupFolder> OpenFolder(const std::string& path) const {
    if (absl::Status local = CheckIsLocalPath(path); !local.ok() && !IsS3Url(path)) return local;
    if (!IsS3Url(path)) return BackupFolder(std::make_unique<LocalFolder>(path), control_);
    auto folder = OpenS3Folder(path);
    if (!folder.ok()) return folder.status();
    return BackupFolder(*std::move(folder), control_);
  }

  // A chain can only be removed as a whole, so --keep also limits its length.
  size_t ChainMax() const {
    if (options_.is_full) return 1;
    return options_.keep != 0 ? options_.keep : BackupFolder::kChainMax;
  }

  absl::Status Prune(BackupFolder& folder) {
    const auto removed = folder.Prune(options_.keep);
    if (!removed.ok()) {
      return {removed.status().code(), "the backup is complete, but older ones remain: " +
                                           std::string(removed.status().message())};
    }
    if (*removed > 0)
      reporter_.Say(
          fmt::format("removed {} older {}", *removed, *removed == 1 ? "backup" : "backups"));
    return absl::OkStatus();
  }

  absl::Status RestoreAll(RecordFiles& files, const BackupManifest& backup,
                          const std::string& latest_name) {
    const auto record = [&] {
      if (!nodes_.Report("RESTORED", latest_name))
        reporter_.Warn(
            "no node has recorded this restore, so the next backup to that place may need "
            "--take-over");
    };
    const RestoreTarget target{[this] { return nodes_.ConnectToNamed(); },
                               options_.user.empty() ? "default" : options_.user,
                               options_.replaces_users, record};
    const auto restored = RestoreBackup(files, backup.name(), target, control_);
    if (!restored.ok()) return restored.status();
    reporter_.Say(
        fmt::format("restored backup {}: {}", backup.number, LoadedText(restored->loaded)));
    for (const std::string& sentence : restored->about_users) reporter_.Say(sentence);
    if (restored->loaded.skipped_indexes == 0) return absl::OkStatus();
    return absl::FailedPreconditionError("the keys are restored, but not all search indexes");
  }

  absl::Status RestorePart(RecordFiles& files, const BackupManifest& backup) {
    const auto keys = RestoreSelection(
        files, options_.selection, options_.replaces_keys,
        [this] { return nodes_.ConnectToNamed(kRenameReplyMs); }, control_);
    if (!keys.ok()) return keys.status();
    reporter_.Say(fmt::format("restored from backup {}: {} {} written, {} kept, {} expired",
                              backup.number, keys->written, keys->written == 1 ? "key" : "keys",
                              keys->kept, keys->expired));
    if (keys->written + keys->kept + keys->expired > 0) return absl::OkStatus();
    return absl::NotFoundError(
        "this backup has no such key; --backup NUMBER chooses an earlier one");
  }

  absl::StatusOr<ExportSummary> ExportTo(WritableFile& file) {
    const RdbFormat format = FormatOf(options_);
    const ByteSink append = [&file](std::string_view bytes) { return file.Append(bytes); };
    if (std::error_code error;
        IsS3Url(options_.address) || std::filesystem::is_directory(options_.address, error))
      return ExportBackup(options_.address, format, append);
    if (options_.number != 0)
      return absl::InvalidArgumentError("--backup needs a backup folder as the source");
    if (absl::Status status = nodes_.Find(options_.address); !status.ok()) return status;
    const std::string dir = IsS3Url(options_.path) ? TemporaryDir() : ParentDir(options_.path);
    return ExportCluster({.connect = ToAnyNode(), .is_partial = options_.is_partial}, dir, format,
                         append, control_);
  }

  absl::StatusOr<ExportSummary> ExportBackup(const std::string& dir, RdbFormat format,
                                             const ByteSink& sink) {
    BackupManifest backup;
    auto files = OpenBackup(dir, &backup);
    if (!files.ok()) return files.status();
    RateLimiter limiter(options_.bytes_per_s);
    const auto limited = [&](std::string_view bytes) {
      limiter.Wait(bytes.size(), IsInterrupted);
      return sink(bytes);
    };
    return WriteRdb(*files, format, limited, control_);
  }

  absl::StatusOr<RecordFiles> OpenBackup(const std::string& dir, BackupManifest* backup) {
    const auto folder = OpenFolder(dir);
    const auto chain = folder.ok() ? folder->ChainOf(options_.number) : folder.status();
    if (!chain.ok()) return chain.status();
    *backup = chain->back();
    return folder->Open(*chain);
  }

  // Every value of it; and tells what a partial one lacks.
  absl::Status ReadLatest() {
    const auto read = ExportBackup(options_.path, {RdbVersion::kRedis88},
                                   [](std::string_view) { return absl::OkStatus(); });
    for (const std::string& gap : read.value_or(ExportSummary()).Gaps()) reporter_.Warn(gap);
    return read.status();
  }

  absl::Status WithHint(const absl::Status& status) const {
    const std::string why(status.message());
    if (options_.is_partial || why.find("a snapshot needs a majority") == std::string::npos)
      return status;
    return {status.code(), why + "; --partial takes what can be reached"};
  }

  // Reads only the manifests.
  absl::Status List() {
    if (!options_.address.empty())
      return absl::InvalidArgumentError("--list takes only DIR, and no HOST:PORT");
    const auto folder = OpenFolder(options_.path);
    const auto numbers = folder.ok() ? folder->List() : folder.status();
    if (!numbers.ok()) return numbers.status();
    size_t unread = 0;
    for (const uint64_t number : *numbers) {
      const auto backup = folder->ReadManifest(number);
      if (IsInterrupted()) return absl::CancelledError();
      backup.ok() ? reporter_.Say(DescribeBackup(*backup))
                  : reporter_.Warn(std::string(backup.status().message()));
      unread += backup.ok() ? 0 : 1;
    }
    if (unread == 0) return absl::OkStatus();
    return absl::DataLossError(
        fmt::format("{} of {} backups cannot be listed", unread, numbers->size()));
  }

  // The checksums of all backups, and every value of the latest.
  Verdict Verify(const BackupFolder& folder) {
    const auto numbers = folder.List();
    if (!numbers.ok()) return {numbers.status()};
    std::set<uint64_t> unusable;
    for (uint64_t number : *numbers) {
      const auto chain = folder.ChainOf(number);
      absl::Status status = chain.ok() ? folder.Check(chain->back()) : chain.status();
      if (status.ok() && unusable.contains(chain->back().parent))
        status = absl::DataLossError("it builds on a damaged backup");
      if (status.ok() && number == numbers->back()) status = ReadLatest();
      if (absl::IsCancelled(status)) return {status};
      if (status.ok()) {
        reporter_.Say("verified " + DescribeBackup(chain->back()));
      } else {
        unusable.insert(number);
        reporter_.Warn(fmt::format("backup {}: {}", number, std::string(status.message())));
      }
    }
    if (unusable.empty()) return {.is_latest_good = true};
    return {absl::DataLossError(fmt::format("{} of {} backups cannot be restored", unusable.size(),
                                            numbers->size())),
            !unusable.contains(numbers->back())};
  }

  RetryingClient::Connect ToAnyNode() {
    return [this] { return nodes_.ConnectToAny(); };
  }

  absl::Status ShowProgress(JobControl::Stage stage, uint64_t done, uint64_t all) {
    constexpr const char* kNotes[] = {"checking a file", "copying the snapshot",
                                      "choosing the version", "converting keys"};
    if (IsInterrupted()) return absl::CancelledError();
    if (stage != stage_ || done < done_) reporter_.BeginStep();
    if (stage != stage_) bytes_ = 0;
    if (stage == JobControl::Stage::kChecksums) bytes_ = done;
    stage_ = stage;
    done_ = done;
    reporter_.ShowProgress(done, all, kNotes[static_cast<size_t>(stage)], bytes_);
    return absl::OkStatus();
  }

  const BackupOptions& options_;
  BackupNodes nodes_;
  JobControl control_;

  Reporter reporter_;
  std::optional<JobControl::Stage> stage_;
  uint64_t done_ = 0;
  uint64_t bytes_ = 0;
};

}  // namespace

int RunBackup(const BackupOptions& options, const TlsOptions& tls) {
  BackupCommand command(options, tls);
  return command.ExitCode(command.Backup());
}

int RunRestore(const BackupOptions& options, const TlsOptions& tls) {
  BackupCommand command(options, tls);
  return command.ExitCode(command.Restore());
}

int RunExport(const BackupOptions& options, const TlsOptions& tls) {
  BackupCommand command(options, tls);
  return command.ExitCode(command.Export());
}

}  // namespace kindred
