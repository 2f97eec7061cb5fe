#include "import/target.h"

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>

#include "absl/strings/ascii.h"
#include "fmt/format.h"
#include "rdb/file_parser.h"
#include "resp/command_parser.h"
#include "topology/colocation.h"

namespace kindred {
namespace {

constexpr size_t kQueuedRequestsMax = 32768;
constexpr size_t kQueuedRequestBytesMax = size_t{4} << 20;
constexpr std::chrono::milliseconds kQueuedFor(100);
constexpr size_t kBatchRequestsMax = 256;
constexpr size_t kBatchesInFlightMax = 24;
constexpr size_t kMergedSetsMax = 32;
constexpr size_t kMergedSetBytesMax = 1024;
constexpr std::string_view kPlainSet = "*3\r\n$3\r\nSET\r\n";
constexpr size_t kBytesInFlightMax = size_t{8} << 20;
constexpr std::chrono::seconds kRetryFor(60);
constexpr std::chrono::milliseconds kRetryPause(100);

bool IsTransientReply(std::string_view error) {
  constexpr std::string_view kCodes[] = {"NOQUORUM ", "TRYAGAIN ",   "LOADING ",
                                         "BUSY ",     "NOREPLICAS ", "CLUSTERDOWN "};
  return std::ranges::any_of(kCodes, [&](auto code) { return error.starts_with(code); });
}

// The first error in a reply, which may be that of a transaction. Empty: there is none.
std::string_view ErrorIn(const redisReply& reply, std::string_view harmless) {
  for (size_t i = 0; i < reply.elements; ++i) {
    const std::string_view error = ErrorIn(*reply.element[i], harmless);
    if (!error.empty()) return error;
  }
  if (reply.type != REDIS_REPLY_ERROR) return {};
  const std::string_view error(reply.str, reply.len);
  return !harmless.empty() && error.starts_with(harmless) ? std::string_view() : error;
}

// The name and the first argument, which is mostly the key.
std::string RequestName(std::string_view bytes) {
  CommandParser parser({});
  if (parser.Parse(bytes) != ParseStatus::kCommand) return "a command";
  const std::string name = absl::AsciiStrToUpper(std::string(parser.args()[0]));
  if (name == "MULTI") return RequestName(bytes.substr(parser.consumed()));
  return parser.args().size() > 1 ? name + " " + QuotedName(parser.args()[1]) : name;
}

}  // namespace

void ImportTarget::Batch::Add(Request request, const Batch& from) {
  requests.emplace_back(request).begin = bytes.size();
  bytes.append(from.bytes, request.begin, request.size);
}

void ImportTarget::Batch::AddMerged(absl::Span<const Request> more, const Batch& from) {
  const auto is_small_set = [&](const Request& request) {
    return request.reply == nullptr && request.size <= kMergedSetBytesMax &&
           from.bytes.compare(request.begin, kPlainSet.size(), kPlainSet) == 0;
  };
  while (!more.empty()) {
    const auto next = more.subspan(0, kMergedSetsMax);
    const size_t count = std::find_if_not(next.begin(), next.end(), is_small_set) - next.begin();
    if (count == 0) {
      Add(more.front(), from);
    } else {
      const size_t begin = bytes.size();
      bytes += fmt::format("*{}\r\n$4\r\nMSET\r\n", 1 + 2 * count);
      for (const Request& set : next.first(count))
        bytes.append(from.bytes, set.begin + kPlainSet.size(), set.size - kPlainSet.size());
      requests.push_back({begin, bytes.size() - begin, 1, {}});
    }
    more.remove_prefix(std::max<size_t>(count, 1));
  }
}

ImportTarget::ImportTarget(Connect connect, std::function<bool()> is_cancelled)
    : connect_(std::move(connect)), is_cancelled_(std::move(is_cancelled)) {}

absl::Status ImportTarget::Select(uint64_t database) {
  if (database == database_) return absl::OkStatus();
  // What follows a refused SELECT would go to the wrong database, and so would a retry.
  const bool may_pipeline =
      !retries_ && connections_[0].client.has_value() && database <= greatest_database_;
  const std::string number = std::to_string(database);
  absl::Status status = may_pipeline ? Send({"SELECT", number}) : Ask({"SELECT", number}).status();
  if (!status.ok()) return status;
  database_ = connections_[0].database = database;
  greatest_database_ = std::max(greatest_database_, database);
  return status;
}

absl::Status ImportTarget::Send(Words words, std::string_view harmless) {
  const size_t begin = queued_.bytes.size();
  RedisClient::Format(words, &queued_.bytes);
  const uint16_t slot = words.size() > 1 ? Colocation().SlotOf(words[1]) : 0;
  return Queue({begin, queued_.bytes.size() - begin, 1, harmless, nullptr, slot});
}

absl::Status ImportTarget::Send(const Transaction& transaction, std::string_view harmless) {
  const size_t begin = queued_.bytes.size();
  RedisClient::Format({"MULTI"}, &queued_.bytes);
  queued_.bytes += transaction.bytes;
  RedisClient::Format({"EXEC"}, &queued_.bytes);
  return Queue({begin, queued_.bytes.size() - begin, transaction.commands + 2, harmless});
}

absl::Status ImportTarget::Flush() {
  Dispatch(std::exchange(queued_, {}));
  return Settle();
}

absl::StatusOr<RedisClient::Reply> ImportTarget::Ask(Words words) {
  auto replies = AskAll({std::vector<std::string_view>(words.begin(), words.end())});
  if (!replies.ok()) return replies.status();
  return std::move(replies->front());
}

absl::StatusOr<std::vector<RedisClient::Reply>> ImportTarget::AskAll(
    const std::vector<std::vector<std::string_view>>& commands) {
  if (absl::Status status = Flush(); !status.ok()) return status;
  std::vector<RedisClient::Reply> replies;
  replies.reserve(commands.size());
  for (const auto& words : commands) {
    const size_t begin = queued_.bytes.size();
    RedisClient::Format(words, &queued_.bytes);
    RedisClient::Reply& reply = replies.emplace_back(nullptr, &freeReplyObject);
    queued_.requests.push_back({begin, queued_.bytes.size() - begin, 1, {}, &reply});
  }
  if (absl::Status status = Flush(); !status.ok()) return status;
  return replies;
}

absl::Status ImportTarget::SetRetries(bool retries) {
  absl::Status status = Flush();
  retries_ = retries;
  return status;
}

absl::Status ImportTarget::Queue(const Request& request) {
  const Clock::time_point now = Clock::now();
  if (queued_.requests.empty()) queued_since_ = now;
  queued_.requests.push_back(request);
  if (queued_.requests.size() < (retries_ ? kQueuedRequestsMax : kBatchRequestsMax) &&
      queued_.bytes.size() < kQueuedRequestBytesMax && now < queued_since_ + kQueuedFor) {
    return absl::OkStatus();
  }
  Dispatch(std::exchange(queued_, {}));
  const bool is_well = connections_[0].client.has_value() && failed_.requests.empty();
  return is_well ? absl::OkStatus() : Settle();
}

// Opens the connection, and selects the database. A broken one stays so until its batches have
// failed.
void ImportTarget::Prepare(size_t index) {
  if (std::ranges::count(in_flight_, index, &Batch::connection) > 0) return;
  Connection& connection = connections_[index];
  if (!connection.client.has_value()) {
    absl::StatusOr<RedisClient> client = connect_();
    if (!client.ok()) return Disconnect(connection, client.status());
    connection.client.emplace(*std::move(client));
    connection.database = 0;
  }
  if (std::exchange(connection.database, database_) == database_) return;
  const auto reply = connection.client->AskText({"SELECT", std::to_string(database_)});
  if (!reply.ok()) Disconnect(connection, reply.status());
}

// A node that has never answered is more likely a wrong address than one that restarts.
void ImportTarget::Disconnect(Connection& connection, const absl::Status& why) {
  connection.client.reset();
  failure_ = std::string(why.message());
  if (!has_answered_) refusal_.Update(why);
}

// Each connection gets a range of slots, a batch at a time. After a failure, the rest waits for the
// retry.
void ImportTarget::Dispatch(Batch batch) {
  std::vector<Request>& requests = batch.requests;
  if (!retries_ || requests.size() <= kBatchRequestsMax) return Transmit(std::move(batch));
  std::ranges::sort(requests, {}, &Request::slot);
  const size_t share = (requests.size() + kConnections - 1) / kConnections;
  for (size_t sent = 0; sent < share; sent += kBatchRequestsMax) {
    for (size_t index = 0; index < kConnections; ++index) {
      const auto next = absl::MakeConstSpan(requests).subspan(index * share, share);
      if (sent >= next.size()) continue;
      Batch part;
      part.connection = index;
      if (merges_sets_ && failed_.requests.empty()) {
        part.AddMerged(next.subspan(sent, kBatchRequestsMax), batch);
      } else {
        for (const Request& request : next.subspan(sent, kBatchRequestsMax))
          (failed_.requests.empty() ? part : failed_).Add(request, batch);
      }
      Transmit(std::move(part));
    }
  }
}

// Without a connection, the batch fails when it is received.
void ImportTarget::Transmit(Batch batch) {
  if (batch.requests.empty()) return;
  Prepare(batch.connection);
  if (Connection& connection = connections_[batch.connection]; connection.client.has_value()) {
    const absl::Status sent = connection.client->Send(batch.bytes);
    if (!sent.ok()) Disconnect(connection, sent);
  }
  bytes_in_flight_ += batch.bytes.size();
  in_flight_.push_back(std::move(batch));
  // The cause of an abort may have been that commands queued for too long in a busy cluster.
  const size_t batches_max = has_aborted_ && !retries_ ? 0 : kBatchesInFlightMax;
  while (in_flight_.size() > batches_max || bytes_in_flight_ > kBytesInFlightMax) ReceiveBatch();
}

void ImportTarget::ReceiveBatch() {
  const Batch& batch = in_flight_.front();
  for (const Request& request : batch.requests) {
    if (!Receive(request, batch)) failed_.Add(request, batch);
  }
  bytes_in_flight_ -= batch.bytes.size();
  in_flight_.pop_front();
}

bool ImportTarget::Receive(const Request& request, const Batch& batch) {
  Connection& connection = connections_[batch.connection];
  if (!connection.client.has_value()) return false;
  std::string error;
  for (size_t i = 0; i < request.replies; ++i) {
    absl::StatusOr<RedisClient::Reply> reply = connection.client->Receive();
    if (!reply.ok()) return Disconnect(connection, reply.status()), false;
    has_answered_ = true;
    if (error.empty()) error = ErrorIn(**reply, request.harmless);
    if (request.reply != nullptr) *request.reply = *std::move(reply);
  }
  if (error.empty()) return true;
  failure_ = fmt::format("{} answers {} with: {}", connection.client->name(),
                         RequestName(std::string_view(batch.bytes).substr(request.begin)), error);
  // Without retries, an error may be the consequence of an earlier, transient one.
  if (!IsTransientReply(error) && (retries_ || failed_.requests.empty()))
    refusal_.Update(absl::FailedPreconditionError(failure_));
  return false;
}

absl::Status ImportTarget::Settle() {
  size_t failed_before = SIZE_MAX;
  for (Clock::time_point deadline;;) {
    while (!in_flight_.empty()) ReceiveBatch();
    Batch failed = std::exchange(failed_, {});
    if (failed.requests.empty()) return absl::OkStatus();
    if (!retries_) connections_[0].client.reset();  // A SELECT may be among the failed.
    if (!refusal_.ok()) return std::exchange(refusal_, absl::OkStatus());
    has_aborted_ = has_aborted_ || !retries_;
    if (!retries_) return absl::AbortedError(failure_);
    if (failed.requests.size() < failed_before) deadline = Clock::now() + kRetryFor;
    if (Clock::now() > deadline) return absl::UnavailableError(failure_);
    if (is_cancelled_ && is_cancelled_()) return absl::CancelledError("interrupted");
    failed_before = failed.requests.size();
    std::this_thread::sleep_for(kRetryPause);
    Dispatch(std::move(failed));
  }
}

}  // namespace kindred
