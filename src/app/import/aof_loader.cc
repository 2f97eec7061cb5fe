#include "import/aof_loader.h"

#include <algorithm>

#include "base/number.h"
#include "command/handler_tools.h"
#include "fmt/format.h"
#include "import/aof_clearing.h"
#include "import/held_expiry.h"
#include "import/rdb_loader.h"
#include "import/scan.h"
#include "rdb/payload.h"
#include "system/wall_clock.h"

namespace kindred {
namespace {

constexpr int kReplaysMax = 10;

// One attempt.
class AofReplay {
 public:
  AofReplay(const AofSurvey& survey, RetryingClient& target, const LoadOptions& options,
            LoadSummary& summary)
      : survey_(survey),
        target_(target),
        options_(options),
        summary_(summary),
        loader_(target, options, summary, std::bind_front(&AofReplay::Hold, this)) {}

  absl::Status Run(AofWalk& walk) {
    const absl::Status read = walk.Run(options_, summary_, loader_,
                                       [this](AofCommand& command) { return Replay(command); });
    const absl::Status written = target_.SetRetries(true);
    absl::Status status = loader_.Finish(written.ok() ? read : written);
    if (!has_held_ || !(status.ok() || IsFaultOfInput(status))) return status;
    for (const uint64_t database : survey_.databases) {
      if (absl::Status released = Release(database); !released.ok()) return released;
    }
    return status;
  }

 private:
  uint64_t Hold(std::string_view key, uint64_t expires_ms) {
    if (!survey_.command_keys.MayHave(key)) return expires_ms;
    has_held_ = true;
    return HeldExpiry(expires_ms);
  }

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
    std::string time;
    if (HoldExpiryIn(command.words, &time)) has_held_ = true;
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

  absl::Status Release(uint64_t database) {
    absl::Status status = target_.Select(database);
    if (!status.ok()) return status;
    const auto size = target_.Ask({"DBSIZE"});
    if (!size.ok()) return size.status();
    LoadSummary progress;
    progress.step = "setting expiry times";
    progress.total_bytes = (*size)->integer;
    status = ScanTargetKeys(target_, [&](std::vector<std::string_view> keys) {
      progress.bytes += keys.size();
      if (absl::Status going = ReportProgress(options_, progress); !going.ok()) return going;
      std::erase_if(keys, [&](std::string_view key) { return !survey_.command_keys.MayHave(key); });
      return ReleaseExpiry(target_, keys, survey_.has_field_expiry);
    });
    return status.ok() ? target_.Flush() : status;
  }

  const AofSurvey& survey_;
  RetryingClient& target_;
  const LoadOptions& options_;
  LoadSummary& summary_;
  const RetryingClient::OnRejected on_rejected_ =
      SkipRejected(options_, summary_.commands, summary_.skipped_commands);
  RdbLoader loader_;
  bool has_held_ = false;
};

}  // namespace

absl::Status LoadAof(std::vector<InputFile> files, RetryingClient& target,
                     const LoadOptions& options, LoadSummary& summary) {
  const auto warn = [&](const absl::Status& why, std::string_view consequence) {
    if (options.on_warning)
      options.on_warning(fmt::format("{}; {}", std::string(why.message()), consequence));
  };
  AofWalk walk(std::move(files));
  const absl::StatusOr<AofSurvey> survey = SurveyAof(walk, options);
  if (!survey.ok()) return survey.status();
  for (int replays = 1;; ++replays) {
    summary = {};
    absl::Status status = ClearKeysOfAof(walk, *survey, target, options);
    if (status.ok()) status = AofReplay(*survey, target, options, summary).Run(walk);
    if (options.accepts_truncated_aof && walk.IsTruncatedEnd(status)) {
      warn(status, "all before it is loaded");
      return absl::OkStatus();
    }
    if (!absl::IsAborted(status) || replays == kReplaysMax) return status;
    warn(status, "the import starts over");
  }
}

}  // namespace kindred
