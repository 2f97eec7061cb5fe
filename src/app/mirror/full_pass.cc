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

absl::StatusOr<FullPass::Page> FullPass::Next(RetryingClient& source, RedisTarget& target) {
  while (!left_.test(db_)) ++db_;
  if (db_ >= target.facts().databases) scans_source_ = true;
  auto names = ScanPage(scans_source_ ? source : target.reader(), db_, &cursor_);
  if (names.ok() && !scans_source_) names = KeysOnlyInTarget(source, db_, *names);
  if (!names.ok()) return names.status();
  if (scans_source_) source_keys_ += std::ssize(*names);
  if (cursor_ == "0") {
    if (scans_source_) left_.reset(db_);
    scans_source_ = !scans_source_;
  }
  return Page{db_, *std::move(names)};
}

}  // namespace kindred
