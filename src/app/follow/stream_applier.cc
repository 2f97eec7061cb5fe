#include "follow/stream_applier.h"

#include <algorithm>
#include <initializer_list>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "base/number.h"
#include "base/quoted.h"
#include "fmt/format.h"
#include "follow/import_state.h"
#include "follow/rewrite.h"
#include "import/imported_indexes.h"
#include "import/load_options.h"
#include "resp/command_parser.h"
#include "system/wall_clock.h"
#include "tools/rate_limiter.h"

namespace kindred {
namespace {

constexpr size_t kStreamBatchCommands = 500;
constexpr int64_t kStreamBatchBytes = int64_t{1} << 20;
// A transaction of the source is split when it is so many times as large as a batch.
constexpr int kBatchesInTransactionMax = 4;
constexpr int kRunOnceMsMax = 3'600'000;  // beyond that a full copy is made

bool IsOneOf(std::string_view name, std::initializer_list<std::string_view> names) {
  return std::ranges::find(names, name) != names.end();
}

bool IsClusterCommand(const CommandWords& command, const char* subcommand) {
  return command.size() > 1 && command[0] == "CLUSTER" &&
         absl::EqualsIgnoreCase(command[1], subcommand);
}

std::optional<CommandWords> AsIndexCommand(const CommandWords& command) {
  if (command.empty() || command[0].find("FT.") == std::string::npos) return {};
  return IndexCommandOf(std::vector<std::string_view>(command.begin(), command.end()));
}

// FUNCTION LOAD and FUNCTION RESTORE fail on a library that exists.
void AllowReplacing(CommandWords& command) {
  if (command.size() < 3) return;
  if (absl::EqualsIgnoreCase(command[1], "LOAD")) {
    command = {"FUNCTION", "LOAD", "REPLACE", command.back()};
  } else if (absl::EqualsIgnoreCase(command[1], "RESTORE") &&
             !absl::EqualsIgnoreCase(command.back(), "FLUSH")) {
    command = {"FUNCTION", "RESTORE", command[2], "REPLACE"};
  }
}

}  // namespace

absl::Status StreamApplier::Run() {
  CommandParser parser(ParserLimits{});
  RateLimiter limiter(shard_.settings().bytes_per_s);
  std::string input;
  size_t parsed = 0;
  absl::Status status = Commit();
  while (status.ok()) {
    const ParseStatus found = parser.Parse(std::string_view(input).substr(parsed));
    if (found == ParseStatus::kError) {
      return absl::DataLossError(
          fmt::format("the replication stream has a damaged or oversized command at offset {}",
                      position_.offset));
    }
    if (found == ParseStatus::kCommand) {
      parsed += parser.consumed();
      status = Take({parser.args().begin(), parser.args().end()},
                    static_cast<int64_t>(parser.consumed()));
    } else if (batch_bytes_ > 0 && !in_transaction_ && !link_.HasInput()) {
      status = Commit();
    } else {
      const auto more = link_.Peek();
      if (!more.ok()) return more.status();
      input.erase(0, std::exchange(parsed, 0)).append(*more);
      link_.Consume(more->size());
      limiter.Wait(more->size(), shard_.settings().is_cancelled);
    }
  }
  return status;
}

absl::Status StreamApplier::Take(CommandWords command, int64_t bytes) {
  absl::Status status = command.empty() ? absl::OkStatus() : names_.Resolve(command[0]);
  if (!status.ok()) return status;
  const std::string name = command.empty() ? "" : command[0];
  const bool runs_alone = IsOneOf(name, {"FLUSHALL", "FLUSHDB", "SWAPDB", "FUNCTION", "SCRIPT"}) ||
                          AsIndexCommand(command).has_value();
  if (name == "MULTI" || name == "EXEC") {
    in_transaction_ = name == "MULTI";
  } else if (name == "SELECT") {
    status = Select(command);
  } else if ((name == "RESTORE-ASKING" && !shard_.settings().slots.all()) ||
             IsClusterCommand(command, "SYNCSLOTS")) {
    // The old master's DEL of that key is in another stream, and could be applied later.
    status = absl::AbortedError("keys move between masters");
  } else if (IsOneOf(name, {"CLUSTER", "TRIMSLOTS", "SFLUSH"})) {
    // SETSLOT moves no keys, and the supervisor sees its effect.
    if (!IsClusterCommand(command, "SETSLOT")) status = AskForFullCopy(name);
  } else if (!IsOneOf(name, {"", "PING", "REPLCONF", "PUBLISH", "SPUBLISH"})) {
    status = CheckSourceDatabase(position_.db);
    if (status.ok())
      status = runs_alone ? RunAlone(std::move(command)) : AddToBatch(std::move(command));
    if (!IsOneOf(name, {"DEL", "UNLINK", "HDEL"})) written_offset_ = position_.offset + bytes;
    ++batch_writes_;
  }
  if (!status.ok()) return status;
  position_.offset += bytes;
  batch_bytes_ += bytes;
  const uint32_t batches = in_transaction_ ? kBatchesInTransactionMax : 1;
  const bool is_full = batch_.size() >= batches * kStreamBatchCommands ||
                       batch_bytes_ >= batches * kStreamBatchBytes;
  return is_full || runs_alone ? Commit() : absl::OkStatus();
}

absl::Status StreamApplier::Select(const CommandWords& command) {
  const auto db = ParseInt64(command.back());
  if (!db) return absl::DataLossError("the replication stream has a SELECT without a number");
  position_.db = *db;
  return absl::OkStatus();
}

absl::Status StreamApplier::AddToBatch(CommandWords command) {
  RewriteReplicated(command, WallClockMs());
  if (command.empty()) return absl::OkStatus();
  const auto is_skipped = IsSkipped(command[0]);
  if (!is_skipped.ok() || *is_skipped) return is_skipped.status();
  if (std::exchange(batch_db_, position_.db) != position_.db)
    batch_.push_back({"SELECT", std::to_string(position_.db)});
  if (CopiesValue(command)) batch_copies_.Add(position_.db, command);
  batch_.push_back(std::move(command));
  return absl::OkStatus();
}

absl::StatusOr<bool> StreamApplier::IsSkipped(const std::string& name) {
  if (const auto found = is_skipped_.find(name); found != is_skipped_.end()) return found->second;
  const auto described = target_.Ask(0, {"COMMAND", "INFO", name});
  if (!described.ok()) return described.status();
  const bool is_unknown = ElementAt(**described, 0).elements == 0;
  if (is_unknown && !shard_.settings().skip_unknown) {
    return absl::UnimplementedError(
        fmt::format("the source runs {}, which Kindred lacks; --skip-unknown leaves such writes "
                    "out. If it is a renamed command, allow COMMAND at the source",
                    Quoted(name)));
  }
  if (is_unknown) shard_.Note(fmt::format("skipping every {}, which Kindred lacks", Quoted(name)));
  return is_skipped_[name] = is_unknown;
}

absl::Status StreamApplier::RunAlone(CommandWords command) {
  if (absl::Status status = Commit(); !status.ok()) return status;
  const SlotSet& slots = shard_.settings().slots;
  if (command[0] == "FLUSHALL") return DeleteSlots(target_, slots);
  if (command[0] == "FLUSHDB") return DeleteSlots(target_, slots, position_.db);
  if (command[0] == "SWAPDB") return SwapDatabases(command);
  if (const auto on_index = AsIndexCommand(command)) {
    absl::Status status = SendIndexCommand(target_, position_.db, *on_index);
    if (!absl::IsFailedPrecondition(status)) return status;
    if (!shard_.settings().skip_unknown)
      return absl::UnimplementedError(std::string(status.message()) + kSkipHint);
    shard_.Note("skipped: " + std::string(status.message()));
    return absl::OkStatus();
  }
  if (command[0] == "FUNCTION") AllowReplacing(command);
  absl::Status status = target_.Send(std::vector<std::string_view>(command.begin(), command.end()),
                                     "ERR Library not found");
  if (status.ok()) status = target_.Flush();
  return shard_.SkipIfRejected(status);
}

absl::Status StreamApplier::SwapDatabases(const CommandWords& command) {
  const bool moves_state = std::ranges::count(command, std::to_string(kStateDatabase)) > 0;
  if (moves_state || !shard_.settings().slots.all()) return AskForFullCopy(command[0]);
  if (absl::Status status = writer_.Invalidate(); !status.ok()) return status;
  return RunOnce({"SELECT", "0"}, command);
}

absl::Status StreamApplier::RunOnce(const CommandWords& select, const CommandWords& command) {
  auto client = shard_.settings().connect_target();
  if (!client.ok()) return client.status();
  std::string request;
  RedisClient::Format(command, &request);
  if (!client->AskText(select).ok() || !client->Send(request).ok())
    return AskForFullCopy(command[0]);
  client->set_timeout_ms(kRunOnceMsMax);
  client->set_is_cancelled(shard_.settings().is_cancelled);
  const auto reply = client->Receive();
  if (!reply.ok() && shard_.settings().is_cancelled()) return absl::CancelledError("interrupted");
  absl::Status status = reply.ok() ? ErrorFrom(client->name(), **reply) : reply.status();
  if (status.ok()) return status;
  shard_.Note(std::string(status.message()));
  return AskForFullCopy(command[0]);
}

absl::Status StreamApplier::RunCopiesAlone() {
  CommandWords select;
  for (CommandWords& command : std::exchange(batch_, {})) {
    if (command[0] == "SELECT") select = command;
    if (!CopiesValue(command)) {
      batch_.push_back(std::move(command));
      continue;
    }
    absl::Status status = writer_.Commit(std::exchange(batch_, {select}), StreamPosition());
    if (status.ok()) status = RunOnce(select, command);
    if (!status.ok()) return status;
  }
  return absl::OkStatus();
}

absl::Status StreamApplier::AskForFullCopy(std::string_view command) {
  if (absl::Status status = writer_.Invalidate(); !status.ok()) return status;
  return absl::UnavailableError(fmt::format("this {} needs a new full copy", command));
}

absl::Status StreamApplier::Commit() {
  const auto has_large_copy = std::exchange(batch_copies_, {}).AreLarge(target_);
  if (!has_large_copy.ok()) return has_large_copy.status();
  if (*has_large_copy) {
    if (absl::Status status = RunCopiesAlone(); !status.ok()) return status;
  }
  if (absl::Status status = writer_.Commit(std::exchange(batch_, {}), position_); !status.ok())
    return status;
  batch_db_ = -1;
  batch_bytes_ = 0;
  shard_.Update([this](ShardStatus& status) {
    status.phase = ShardStatus::Phase::kFollowing;
    status.applied_offset = position_.offset;
    status.written_offset = std::max(status.written_offset, written_offset_);
    status.writes += std::exchange(batch_writes_, 0);
  });
  link_.Acknowledge(position_.offset);
  return absl::OkStatus();
}

}  // namespace kindred
