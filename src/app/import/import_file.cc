#include "import/import_file.h"

#include <utility>

#include "fmt/format.h"
#include "import/load.h"
#include "tools/interrupt.h"
#include "tools/reporter.h"

namespace kindred {
namespace {

constexpr int kFileImportTimeoutMs = 30'000;

// The cluster port has one database, and scans only a part of it.
absl::StatusOr<RedisClient> ConnectToStandalonePort(const HostAndPort& address,
                                                    const std::string& user,
                                                    const TlsOptions& tls) {
  auto client = RedisClient::Connect(address, kFileImportTimeoutMs, tls, LoginOf(user));
  if (!client.ok()) return client;
  const auto info = client->AskText({"INFO", "cluster"});
  if (!info.ok()) return info.status();
  if (NumberOf(*info, "cluster_enabled") == 0) return client;
  return absl::FailedPreconditionError(
      fmt::format("{} is a cluster port; name the node's standalone port", client->name()));
}

bool HasUnfinishedImport(RetryingClient& target) {
  if (!target.Select(kStateDatabase).ok()) return false;
  const auto exists = target.Ask({"EXISTS", kStateKey});
  return exists.ok() && (*exists)->integer != 0;
}

absl::StatusOr<LoadSummary> ImportFile(const ImportOptions& options, const TlsOptions& tls) {
  const auto address = ParseHostAndPort(options.address);
  if (!address.ok()) return address.status();
  RetryingClient target([&] { return ConnectToStandalonePort(*address, options.user, tls); },
                        IsInterrupted);
  if (absl::Status status = target.LoadInBulk(); !status.ok()) return status;
  if (HasUnfinishedImport(target)) {
    return absl::FailedPreconditionError(
        "the target has an unfinished import with --follow, which could delete these keys; end it "
        "with --finish first");
  }
  Reporter reporter;
  std::string_view step;
  LoadOptions load;
  load.skip_unknown = options.skip_unknown;
  load.may_suspend_other_keys = options.suspend_expiry;
  load.bytes_per_s = options.bytes_per_s;
  load.is_cancelled = IsInterrupted;
  load.on_progress = [&](const LoadSummary& summary) {
    if (std::exchange(step, summary.step) != summary.step) reporter.BeginStep();
    reporter.ShowProgress(summary.bytes, summary.total_bytes,
                          step.empty() ? LoadedText(summary) : std::string(step),
                          step.empty() ? summary.bytes : 0);
  };
  load.on_warning = [&](std::string_view sentence) { reporter.Warn(sentence); };
  auto summary = LoadPath(options.source, target, load);
  reporter.Clear();
  if (!summary.ok()) return summary;
  if (absl::Status whole = CheckNoIndexIsSkipped(load, *summary); !whole.ok()) return whole;
  return summary;
}

}  // namespace

int RunImportFile(const ImportOptions& options, const TlsOptions& tls) {
  HeedInterrupts();
  const auto summary = ImportFile(options, tls);
  if (!summary.ok()) {
    const bool is_interrupted = absl::IsCancelled(summary.status());
    fmt::print(stderr, "kindred: {}{}\n", std::string(summary.status().message()),
               is_interrupted ? "; run the same command again to complete the import" : "");
    return is_interrupted ? kInterrupted : 1;
  }
  fmt::print("Imported {}.\n", LoadedText(*summary));
  if (summary->expired_keys > 0) fmt::print("Expired keys left out: {}\n", summary->expired_keys);
  if (summary->skipped_keys > 0) fmt::print("Keys skipped: {}\n", summary->skipped_keys);
  if (summary->skipped_libraries > 0)
    fmt::print("Function libraries skipped: {}\n", summary->skipped_libraries);
  if (summary->skipped_commands > 0)
    fmt::print("Commands skipped: {}\n", summary->skipped_commands);
  return 0;
}

}  // namespace kindred
