#include "follow/release.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "follow/import_state.h"
#include "import/held_expiry.h"

namespace kindred {
namespace {

// Large hashes, and small ones with a field that expires. This takes three round trips for all
// keys, where releasing takes two for each hash.
absl::StatusOr<std::vector<std::string>> HashesToRelease(RetryingClient& target, int64_t db,
                                                         const std::vector<std::string>& keys) {
  std::vector<CommandWords> of_types(keys.size()), of_fields, of_times;
  for (size_t i = 0; i < keys.size(); ++i) of_types[i] = {"TYPE", keys[i]};
  const auto types = target.Run(db, of_types);
  if (!types.ok()) return types.status();
  for (size_t i = 0; i < keys.size(); ++i) {
    if (StringIn(*(*types)[i]) == "hash")
      of_fields.push_back({"HSCAN", keys[i], "0", "COUNT", "200", "NOVALUES"});
  }
  const auto pages = target.Run(db, of_fields);
  if (!pages.ok()) return pages.status();
  std::vector<std::string> hashes;
  for (size_t i = 0; i < pages->size(); ++i) {
    const std::string& key = of_fields[i][1];
    const auto fields = ElementsIn(ElementAt(*(*pages)[i], 1));
    if (StringIn(ElementAt(*(*pages)[i], 0)) != "0") {
      hashes.push_back(key);
    } else if (!fields.empty()) {
      of_times.push_back({"HPEXPIRETIME", key, "FIELDS", std::to_string(fields.size())});
      for (const redisReply* field : fields) of_times.back().emplace_back(StringIn(*field));
    }
  }
  const auto times = target.Run(db, of_times);
  if (!times.ok()) return times.status();
  for (size_t i = 0; i < times->size(); ++i) {
    const auto expires = [](const redisReply* time) { return time->integer > 0; };
    if (std::ranges::any_of(ElementsIn(*(*times)[i]), expires)) hashes.push_back(of_times[i][1]);
  }
  return hashes;
}

absl::Status ReleasePage(RetryingClient& reader, ImportTarget& writer, int64_t db,
                         const std::vector<std::string>& keys) {
  using Views = std::vector<std::string_view>;
  const auto hashes = HashesToRelease(reader, db, keys);
  absl::Status status = hashes.ok() ? writer.Select(static_cast<uint64_t>(db)) : hashes.status();
  if (status.ok())
    status = ReleaseExpiry(writer, Views(hashes->begin(), hashes->end()), /*has_fields=*/true);
  if (status.ok())
    status = ReleaseExpiry(writer, Views(keys.begin(), keys.end()), /*has_fields=*/false);
  return status;
}

}  // namespace

absl::Status ReleaseExpiries(const ShardSettings& settings, Reporter& reporter) {
  RetryingClient reader(settings.connect_target, settings.is_cancelled);
  ImportTarget writer(settings.connect_target, settings.is_cancelled);
  int64_t done = 0, all = 0;
  for (int64_t db = 0; db < kTargetDatabases; ++db) {
    const auto size = reader.Ask(db, {"DBSIZE"});
    if (!size.ok()) return size.status();
    all += (*size)->integer;
  }
  reporter.BeginStep();
  for (int64_t db = 0; db < kTargetDatabases; ++db) {
    absl::Status status = reader.Scan(db, [&](const std::vector<std::string>& keys) {
      reporter.ShowProgress(std::exchange(done, done + std::ssize(keys)), all,
                            "setting expiry times");
      return ReleasePage(reader, writer, db, keys);
    });
    if (!status.ok()) return status;
  }
  return writer.Flush();
}

}  // namespace kindred
