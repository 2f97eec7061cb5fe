#include "mirror/full_pass.h"

#include <utility>

namespace kindred {
namespace {

absl::StatusOr<std::vector<std::string>> KeysOnlyInTarget(RetryingClient& source, int64_t db,
                                                          const std::vector<std::string>& keys) {
  const auto exists = source.Run(db, ForEachKey({"EXISTS"}, keys));
  if (!exists.ok()) return exists.status();
  std::vector<std::string> extra;
  for (size_t i = 0; i < keys.size(); ++i) {
    if ((*exists)[i]->integer == 0 && !IsExportKey(keys[i])) extra.push_back(keys[i]);
  }
  return extra;
}

}  // namespace

FullPass::FullPass(SourceCluster& cluster, DatabaseSet databases) {
  for (int64_t db = 0; db < kTargetDatabases; ++db) {
    if (databases.test(db)) scans_.try_emplace(db, cluster, db);
  }
}

absl::StatusOr<FullPass::Page> FullPass::Next(RetryingClient& source, RedisTarget& target) {
  for (auto& [db, scan] : scans_) {
    if (absl::Status status = scan.Prefetch(); !status.ok()) return status;
  }
  const int64_t db = scans_.begin()->first;
  if (!has_scanned_target_ && db < target.facts().databases) {
    auto names = ScanPage(target.reader(), db, &target_cursor_);
    if (names.ok()) names = KeysOnlyInTarget(source, db, *names);
    if (!names.ok()) return names.status();
    has_scanned_target_ = target_cursor_ == "0";
    return Page{db, *std::move(names)};
  }
  auto names = scans_.at(db).Poll();
  if (!names.ok()) return names.status();
  source_keys_ += std::ssize(*names);
  if (scans_.at(db).has_ended()) {
    scans_.erase(db);
    has_scanned_target_ = false;
  }
  return Page{db, *std::move(names)};
}

}  // namespace kindred
