#include "follow/release.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "follow/import_state.h"
#include "import/held_expiry.h"

namespace kindred {
namespace {

// ARGV is the held time, the true time, and a field. A time that a client has set meanwhile stays.
constexpr const char* kReleaseKeyScript =
    "if redis.call('pexpiretime', KEYS[1]) == tonumber(ARGV[1]) then "
    "redis.call('pexpireat', KEYS[1], ARGV[2]) end";
constexpr const char* kReleaseFieldScript =
    "if redis.pcall('hpexpiretime', KEYS[1], 'fields', 1, ARGV[3])[1] == tonumber(ARGV[1]) then "
    "redis.call('hpexpireat', KEYS[1], ARGV[2], 'fields', 1, ARGV[3]) end";

// Does nothing unless `time` is a held one.
absl::Status SendRelease(RetryingClient& writer, const char* script, const redisReply& time,
                         std::string_view key, std::string_view field = "") {
  const auto held_ms = static_cast<uint64_t>(std::max<int64_t>(time.integer, 0));
  const uint64_t true_ms = held_ms - HeldExpiry(0);
  if (HeldExpiry(true_ms) != held_ms) return absl::OkStatus();
  return writer.Send(
      {"EVAL", script, "1", key, std::to_string(held_ms), std::to_string(true_ms), field});
}

CommandWords ScanOfFields(const std::string& key, std::string_view cursor) {
  return {"HSCAN", key, std::string(cursor), "COUNT", "200", "NOVALUES"};
}

// Releases one page of each hash, and leaves in `scans` those of the next pages.
absl::Status ReleaseFieldPages(RetryingClient& reader, RetryingClient& writer, int64_t db,
                               std::vector<CommandWords>* scans) {
  constexpr size_t kFirstField = 4;
  const std::vector<CommandWords> asked = std::exchange(*scans, {});
  const auto pages = reader.Run(db, asked, "WRONGTYPE");
  if (!pages.ok()) return pages.status();
  std::vector<CommandWords> questions;
  for (size_t i = 0; i < asked.size(); ++i) {
    const std::string_view cursor = StringIn(ElementAt(*(*pages)[i], 0));
    if (!cursor.empty() && cursor != "0") scans->push_back(ScanOfFields(asked[i][1], cursor));
    const auto fields = ElementsIn(ElementAt(*(*pages)[i], 1));
    if (fields.empty()) continue;
    questions.push_back({"HPEXPIRETIME", asked[i][1], "FIELDS", std::to_string(fields.size())});
    for (const redisReply* field : fields) questions.back().emplace_back(StringIn(*field));
  }
  const auto times = reader.Run(db, questions, "WRONGTYPE");
  absl::Status status = times.status();
  for (size_t i = 0; i < questions.size(); ++i) {
    for (size_t k = kFirstField; status.ok() && k < questions[i].size(); ++k) {
      status = SendRelease(writer, kReleaseFieldScript, ElementAt(*(*times)[i], k - kFirstField),
                           questions[i][1], questions[i][k]);
    }
  }
  return status;
}

absl::Status ReleasePage(RetryingClient& reader, RetryingClient& writer, int64_t db,
                         const std::vector<std::string>& keys) {
  std::vector<CommandWords> questions, scans;
  for (const std::string& key : keys) {
    for (const char* name : {"PEXPIRETIME", "TYPE"}) questions.push_back({name, key});
  }
  const auto answers = reader.Run(db, questions);
  absl::Status status = answers.ok() ? writer.Select(static_cast<uint64_t>(db)) : answers.status();
  for (size_t i = 0; status.ok() && i < keys.size(); ++i) {
    status = SendRelease(writer, kReleaseKeyScript, *(*answers)[2 * i], keys[i]);
    if (StringIn(*(*answers)[2 * i + 1]) == "hash") scans.push_back(ScanOfFields(keys[i], "0"));
  }
  while (status.ok() && !scans.empty()) status = ReleaseFieldPages(reader, writer, db, &scans);
  return status;
}

}  // namespace

absl::Status ReleaseExpiries(const SourceMasters& masters, const ShardSettings& settings,
                             Reporter& reporter) {
  RetryingClient reader(settings.connect_target, settings.is_cancelled, kPatient);
  RetryingClient writer(settings.connect_target, settings.is_cancelled);
  int64_t done = 0, all = 0;
  for (int64_t db = 0; db < kTargetDatabases; ++db) {
    const auto size = reader.Ask(db, {"DBSIZE"});
    if (!size.ok()) return size.status();
    all += (*size)->integer;
  }
  reporter.BeginStep();
  for (int64_t db = 0; db < kTargetDatabases; ++db) {
    const auto release = [&](const std::vector<std::string>& keys) {
      reporter.ShowProgress(std::exchange(done, done + std::ssize(keys)), all,
                            "setting expiry times");
      return ReleasePage(reader, writer, db, keys);
    };
    const auto may_use = [db](const SourceMaster& master) {
      return !master.offset || std::ranges::count(master.databases, db) > 0;
    };
    const bool is_used = masters.empty() || std::ranges::any_of(masters, may_use);
    absl::Status status =
        is_used ? ScanDatabase(reader, db, release) : ScanUnlessEmpty(reader, db, release);
    if (!status.ok()) return status;
  }
  return writer.Flush();
}

}  // namespace kindred
