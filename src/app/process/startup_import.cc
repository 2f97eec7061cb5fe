#include "process/startup_import.h"

#include <cerrno>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <string>
#include <system_error>
#include <utility>

#include "absl/strings/ascii.h"
#include "directory/data_directory.h"
#include "fmt/format.h"
#include "import/load.h"
#include "process/directories.h"
#include "process/internal_client.h"
#include "save/redis_files.h"
#include "system/log.h"
#include "system/wall_clock.h"
#include "tools/progress.h"

namespace kindred {
namespace {

constexpr uint64_t kImportLogEveryMs = 5000;
constexpr std::chrono::seconds kImportSyncMax(300);

std::string ImportMarker(const Config& config) {
  return fmt::format("{}/{}", config.data_dir(), kImportMarkerName);
}

absl::Status MarkerError(const Config& config, const std::string& why) {
  return absl::FailedPreconditionError(
      fmt::format("the data directory {} cannot be written to: {}", config.data_dir(), why));
}

absl::Status MakeImportMarker(const Config& config) {
  std::error_code error;
  std::filesystem::create_directories(config.data_dir(), error);
  if (error) return MarkerError(config, error.message());
  if (!std::ofstream(ImportMarker(config))) return MarkerError(config, std::strerror(errno));
  SyncDirectory(config.data_dir());
  SyncDirectory(config.GetText("dir"));
  return absl::OkStatus();
}

absl::Status RemoveImportMarker(const Config& config) {
  std::error_code error;
  std::filesystem::remove(ImportMarker(config), error);
  if (error) return MarkerError(config, error.message());
  SyncDirectory(config.data_dir());
  return absl::OkStatus();
}

// A write to `meta` is synced whatever appendfsync says, and with it all earlier writes.
absl::Status SyncImport(const Config& config, RocksStore& store) {
  Batch batch;
  batch.Delete(Column::kMeta, kImportMarkerName);
  if (store.WaitDurable(store.Commit(std::move(batch)), kImportSyncMax)) return absl::OkStatus();
  return MarkerError(config, store.error());
}

std::function<void(const LoadSummary&)> ImportReporter(Loading& loading) {
  const uint64_t began_ms = SteadyTimeMs();
  return [&loading, began_ms, logged_ms = began_ms](const LoadSummary& summary) mutable {
    loading.SetProgress(summary.bytes, summary.total_bytes);
    if (SteadyTimeMs() < logged_ms + kImportLogEveryMs) return;
    logged_ms = SteadyTimeMs();
    Log(LogLevel::kNotice, "importing: {}",
        ProgressText({static_cast<int64_t>(summary.bytes),
                      static_cast<int64_t>(summary.total_bytes),
                      static_cast<int64_t>((logged_ms - began_ms) / 1000), LoadedText(summary)}));
  };
}

// A command may be renamed several times, as when two swap their names.
std::map<std::string, std::string> OriginalCommandNames(const Config& config) {
  std::map<std::string, std::string> names;
  for (const RenamedCommand& each : config.renamed_commands()) {
    const auto earlier = names.extract(absl::AsciiStrToLower(each.name));
    if (!each.renamed.empty())
      names[absl::AsciiStrToLower(each.renamed)] = earlier ? earlier.mapped() : each.name;
  }
  return names;
}

absl::Status LoadRedisFiles(const Config& config, RetryingClient& target,
                            const LoadOptions& options) {
  const std::string path = FindRedisData(config);
  if (path.empty()) {
    Log(LogLevel::kWarning, "the files of an unfinished import are gone: this node starts empty");
    return absl::OkStatus();
  }
  Log(LogLevel::kNotice, "importing {}", path);
  WarnIfOlderIsImported(config, path);
  const auto summary = LoadPath(path, target, options);
  if (!summary.ok()) {
    return absl::FailedPreconditionError(
        fmt::format("{} cannot be imported: {}; the next start tries again, or starts empty if you "
                    "move it away",
                    path, std::string(summary.status().message())));
  }
  Log(LogLevel::kNotice, "imported {} from {}", LoadedText(*summary), path);
  return absl::OkStatus();
}

// The file may be all that is left of the data, and the next save would replace it.
void PassOverOwnDump(const std::string& path) {
  const auto kept = KeepDump(path, ".unimported");
  Log(LogLevel::kWarning,
      "{} is not imported, because Kindred has written it and it may be old; `kindred import` "
      "loads it, and so does a first start with import-own-dump yes. {}",
      path,
      kept.ok() ? "It is kept as " + *kept
                : "The next save replaces it, as " + std::string(kept.status().message()));
}

}  // namespace

absl::Status PlanStartupImport(const Config& config) {
  const bool joins = !config.join()->empty();
  if (HoldsStore(config.data_dir())) {
    if (!joins || !IsStartupImportDue(config)) return absl::OkStatus();
    return absl::FailedPreconditionError(fmt::format(
        "{} holds an unfinished import: start without join to finish it, or delete that directory",
        config.data_dir()));
  }
  const std::string path = FindRedisData(config);
  const bool is_own = path == RedisDataPaths(config).front() && IsOwnDump(path);
  if (!path.empty() && !joins && (!is_own || config.GetBool("import-own-dump")))
    return MakeImportMarker(config);
  if (is_own) PassOverOwnDump(path);
  if (!path.empty() && joins) {
    Log(LogLevel::kWarning,
        "{} is not imported, because this node joins a cluster; `kindred import` loads it", path);
  }
  return IsStartupImportDue(config) ? RemoveImportMarker(config) : absl::OkStatus();
}

bool IsStartupImportDue(const Config& config) {
  std::error_code error;
  return std::filesystem::exists(ImportMarker(config), error);
}

absl::Status RunStartupImport(const Config& config, Loop& loop, RocksStore& store,
                              const std::function<bool()>& is_cancelled) {
  if (loop.shared().cluster().view()->members().size() > 1) {
    return absl::FailedPreconditionError(
        fmt::format("this node is a member of a cluster, so it imports nothing: delete {}",
                    ImportMarker(config)));
  }
  RetryingClient target([&loop] { return ConnectInternally(loop); }, is_cancelled);
  LoadOptions options;
  options.accepts_truncated_aof = config.GetBool("aof-load-truncated");
  options.original_names = OriginalCommandNames(config);
  options.is_cancelled = is_cancelled;
  options.on_progress = ImportReporter(loop.server().loading());
  options.on_warning = [](std::string_view text) { Log(LogLevel::kWarning, "{}", text); };

  const std::string files = ListRedisFiles(config);
  absl::Status status = target.Ask({"FLUSHALL"}).status();
  if (status.ok()) status = target.Ask({"FUNCTION", "FLUSH"}).status();
  if (status.ok()) status = target.LoadInBulk();
  if (status.ok()) status = LoadRedisFiles(config, target, options);
  if (status.ok()) status = SyncImport(config, store);
  if (status.ok()) status = RecordRedisFiles(config, files);
  return status.ok() ? RemoveImportMarker(config) : status;
}

}  // namespace kindred
