#include "follow/scan_copy.h"

#include <algorithm>
#include <span>

#include "base/quoted.h"
#include "fmt/format.h"
#include "follow/import_state.h"
#include "follow/page_reader.h"
#include "follow/source_identity.h"
#include "import/key_scan.h"
#include "import/libraries.h"
#include "system/wall_clock.h"
#include "tools/progress.h"
#include "tools/rate_limiter.h"

namespace kindred {
namespace {

// The payloads of one round trip are in memory together, on both sides.
constexpr size_t kDumpsPerRoundTrip = 64;
constexpr size_t kQuestionsPerDump = 4;

// For RESTORE with ABSTTL. Before Redis 7, only PTTL is there.
int64_t ExpiryOfDumped(const redisReply& expire_time, const redisReply& ttl) {
  if (expire_time.type == REDIS_REPLY_INTEGER) return expire_time.integer;
  return ttl.integer < 0 ? ttl.integer : static_cast<int64_t>(WallClockMs()) + ttl.integer;
}

class ScanPass {
 public:
  ScanPass(Shard& shard, RetryingClient& target)
      : shard_(shard),
        settings_(shard.settings()),
        master_([this] { return Connect(); }, settings_.is_cancelled, kPatient),
        target_(target),
        limiter_(settings_.bytes_per_s) {}

  absl::Status Run() {
    const auto databases = DatabasesInUse(master_);
    if (!databases.ok()) return databases.status();
    absl::Status status = target_.LoadInBulk();
    if (status.ok()) status = CopyFunctions();
    for (const int64_t db : *databases) {
      if (status.ok())
        status = ScanDatabase(master_, db, [&](const auto& keys) { return CopyPage(db, keys); });
    }
    for (int64_t db = 0; status.ok() && settings_.follows && db < kTargetDatabases; ++db) {
      status =
          ScanUnlessEmpty(target_, db, [&](const auto& keys) { return DeleteMissing(db, keys); });
    }
    return status;
  }

 private:
  absl::StatusOr<RedisClient> Connect() {
    auto client = shard_.ConnectToMaster();
    if (!client.ok()) return client;
    const auto master = AdmitMaster(shard_, *client, target_);
    if (!master.ok()) return master.status();
    is_replica_ = master->is_replica;
    return client;
  }

  absl::Status CopyFunctions() {
    const auto wanted = FunctionLibraries(master_);
    if (absl::IsUnimplemented(wanted.status()) && settings_.skip_unknown) {
      if (shard_.status().last_whole_scan == 0)
        shard_.Note("skipping its functions, as it denies FUNCTION LIST");
      return absl::OkStatus();
    }
    if (!wanted.ok()) return wanted.status();
    auto present = FunctionLibraries(target_);
    if (!present.ok()) return present.status();
    std::vector<CommandWords> changes;
    for (const auto& [name, code] : *present) {
      // In a cluster, another master may have it.
      if (settings_.follows && settings_.slots.all() && !wanted->contains(name))
        changes.push_back({"FUNCTION", "DELETE", name});
    }
    absl::Status status = target_.Run(0, changes, "ERR Library not found").status();
    for (const auto& [name, code] : *wanted) {
      if (status.ok() && (*present)[name] != code)
        status = shard_.SkipIfRejected(SendLibrary(target_, code));
    }
    return status;
  }

  absl::Status CopyPage(int64_t db, std::span<const std::string> keys) {
    for (size_t i = 0; i < keys.size(); i += kDumpsPerRoundTrip) {
      const auto restores =
          Dump(db, keys.subspan(i, std::min(kDumpsPerRoundTrip, keys.size() - i)));
      if (!restores.ok()) return restores.status();
      if (absl::Status status = Restore(db, *restores); !status.ok()) return status;
    }
    return absl::OkStatus();
  }

  absl::Status Restore(int64_t db, const std::vector<CommandWords>& restores) {
    size_t copied = restores.size();
    RetryingClient::OnRejected on_rejected;
    if (settings_.skip_unknown) {
      on_rejected = [&](std::string_view sentence) {
        --copied;
        shard_.NoteSkipped()(sentence);
      };
    }
    absl::Status sent = target_.Select(static_cast<uint64_t>(db));
    for (const CommandWords& restore : restores) {
      const std::vector<std::string_view> words(restore.begin(), restore.end());
      if (sent.ok()) sent = target_.SendOrSkip(words, on_rejected);
    }
    if (sent.ok()) sent = target_.Flush();
    if (sent.ok()) shard_.Update([&](ShardStatus& status) { status.keys += copied; });
    return sent;
  }

