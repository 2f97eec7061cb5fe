#include "import/aof_clearing.h"

#include "absl/container/flat_hash_set.h"
#include "fmt/format.h"
#include "import/key_scan.h"
#include "value/value.h"

namespace kindred {
namespace {

constexpr size_t kGatheredKeyBytesMax = size_t{4} << 20;

// Gathers keys, since an AOF names the same ones over and over, and changes the database often.
class KeyClearer final : public RdbVisitor {
 public:
  KeyClearer(const AofSurvey& survey, RetryingClient& target, const LoadOptions& options)
      : survey_(survey), target_(target), options_(options) {}

  // The other keys of the snapshot are simply replaced.
  absl::Status OnValue(const RdbKey& key, RdbObject&, RawObject) override {
    if (survey_.IsChangedWhole(key.database)) Add(key.database, key.name);
    return DeleteIfFull();
  }

  absl::Status OnRejectedKey(std::string_view sentence) override {
    return CheckMaySkip(options_, sentence);
  }

  absl::Status OnCommand(const AofCommand& command) {
    command.ForEachKey([&](uint64_t database, std::string_view key) { Add(database, key); });
    return DeleteIfFull();
  }

  absl::Status Delete() {
    bytes_ = 0;
    for (const auto& [database, keys] : std::exchange(keys_, {})) {
      if (absl::Status status = target_.Select(database); !status.ok()) return status;
      for (const std::string& key : keys) {
        if (absl::Status status = target_.Send({"DEL", key}); !status.ok()) return status;
      }
    }
    return target_.Flush();
  }

 private:
  void Add(uint64_t database, std::string_view key) {
    if (!survey_.swapped.contains(database)) return AddTo(database, key);
    for (const uint64_t other : survey_.swapped) AddTo(other, key);
  }

  void AddTo(uint64_t database, std::string_view key) {
    if (keys_[database].insert(std::string(key)).second) bytes_ += sizeof(std::string) + key.size();
  }

  absl::Status DeleteIfFull() {
    return bytes_ < kGatheredKeyBytesMax ? absl::OkStatus() : Delete();
  }

  const AofSurvey& survey_;
  RetryingClient& target_;
  const LoadOptions& options_;
  std::map<uint64_t, absl::flat_hash_set<std::string>> keys_;
  size_t bytes_ = 0;
};

// AlreadyExists: one of these databases has a key that is not `is_own`.
absl::Status FindOtherKey(const std::set<uint64_t>& databases, RetryingClient& target,
                          const LoadOptions& options,
                          absl::FunctionRef<bool(std::string_view)> is_own) {
  for (const uint64_t database : databases) {
    absl::Status status = ScanDatabase(
        target, static_cast<int64_t>(database), [&](const std::vector<std::string>& keys) {
          const auto other = std::ranges::find_if_not(keys, is_own);
          if (other == keys.end()) return CheckCancelled(options);
          return absl::AlreadyExistsError(fmt::format(
              "the AOF flushes or swaps database {}, where the cluster has other keys, such as {}; "
              "empty that database, or have Redis rewrite the AOF with BGREWRITEAOF",
              database, QuotedName(*other)));
        });
    if (!status.ok()) return status;
  }
  return absl::OkStatus();
}

absl::Status CheckNoneExpires(RetryingClient& target, const std::vector<std::string>& keys) {
  std::vector<std::vector<std::string_view>> questions;
  questions.reserve(keys.size());
  for (const std::string_view key : keys) questions.push_back({"PTTL", key});
  const auto times = target.AskAll(questions);
  for (size_t i = 0; times.ok() && i < keys.size(); ++i) {
    if ((*times)[i]->integer < 0) continue;
    return absl::FailedPreconditionError(fmt::format(
        "nothing expires in the cluster while this AOF is replayed, and it has other keys with an "
        "expiry time, such as {}; import an RDB file, or accept that with --suspend-expiry",
        QuotedName(keys[i])));
  }
  return times.status();
}

}  // namespace

absl::Status CheckNoOtherKeyExpires(const AofSurvey& survey, RetryingClient& target,
                                    const LoadOptions& options) {
  const auto info = target.Ask({"INFO", "keyspace"});
  if (!info.ok()) return info.status();
  const std::string_view text = StringIn(**info);
  for (uint64_t database = 0; database < kDatabases; ++database) {
    const size_t line = text.find(fmt::format("\ndb{}:", database));
    if (line == std::string_view::npos ||
        text.find(",expires=", line) == text.find(",expires=0,", line))
      continue;
    absl::Status status =
        ScanDatabase(target, static_cast<int64_t>(database), [&](std::vector<std::string>& keys) {
          if (absl::Status going = CheckCancelled(options); !going.ok()) return going;
          std::erase_if(keys, [&](std::string_view key) {
            return survey.snapshot_keys.MayHave(key) || survey.command_keys.MayHave(key);
          });
          return CheckNoneExpires(target, keys);
        });
    if (!status.ok()) return status;
  }
  return absl::OkStatus();
}

absl::Status ClearKeysOfAof(AofWalk& walk, const AofSurvey& survey, RetryingClient& target,
                            const LoadOptions& options) {
  const auto none = [](std::string_view) { return false; };
  absl::Status status = FindOtherKey(survey.databases, target, options, none);
  if (!absl::IsAlreadyExists(status)) return status;

  // The filters find nearly every other key before anything is deleted; the last check is exact.
  std::set<uint64_t> changed_whole = survey.flushed;
  changed_whole.insert(survey.swapped.begin(), survey.swapped.end());
  status = FindOtherKey(changed_whole, target, options, [&](std::string_view key) {
    return survey.snapshot_keys.MayHave(key) || survey.command_keys.MayHave(key);
  });
  if (!status.ok()) return status;

  LoadSummary progress;
  progress.step = "deleting the keys that the AOF replaces";
  KeyClearer clearer(survey, target, options);
  status = walk.Run(options, progress, clearer,
                    [&](AofCommand& command) { return clearer.OnCommand(command); });
  if (status.ok() || absl::IsDataLoss(status)) status = clearer.Delete();
  return status.ok() ? FindOtherKey(changed_whole, target, options, none) : status;
}

}  // namespace kindred
