#include "follow/checkpoint.h"

#include <chrono>
#include <random>
#include <utility>

#include "base/quoted.h"
#include "fmt/format.h"
#include "follow/import_state.h"
#include "resp/errors.h"

namespace kindred {
namespace {

constexpr size_t kRejectedBytesShown = 100;
constexpr std::chrono::seconds kCommitRetryFor(60);
constexpr std::chrono::milliseconds kCommitRetryPause(200);

std::string RandomWriterName() {
  std::random_device random;
  return fmt::format("{:08x}{:08x}", random(), random());
}

std::string RejectionText(const CommandWords& command, const absl::Status& why) {
  const std::string shown = command[0] + (command.size() > 1 ? " " + command[1] : "");
  return fmt::format("the source's write {} cannot be applied: {}",
                     Quoted(shown.substr(0, kRejectedBytesShown)), std::string(why.message()));
}

absl::Status RejectedWrite(const CommandWords& command, const absl::Status& why) {
  return absl::InvalidArgumentError(RejectionText(command, why) +
                                    "; the next run makes a new full copy");
}

bool ExceedsPageLimit(const absl::Status& rejection) {
  const std::string text(rejection.message());
  return text.find(kTooManyPagesChanged) != std::string::npos ||
         text.find(kTooManyPagesRead) != std::string::npos;
}

}  // namespace

CheckpointWriter::CheckpointWriter(Connector connect, std::string key, IsCancelled is_cancelled,
                                   RetryingClient::OnRejected on_rejected)
    : connect_(std::move(connect)),
      key_(std::move(key)),
      is_cancelled_(std::move(is_cancelled)),
      on_rejected_(std::move(on_rejected)),
      writer_(RandomWriterName()) {}

absl::StatusOr<StreamPosition> CheckpointWriter::Claim() {
  absl::Status status = Retry([this] {
    const auto found = Watch();
    if (!found.ok()) return found.status();
    std::vector<CommandWords> transaction;
    const std::string next = Enclose(&transaction, PositionIn(*found));
    absl::Status executed = Execute(transaction);
    if (executed.ok()) stored_ = next;
    return executed;
  });
  if (!status.ok()) return status;
  return PositionIn(stored_);
}

absl::Status CheckpointWriter::Commit(std::vector<CommandWords> commands,
                                      const StreamPosition& position) {
  const bool has_writes = !commands.empty();
  const std::string next = Enclose(&commands, position);
  bool has_gone_back = false;
  absl::Status status = Retry([&] {
    const auto found = Watch();
    if (!found.ok()) return found.status();
    if (*found == stored_) return Execute(commands);
    client_.reset();  // ends the open transaction
    has_gone_back = *found != next;
    return absl::OkStatus();
  });
  if (has_gone_back) return absl::UnavailableError("the target has lost its latest writes");
  if (status.ok()) stored_ = next;
  if (!absl::IsInvalidArgument(status) || !has_writes) return status;
  // The rest of the batch may be committed, and a resumed import would not miss the write.
  if (Claim().ok() && Invalidate().ok() && ExceedsPageLimit(status))
    return absl::UnavailableError("a write to a large collection needs a new full copy");
  return status;
}

absl::Status CheckpointWriter::Retry(const std::function<absl::Status()>& attempt) {
  const auto end = std::chrono::steady_clock::now() + kCommitRetryFor;
  for (; !is_cancelled_(); SleepUnlessCancelled(kCommitRetryPause, is_cancelled_)) {
    absl::Status status;
    if (!client_) {
      auto client = connect_();
      status = client.status();
      if (client.ok()) client_ = *std::move(client);
    }
    if (status.ok()) status = attempt();
    if (!status.ok()) client_.reset();
    if (!absl::IsUnavailable(status) || std::chrono::steady_clock::now() > end) return status;
  }
  return absl::CancelledError("interrupted");
}

absl::StatusOr<std::string> CheckpointWriter::Watch() {
  const CommandWords commands[] = {
      {"SELECT", std::to_string(kStateDatabase)}, {"WATCH", key_}, {"GET", key_}, {"MULTI"}};
  const auto replies = AskAll(*client_, commands);
  if (!replies.ok()) return replies.status();
  for (const auto& reply : *replies) {
    if (absl::Status error = ErrorFrom(client_->name(), *reply); !error.ok()) return error;
  }
  std::string found(StringIn(*(*replies)[2]));
  if (stored_.empty() || found.starts_with(writer_)) return found;
  return absl::FailedPreconditionError(fmt::format(
      "another import has taken over, or the key {} was deleted from the target", key_));
}

std::string CheckpointWriter::Enclose(std::vector<CommandWords>* commands,
                                      const StreamPosition& position) {
  std::string checkpoint = fmt::format("{} {} {} {} {}", writer_, ++sequence_, position.id,
                                       position.offset, position.db);
  commands->insert(commands->begin(), CommandWords{"SET", key_, checkpoint});
  commands->push_back({"EXEC"});
  return checkpoint;
}

absl::Status CheckpointWriter::Execute(const std::vector<CommandWords>& transaction) {
  const auto replies = AskAll(*client_, transaction);
  if (!replies.ok()) return replies.status();
  for (size_t i = 0; i < transaction.size(); ++i) {
    absl::Status error = ErrorFrom(client_->name(), *(*replies)[i]);
    if (!error.ok())
      return absl::IsUnavailable(error) ? error : RejectedWrite(transaction[i], error);
  }
  const redisReply& results = *replies->back();
  if (results.elements + 1 != transaction.size())
    return absl::UnavailableError("the checkpoint has changed");
  for (size_t i = 0; i < results.elements; ++i) {
    absl::Status error = ErrorFrom(client_->name(), ElementAt(results, i));
    if (error.ok()) continue;
    // The first result is the checkpoint's. Once that is written, nothing can be retried.
    if (i == 0) return error;
    if (!on_rejected_ || !IsRejection(StringIn(ElementAt(results, i))) || ExceedsPageLimit(error))
      return RejectedWrite(transaction[i], error);
    on_rejected_(RejectionText(transaction[i], error));
  }
  return absl::OkStatus();
}

}  // namespace kindred