  // Returns a RESTORE for each key that still exists.
  absl::StatusOr<std::vector<CommandWords>> Dump(int64_t db, std::span<const std::string> keys) {
    std::vector<CommandWords> questions, restores;
    for (const std::string& key : keys) {
      for (const char* name : {"TYPE", "DUMP", "PTTL", "PEXPIRETIME"})
        questions.push_back({name, key});
    }
    const auto replies = master_.Run(db, questions, "ERR unknown command");
    if (!replies.ok()) return replies.status();
    for (size_t i = 0; i < keys.size(); ++i) {
      const auto answers = std::span(*replies).subspan(i * kQuestionsPerDump);
      for (const auto& needed : answers.first(kQuestionsPerDump - 1)) {
        if (absl::Status error = ErrorFrom("the source", *needed); !error.ok()) return error;
      }
      const std::string_view type = StringIn(*answers[0]), payload = StringIn(*answers[1]);
      const int64_t expiry_ms = ExpiryOfDumped(*answers[3], *answers[2]);
      if (type == "none" || payload.empty() || expiry_ms < -1) continue;
      limiter_.Wait(keys[i].size() + payload.size(), settings_.is_cancelled);
      if (KindOfType(type).has_value()) {
        restores.push_back({"RESTORE", keys[i], std::to_string(std::max<int64_t>(expiry_ms, 0)),
                            std::string(payload), "REPLACE", "ABSTTL"});
        continue;
      }
      const std::string what = fmt::format("the key {} has the type {}, which Kindred lacks",
                                           Quoted(keys[i]), Quoted(type));
      if (!settings_.skip_unknown)
        return absl::UnimplementedError(what + "; --skip-unknown leaves such keys out");
      shard_.Note(what + ", and is skipped");
    }
    return restores;
  }

  absl::Status DeleteMissing(int64_t db, const std::vector<std::string>& keys) {
    const auto missing = KeysMissingAt(master_, settings_.slots, db, keys);
    if (!missing.ok()) return missing.status();
    // A replica keeps its connections when it loads the data of another master.
    if (is_replica_ && !missing->empty()) {
      if (const auto again = Connect(); !again.ok()) return again.status();
    }
    std::vector<CommandWords> deletes;
    for (const std::string& key : *missing) deletes.push_back({"DEL", key});
    return target_.Run(db, deletes).status();
  }

  Shard& shard_;
  const ShardSettings& settings_;
  RetryingClient master_;
  RetryingClient& target_;
  RateLimiter limiter_;
  bool is_replica_ = false;
};

}  // namespace

absl::Status CopyByScan(Shard& shard, RetryingClient& target) {
  shard.Update([](ShardStatus& status) {
    status.keys = 0;
    ++status.scans_begun;
  });
  const uint64_t began_ms = SteadyTimeMs();
  if (absl::Status copied = ScanPass(shard, target).Run(); !copied.ok())
    return WithSkipHint(copied);
  shard.Update([began_ms](ShardStatus& status) {
    status.scan_ms = SteadyTimeMs() - began_ms;
    if (status.last_whole_scan == 0)
      status.notes.push_back("copied " + Counted(status.keys, "key", "keys"));
    status.phase = ShardStatus::Phase::kScanning;
    status.last_whole_scan = status.scans_begun;
  });
  return absl::OkStatus();
}

absl::StatusOr<std::vector<int64_t>> DatabasesInUse(RetryingClient& master) {
  const auto info = master.Ask(0, {"INFO", "keyspace"});
  if (!info.ok()) return info.status();
  std::vector<int64_t> databases = {0};  // A proxy may list none.
  for (const auto& [db, keys] : KeysByDatabase(StringIn(**info))) {
    if (absl::Status status = CheckSourceDatabase(db); !status.ok()) return status;
    if (db != 0) databases.push_back(db);
  }
  return databases;
}

absl::StatusOr<std::vector<std::string>> KeysMissingAt(RetryingClient& master, const SlotSet& slots,
                                                       int64_t db,
                                                       const std::vector<std::string>& keys) {
  std::vector<CommandWords> questions;
  for (const std::string& key : keys) {
    if (slots[KeySlot(key)] && !IsStateKey(db, key)) questions.push_back({"EXISTS", key});
  }
  std::vector<std::string> missing;
  if (questions.empty()) return missing;
  // The master may refuse to select a database that it does not use.
  const auto databases = DatabasesInUse(master);
  if (!databases.ok()) return databases.status();
  const auto replies =
      std::ranges::count(*databases, db) > 0 ? master.Run(db, questions) : ReplyList();
  if (!replies.ok()) return replies.status();
  for (size_t i = 0; i < questions.size(); ++i) {
    if (replies->empty() || (*replies)[i]->integer == 0) missing.push_back(questions[i][1]);
  }
  return missing;
}

absl::StatusOr<std::map<std::string, std::string>> FunctionLibraries(RetryingClient& server) {
  const auto list = server.Ask(0, {"FUNCTION", "LIST", "WITHCODE"}, "");
  if (!list.ok()) return list.status();
  if ((*list)->type == REDIS_REPLY_ERROR) {
    const auto info = server.Ask(0, {"INFO", "memory"}, "");
    if (!info.ok()) return info.status();
    if (NumberOf(StringIn(**info), "number_of_libraries") > 0)
      return absl::UnimplementedError(
          "a server has functions, but denies FUNCTION LIST; --skip-unknown leaves them out");
  }
  std::map<std::string, std::string> libraries;
  for (const redisReply* library : ElementsIn(**list)) {
    libraries.emplace(StringIn(FieldIn(*library, "library_name")),
                      StringIn(FieldIn(*library, "library_code")));
  }
  return libraries;
}

}  // namespace kindred
