#include "mirror/verify_export.h"

#include <string>
#include <string_view>

#include "fmt/format.h"
#include "follow/differences.h"
#include "follow/scan_copy.h"
#include "mirror/full_pass.h"

namespace kindred {

absl::Status VerifyExport(SourceCluster& cluster, RedisTarget& target, DatabaseSet databases,
                          const Omissions& omissions, uint64_t bytes_per_s,
                          const IsCancelled& is_cancelled) {
  RetryingClient source = cluster.NewClient(is_cancelled);
  Reporter reporter;
  Differences differences(target.reader(), reporter, bytes_per_s, is_cancelled,
                          [&](int64_t db, const std::string& key, std::string_view) {
                            return omissions.Contains(db, key);
                          });
  auto wanted = FunctionLibraries(source);
  if (!wanted.ok()) return wanted.status();
  const auto present = FunctionLibraries(target.reader());
  if (!present.ok()) return present.status();
  std::erase_if(*wanted, [&](const auto& library) {
    return omissions.Contains(Omissions::kLibraries, library.first);
  });
  differences.CompareLibraries(*wanted, *present);

  const ExpiryDetail detail{.exact_times = true, .of_fields = target.facts().has_field_expiry};
  const auto compare = [&](const FullPass::Page& page) {
    if (page.db < target.facts().databases)
      return differences.CompareKeys(source, page.db, page.names, detail);
    for (const std::string& key : page.names) {
      if (!omissions.Contains(page.db, key))
        differences.ReportKey(page.db, key, "is missing in the target");
    }
    return absl::OkStatus();
  };
  absl::Status status;
  FullPass pass(cluster, source, target);
  for (pass.Begin(databases); status.ok() && !pass.has_ended();) {
    const auto page = pass.Next();
    status = page.ok() ? compare(*page) : page.status();
    if (is_cancelled()) status.Update(absl::CancelledError("interrupted"));
    if (differences.compared() > 0)
      reporter.ShowState(fmt::format("verifying: {} keys so far", differences.compared()));
  }
  reporter.Clear();
  return status.ok() ? differences.Conclude() : status;
}

}  // namespace kindred
