#include "import/aof_loader.h"

#include <algorithm>
#include <chrono>

#include "base/number.h"
#include "command/handler_tools.h"
#include "fmt/format.h"
#include "import/aof_clearing.h"
#include "import/expiry_suspension.h"
#include "import/rdb_loader.h"
#include "rdb/payload.h"
#include "system/wall_clock.h"

namespace kindred {
namespace {

constexpr int kReplaysMax = 10;
constexpr std::chrono::minutes kAofSuspensionLease(1);

// One attempt.
class AofReplay {
 public:
  AofReplay(const AofSurvey& survey, RetryingClient& target, const LoadOptions& options,
            LoadSummary& summary)
      : target_(target),
        options_(options),
        summary_(summary),
        loader_(target, options, summary,
                [&survey](std::string_view key) { return survey.command_keys.MayHave(key); }) {}

  absl::Status Run(AofWalk& walk) {
    const absl::Status read = walk.Run(options_, summary_, loader_,
                                       [this](AofCommand& command) { return Replay(command); });
    const absl::Status written = target_.SetRetries(true);
    return loader_.Finish(written.ok() ? read : written);
  }

 private:
  absl::Status Replay(AofCommand& command) {
    if (!command.IsKnown()) return ++summary_.skipped_commands, absl::OkStatus();
    absl::Status status = summary_.commands == 0 ? target_.SetRetries(false) : absl::OkStatus();
    if (status.ok()) status = target_.Select(command.database);
    if (!status.ok()) return status;
    ++summary_.commands;
    if (command.Is("function")) return loader_.libraries().Apply(command.words);
    if (loader_.indexes().Add(static_cast<int64_t>(command.database), command.words)) return status;
    if (command.Is("flushall") || (command.Is("flushdb") && command.database == 0))
      loader_.indexes().Clear();
    if (command.Is("restore") && command.words.size() >= 4) return ReplayRestore(command);
    return target_.SendOrSkip(command.words, on_rejected_);
  }

  // Its payload may have expiry times of fields, or an unknown type.
  absl::Status ReplayRestore(const AofCommand& command) {
    const Args words = command.words;
    const auto damaged = [&](std::string_view part) {
      return absl::DataLossError(
          fmt::format("the {} of RESTORE at offset {} is damaged", part, command.offset));
    };
    const int64_t time_ms = ParseInt64(words[2]).value_or(-1);
    if (time_ms < 0) return damaged("time");
    RdbKey key = {std::string(words[1]), command.database, static_cast<uint64_t>(time_ms)};
    const auto is_absolute = [](std::string_view word) { return SameWord(word, "absttl"); };
    if (key.expires_ms != kNever && std::ranges::none_of(words.subspan(4), is_absolute))
      key.expires_ms += WallClockMs();
    try {
      return ParseRdbValue(key, {WithoutPayloadFooter(words[3]), PayloadVersion(words[3])},
                           loader_);
    } catch (const CommandError&) {
      return damaged("payload");
    }
  }

  RetryingClient& target_;
  const LoadOptions& options_;
  LoadSummary& summary_;
  const RetryingClient::OnRejected on_rejected_ =
      SkipRejected(options_, summary_.commands, summary_.skipped_commands);
  RdbLoader loader_;
};

class AofLoad {
 public:
  AofLoad(AofWalk& walk, const AofSurvey& survey, RetryingClient& target,
          const LoadOptions& options, LoadSummary& summary)
      : walk_(walk),
        survey_(survey),
        target_(target),
        options_(options),
        summary_(summary),
        suspension_(target.connect(), options.is_cancelled,
                    fmt::format("aof-{:016x}", survey.digest), kAofSuspensionLease) {}

  absl::Status Run() {
    const absl::StatusOr<bool> suspends = NeedsSuspension();
    if (!suspends.ok()) return suspends.status();
    is_suspended_ = *suspends;
    if (!is_suspended_) return ReplayUntilWhole();
    if (!options_.may_suspend_other_keys) {
      if (absl::Status status = CheckNoOtherKeyExpires(survey_, target_, options_); !status.ok())
        return status;
    }
    absl::Status status = suspension_.Begin();
    if (!status.ok()) return status;
    status = ReplayUntilWhole();
    if (status.ok()) return suspension_.End();
    suspension_.Abandon();
    return status;
  }

 private:
  // It also stops eviction, after which a command would create a part of its key anew.
  absl::StatusOr<bool> NeedsSuspension() {
    if (survey_.NeedsExpirySuspended()) return true;
    if (!survey_.has_commands) return false;
    const auto reply = target_.Ask({"INFO", "memory"});
    if (!reply.ok()) return reply.status();
    const std::string_view info = StringIn(**reply);
    return NumberOf(info, "maxmemory") != 0 &&
           FieldOf(info, "maxmemory_policy").starts_with("allkeys-");
  }

  absl::Status ReplayUntilWhole() {
    for (int replays = 1;; ++replays) {
      absl::Status status = ReplayOnce();
      if (!absl::IsAborted(status) || replays == kReplaysMax) return status;
      Warn(status, "the import starts over");
    }
  }

  absl::Status ReplayOnce() {
    summary_ = {};
    absl::Status status = ClearKeysOfAof(walk_, survey_, target_, options_);
    if (status.ok()) status = AofReplay(survey_, target_, options_, summary_).Run(walk_);
    if (options_.accepts_truncated_aof && walk_.IsTruncatedEnd(status)) {
      Warn(status, "all before it is loaded");
      status = absl::OkStatus();
    }
    if (!status.ok() || !is_suspended_) return status;
    const auto has_lasted = suspension_.Renew();
    if (has_lasted.value_or(true)) return has_lasted.status();
    status = suspension_.Begin();
    return status.ok() ? absl::AbortedError("expiry has resumed during the replay") : status;
  }

  void Warn(const absl::Status& why, std::string_view consequence) const {
    if (options_.on_warning)
      options_.on_warning(fmt::format("{}; {}", std::string(why.message()), consequence));
  }

  AofWalk& walk_;
  const AofSurvey& survey_;
  RetryingClient& target_;
  const LoadOptions& options_;
  LoadSummary& summary_;
  ExpirySuspension suspension_;
  bool is_suspended_ = false;
};

}  // namespace

absl::Status LoadAof(std::vector<InputFile> files, RetryingClient& target,
                     const LoadOptions& options, LoadSummary& summary) {
  AofWalk walk(std::move(files));
  const absl::StatusOr<AofSurvey> survey = SurveyAof(walk, options);
  return survey.ok() ? AofLoad(walk, *survey, target, options, summary).Run() : survey.status();
}

}  // namespace kindred
