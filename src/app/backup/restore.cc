#include "backup/restore.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "backup/rdb_export.h"
#include "backup/snapshot_keys.h"
#include "base/byte_pipe.h"
#include "base/quoted.h"
#include "fmt/format.h"
#include "system/start_thread.h"

namespace kindred {
namespace {

class PipeSource final : public ByteSource {
 public:
  explicit PipeSource(BytePipe& pipe) : pipe_(pipe) {}

  absl::StatusOr<std::string_view> Peek() override {
    if (rest_.empty()) rest_ = piece_ = pipe_.Read(/*waits=*/true).bytes;
    return rest_;
  }
  void Consume(size_t bytes) override { rest_.remove_prefix(bytes); }

 private:
  BytePipe& pipe_;
  std::string piece_;
  std::string_view rest_;
};

// It has the backup's databases, and no keys but those of this restore.
absl::Status CheckRestoreTarget(RedisClient& client, const SnapshotSummary& snapshot,
                                const std::string& name) {
  const auto restoring = client.AskText({"GET", kRestoringKey});
  if (!restoring.ok() || *restoring == name) return restoring.status();
  for (uint8_t db = 0; db < DatabaseMap::kSize; ++db) {
    const auto selected = client.AskText({"SELECT", std::to_string(db)});
    if (!selected.ok() && (snapshot.used_dbs >> snapshot.databases.Stored(db) & 1) != 0)
      return selected.status();
    const auto size = client.Ask({"DBSIZE"});
    if (!size.ok()) return size.status();
    if ((*size)->type == REDIS_REPLY_ERROR)
      return absl::UnavailableError(fmt::format("{} answers: {}", client.name(), (*size)->str));
    if ((*size)->integer > 0) {
      return absl::FailedPreconditionError(
          fmt::format("{} has keys in database {}; a backup is restored only into an empty cluster",
                      client.name(), db));
    }
  }
  return absl::OkStatus();
}

// The backup becomes an RDB stream, which is imported. Returns the keys with siblings, too.
absl::StatusOr<std::pair<LoadSummary, uint64_t>> RestoreKeys(RecordFiles& files,
                                                             RetryingClient& target,
                                                             const LoadOptions& options,
                                                             const JobControl& control) {
  BytePipe pipe;
  absl::StatusOr<ExportSummary> written;
  std::thread writer = StartThread([&] {
    const auto sink = [&](std::string_view bytes) {
      return pipe.Write(bytes) ? absl::OkStatus() : absl::CancelledError();
    };
    written = WriteRdb(files, RdbVersion::kRedis88, sink, {});
    pipe.Close(BytePipe::State::kComplete);
  });
  PipeSource source(pipe);
  const auto loaded = LoadRdb(source, target, options);
  pipe.Close(BytePipe::State::kBroken);
  writer.join();
  if (!written.ok() && !absl::IsCancelled(written.status())) return written.status();
  if (!loaded.ok()) return loaded.status();
  std::ranges::for_each(written->Gaps(), control.on_warning);
  return std::pair(*loaded, written->with_siblings);
}

// A write with an empty context replaces nothing. The newest version is written last.
absl::Status RestoreSiblings(std::string_view key, const Record& record, uint64_t epoch_ms,
                             RetryingClient& target) {
  std::vector<const Version*> versions;
  for (auto it = record.versions.rbegin(); it != record.versions.rend(); ++it) {
    if (&*it != Newest(record) && it->kind == Kind::kString) versions.push_back(&*it);
  }
  versions.push_back(Newest(record));
  for (const Version* version : versions) {
    const std::string expiry = std::to_string(version->expires_ms - epoch_ms);
    std::vector<std::string_view> words = {"DEL", key};
    if (version->kind == Kind::kString) words = {"SET", key, version->payload};
    if (version->expires_ms != kNever) words.insert(words.end(), {"PXAT", expiry});
    if (version != versions.front()) words.insert(words.begin(), {"WITH", "CONTEXT", ""});
    if (const auto reply = target.Ask(words); !reply.ok()) return reply.status();
  }
  return absl::OkStatus();
}

absl::Status RestoreAllSiblings(RecordFiles& files, const SnapshotSummary& snapshot,
                                RetryingClient& target, const JobControl& control) {
  const auto restore = [&](const RecordKeyFields& key, uint8_t db, const Record& record) {
    if (!HasConflict(record)) return absl::OkStatus();
    if (std::ranges::any_of(record.versions,
                            [](const Version& each) { return each.kind > Kind::kString; })) {
      control.on_warning(fmt::format(
          "the key {} of database {} had siblings of several types; only the newest is restored",
          Quoted(key.key), db));
      return absl::OkStatus();
    }
    absl::Status status = target.Select(db);
    return status.ok() ? RestoreSiblings(key.key, record, snapshot.epoch_ms, target) : status;
  };
  return ForEachSnapshotKey(files, snapshot, restore);
}

// "user", the name, and the rules. The selectors come last, and each is one word: ACL SETUSER would
// end it early at a pattern that ends with ")".
std::vector<std::string> WordsOfUserLine(absl::string_view line) {
  std::vector<std::string> words;
  for (const absl::string_view word : absl::StrSplit(line, ' ')) {
    if (words.size() > 2 && words.back().starts_with('(') && !absl::StartsWith(word, "(")) {
      words.back().append(" ").append(word.data(), word.size());
    } else {
      words.emplace_back(word);
    }
  }
  return words;
}

// Restoring it would open a protected cluster to everybody.
bool IsOpenDefaultUser(const std::vector<std::string>& words) {
  const auto has = [&](std::string_view word) { return std::ranges::count(words, word) > 0; };
  return words[1] == "default" && has("on") && has("nopass") && has("~*") &&
         words.back() == "+@all";
}

// The own user comes last, as it may lose its permissions.
absl::Status RestoreUsersAndEnd(const std::string& users, std::string_view own_user,
                                RedisClient& client) {
  std::vector<std::string> own;
  for (const absl::string_view line : absl::StrSplit(users, '\n')) {
    std::vector<std::string> words = WordsOfUserLine(line);
    if (words.size() < 2 || IsOpenDefaultUser(words)) continue;
    const std::string user = words[1];
    words.erase(words.begin(), words.begin() + 2);
    words.insert(words.begin(), {"ACL", "SETUSER", user, "reset"});
    if (user == own_user) {
      own = std::move(words);
    } else if (const auto reply = client.AskText(words); !reply.ok()) {
      return reply.status();
    }
  }
  const auto ended = client.AskText({"DEL", kRestoringKey});
  return ended.ok() && !own.empty() ? client.AskText(own).status() : ended.status();
}

}  // namespace

absl::StatusOr<LoadSummary> RestoreBackup(RecordFiles& files, const std::string& name,
                                          const RetryingClient::Connect& connect,
                                          std::string_view user, const JobControl& control) {
  const auto snapshot = files.Summary();
  const auto users = snapshot.ok() ? files.Get(kUsersEntry) : snapshot.status();
  auto client = users.ok() ? connect() : users.status();
  if (!client.ok()) return client.status();
  if (absl::Status status = CheckRestoreTarget(*client, *snapshot, name); !status.ok())
    return status;

  uint64_t keys = 0;
  LoadOptions options;
  options.bytes_per_s = control.bytes_per_s;
  options.on_warning = control.on_warning;
  options.on_progress = [&keys, &control](const LoadSummary& so_far) {
    control.on_bytes(so_far.bytes);
    keys = so_far.keys + so_far.expired_keys;
  };
  options.is_cancelled = [&] {
    return !control.on_progress(JobControl::Stage::kKeys, keys, snapshot->keys).ok();
  };
  RetryingClient target(connect, options.is_cancelled);
  if (const auto reply = target.Ask({"SET", kRestoringKey, name}); !reply.ok())
    return reply.status();
  if (absl::Status status = target.LoadInBulk(); !status.ok()) return status;
  const auto restored = RestoreKeys(files, target, options, control);
  absl::Status status = restored.status();
  if (status.ok() && restored->second > 0)
    status = RestoreAllSiblings(files, *snapshot, target, control);
  if (!status.ok()) return status;
  client = connect();
  status = client.ok() ? RestoreUsersAndEnd(*users, user, *client) : client.status();
  if (!status.ok()) return status;
  return restored->first;
}

}  // namespace kindred
