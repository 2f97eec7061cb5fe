#include "mirror/verify_export.h"

#include <string>
#include <string_view>

#include "fmt/format.h"
#include "follow/differences.h"
#include "follow/scan_copy.h"
#include "mirror/full_pass.h"

namespace kindred {

absl::Status VerifyExport(SourceCluster& cluster, RedisTarget& target, const Omissions& omissions,
                          uint64_t bytes_per_s, const IsCancelled& is_cancelled) {
  RetryingClient source = cluster.NewClient(is_cancelled);
  Reporter reporter;
  Differences differences(reporter, bytes_per_s, is_cancelled,
                          [&](int64_t db, const std::string& key, std::string_view) {
                            return omissions.Contains(db, key);
                          });
  auto wanted = FunctionLibraries(source);
  if (!wanted.ok()) return wanted.status();
  std::erase_if(*wanted, [&](const auto& library) {
    return omissions.Contains(Omissions::kLibraries, library.first);
  });
  for (size_t master = 0; master < target.facts().masters.size(); ++master) {
    const auto present = FunctionLibraries(target.reader(master));
    if (!present.ok()) return present.status();
    differences.CompareLibraries(*wanted, *present);
  }
  const ExpiryDetail detail{.exact_times = true, .of_fields = target.facts().has_field_expiry};
  const auto compare = [&](const FullPass::Page& page) {
    absl::Status status;
    if (page.db < target.facts().databases) {
      const auto groups = target.ByMaster(page.names);
      for (size_t i = 0; status.ok() && i < groups.size(); ++i)
        status = differences.CompareKeys(source, target.reader(i), page.db, groups[i], detail);
      return status;
    }
    for (const std::string& key : page.names) {
      if (!omissions.Contains(page.db, key))
        differences.ReportKey(page.db, key, "is missing in the target");
    }
    return status;
  };
  FullPass pass(cluster, source, target);
  absl::Status status = pass.Begin();
  while (status.ok() && !pass.has_ended()) {
    const auto page = pass.Next();
    status = page.ok() ? compare(*page) : page.status();
    if (is_cancelled()) status.Update(absl::CancelledError("interrupted"));
    reporter.ShowProgress(pass.source_keys(), pass.total_keys(),
                          fmt::format("{} keys compared", differences.compared()));
  }
  reporter.Clear();
  return status.ok() ? differences.Conclude() : status;
}

}  // namespace kindred
