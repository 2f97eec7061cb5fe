#include "import/retrying_client.h"

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/number.h"
#include "fmt/format.h"
#include "rdb/file_parser.h"
#include "resp/command_parser.h"
#include "resp/errors.h"
#include "topology/colocation.h"
#include "topology/slot.h"

namespace kindred {
namespace {

constexpr size_t kQueuedRequestsMax = 65536;
constexpr size_t kQueuedRequestBytesMax = size_t{8} << 20;
constexpr std::chrono::milliseconds kQueuedFor(100);
constexpr size_t kBatchRequestsMax = 256;
constexpr size_t kBatchesInFlightMax = 24;
constexpr uint32_t kDealtRoundsMax = 12;
constexpr size_t kJoinedRequestsMax = 128;
constexpr size_t kJoinedRequestBytesMax = 4096;
constexpr size_t kBytesInFlightMax = size_t{8} << 20;
constexpr std::chrono::seconds kRetryFor(60);
constexpr std::chrono::milliseconds kRetryPause(100);

// The first error in a reply, which may be that of a transaction. Empty: there is none.
std::string_view ErrorIn(const redisReply& reply, RetryingClient::Harmless harmless,
                         RetryingClient::RetryPolicy retry_policy) {
  for (size_t i = 0; i < reply.elements; ++i) {
    const std::string_view error = ErrorIn(*reply.element[i], harmless, retry_policy);
    if (!error.empty()) return error;
  }
  if (reply.type != REDIS_REPLY_ERROR) return {};
  const std::string_view error = StringIn(reply);
  const bool is_harmless = harmless.has_value() && error.starts_with(*harmless);
  return is_harmless && !IsTransientError(error, retry_policy) ? std::string_view() : error;
}

std::string AsTransaction(std::string_view commands) {
  std::string bytes;
  RedisClient::Format({"MULTI"}, &bytes);
  bytes += commands;
  RedisClient::Format({"EXEC"}, &bytes);
  return bytes;
}

// The name and the first argument, which is mostly the key.
std::string RequestName(std::string_view bytes) {
  CommandParser parser({});
  if (parser.Parse(bytes) != ParseStatus::kCommand) return "a command";
  const std::string name = absl::AsciiStrToUpper(std::string(parser.args()[0]));
  if (name == "MULTI") return RequestName(bytes.substr(parser.consumed()));
  return parser.args().size() > 1 ? name + " " + QuotedName(parser.args()[1]) : name;
}

bool HasLongerArgument(std::string_view commands, size_t bytes_max) {
  ParserLimits limits;
  limits.max_bulk_bytes = bytes_max;
  for (CommandParser parser(limits); commands.size() > bytes_max;
       commands.remove_prefix(parser.consumed())) {
    if (parser.Parse(commands) != ParseStatus::kCommand) return true;
  }
  return false;
}

}  // namespace

bool IsRejection(std::string_view error) {
  constexpr std::string_view kCodes[] = {"ERR ", "WRONGTYPE", "NOGROUP", "INVALIDOBJ"};
  constexpr std::string_view kOfServer[] = {"ERR max number of clients",
                                            "ERR unknown command",
                                            "ERR Protocol error",
                                            "ERR another node",
                                            "ERR this command needs a newer version",
                                            kCollectionDamaged};
  const auto begins = [error](std::string_view code) { return error.starts_with(code); };
  return std::ranges::any_of(kCodes, begins) && std::ranges::none_of(kOfServer, begins);
}

bool IsTransientError(std::string_view error, RetryingClient::RetryPolicy retry_policy) {
  constexpr std::string_view kCodes[] = {"NOQUORUM", "TRYAGAIN",   "LOADING",
                                         "BUSY ",    "NOREPLICAS", "CLUSTERDOWN"};
  constexpr std::string_view kLastingCodes[] = {"MASTERDOWN",
                                                "NOMASTERLINK",
                                                "MOVED ",
                                                "ASK ",
                                                "MISCONF",
                                                "OOM",
                                                "ERR max number of clients"};
  const auto begins = [error](std::string_view code) { return error.starts_with(code); };
  return std::ranges::any_of(kCodes, begins) ||
         (retry_policy == RetryingClient::RetryPolicy::kPatient &&
          std::ranges::any_of(kLastingCodes, begins));
}

void RetryingClient::Batch::Add(Request request, const Batch& from) {
  requests.emplace_back(request).begin = bytes.size();
  bytes.append(from.bytes, request.begin, request.size);
}

RetryingClient::RetryingClient(Connect connect, std::function<bool()> is_cancelled,
                               RetryPolicy retry_policy)
    : connect_(std::move(connect)),
      is_cancelled_(std::move(is_cancelled)),
      retry_policy_(retry_policy) {}

// A user without these permissions loads key by key.
absl::Status RetryingClient::LoadInBulk() {
  const auto replies = AskAll(
      {{"INFO", "kindred"}, {"CONFIG", "GET", "proto-max-bulk-len", "client-query-buffer-limit"}},
      "");
  if (!replies.ok()) return replies.status();
  nodes_ = NumberOf(StringIn(*(*replies)[0]), "nodes");
  const auto limit = [&](std::string_view name) {
    return ParseInt64(StringIn(FieldIn(*(*replies)[1], name)));
  };
  argument_bytes_max_ = limit("proto-max-bulk-len");
  command_bytes_max_ = static_cast<size_t>(limit("client-query-buffer-limit").value_or(INT64_MAX));
  return absl::OkStatus();
}

absl::Status RetryingClient::Select(uint64_t database) {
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

RetryingClient::Request RetryingClient::Format(Words words) {
  const size_t begin = queued_.bytes.size();
  RedisClient::Format(words, &queued_.bytes);
  const uint16_t slot = words.size() > 1 ? Colocation().SlotOf(words[1]) : 0;
  const size_t size = queued_.bytes.size() - begin;
  const bool is_whole_key = words[0] == "SET" || words[0] == "RESTORE";
  const bool is_dealt = is_whole_key && nodes_ > 1;
  const bool may_join = is_whole_key && !is_dealt && size <= kJoinedRequestBytesMax;
  return {begin, size, 1, {}, nullptr, slot, may_join, nullptr, is_dealt};
}

absl::Status RetryingClient::Send(Words words, Harmless harmless) {
  Request request = Format(words);
  request.harmless = harmless;
  return Queue(request);
}

absl::Status RetryingClient::SendOrSkip(Words words, const OnRejected& on_rejected) {
  Request request = Format(words);
  if (on_rejected) request.on_rejected = &on_rejected;
  return Queue(request);
}

absl::Status RetryingClient::Send(const Transaction& transaction, Harmless harmless) {
  const size_t begin = queued_.bytes.size();
  RedisClient::Format({"MULTI"}, &queued_.bytes);
  queued_.bytes += transaction.bytes;
  RedisClient::Format({"EXEC"}, &queued_.bytes);
  return Queue({begin, queued_.bytes.size() - begin, transaction.commands + 2, harmless});
}

absl::Status RetryingClient::Flush() {
  Dispatch(queued_);
  return Settle();
}

absl::StatusOr<RedisClient::Reply> RetryingClient::Ask(Words words) {
  auto replies = AskAll({std::vector<std::string_view>(words.begin(), words.end())});
  if (!replies.ok()) return replies.status();
  return std::move(replies->front());
}

absl::StatusOr<RedisClient::Reply> RetryingClient::Ask(int64_t db, const Command& command,
                                                       Harmless harmless) {
  auto replies = Run(db, {&command, 1}, harmless);
  if (!replies.ok()) return replies.status();
  return std::move(replies->front());
}

absl::StatusOr<RetryingClient::Replies> RetryingClient::Run(int64_t db,
                                                            std::span<const Command> commands,
                                                            Harmless harmless) {
  if (is_cancelled_ && is_cancelled_()) return absl::CancelledError("interrupted");
  if (absl::Status status = Select(static_cast<uint64_t>(db)); !status.ok()) return status;
  std::vector<std::vector<std::string_view>> words;
  words.reserve(commands.size());
  for (const Command& command : commands) words.emplace_back(command.begin(), command.end());
  return AskAll(words, harmless);
}

absl::StatusOr<RetryingClient::Replies> RetryingClient::AskAll(
    const std::vector<std::vector<std::string_view>>& commands, Harmless harmless) {
  if (absl::Status status = Flush(); !status.ok()) return status;
  queued_.is_ordered = true;
  Replies replies;
  replies.reserve(commands.size());
  for (const auto& words : commands) {
    const size_t begin = queued_.bytes.size();
    RedisClient::Format(words, &queued_.bytes);
    RedisClient::Reply& reply = replies.emplace_back(nullptr, &freeReplyObject);
    queued_.requests.push_back({begin, queued_.bytes.size() - begin, 1, harmless, &reply});
  }
  if (absl::Status status = Flush(); !status.ok()) return status;
  return replies;
}

absl::Status RetryingClient::SetRetries(bool retries) {
  absl::Status status = Flush();
  retries_ = retries;
  return status;
}

// The server would close the connection, with the other commands on it.
absl::Status RetryingClient::RejectOversized(const Request& request) {
  const std::string why = fmt::format(
      "{} has an argument of more than {} bytes (proto-max-bulk-len)",
      RequestName(std::string_view(queued_.bytes).substr(request.begin)), argument_bytes_max());
  queued_.bytes.resize(request.begin);
  if (absl::Status status = Flush(); !status.ok()) return status;
  if (request.on_rejected == nullptr) return absl::InvalidArgumentError(why);
  (*request.on_rejected)(why);
  return absl::OkStatus();
}

absl::Status RetryingClient::Queue(const Request& request) {
  if (request.size > argument_bytes_max_.value_or(SIZE_MAX) &&
      HasLongerArgument(std::string_view(queued_.bytes).substr(request.begin),
                        argument_bytes_max()))
    return RejectOversized(request);
  const Clock::time_point now = Clock::now();
  if (queued_.requests.empty()) queued_since_ = now;
  queued_.requests.push_back(request);
  if (queued_.requests.size() < (retries_ ? kQueuedRequestsMax : kBatchRequestsMax) &&
      queued_.bytes.size() < kQueuedRequestBytesMax && now < queued_since_ + kQueuedFor) {
    return absl::OkStatus();
  }
  Dispatch(queued_);
  const bool is_well = connections_[0].client.has_value() && failed_.requests.empty();
  return is_well ? absl::OkStatus() : Settle();
}

// Opens the connection, and selects the database. A broken one stays so until its batches have
// failed.
void RetryingClient::Prepare(size_t index) {
  if (std::ranges::count(in_flight_, index, &Batch::connection) > 0) return;
  Connection& connection = connections_[index];
  if (!connection.client.has_value()) {
    absl::StatusOr<RedisClient> client = connect_();
    if (!client.ok()) return Disconnect(connection, client.status());
    connection.client.emplace(*std::move(client));
    connection.database = 0;
    connection.has_slot_order = false;
  }
  // A bulk load needs no order between slots. It also works if the server refuses.
  if (nodes_ > 1 && !std::exchange(connection.has_slot_order, true)) {
    const auto reply = connection.client->Ask({"CLIENT", "PIPELINE-ORDER", "SLOT"});
    if (!reply.ok()) return Disconnect(connection, reply.status());
  }
  if (std::exchange(connection.database, database_) == database_) return;
  const auto reply = connection.client->Ask({"SELECT", std::to_string(database_)});
  if (!reply.ok()) return Disconnect(connection, reply.status());
  const std::string_view error = ErrorIn(**reply, {}, retry_policy_);
  if (error.empty()) return;
  const std::string why =
      fmt::format("{} answers SELECT with: {}", connection.client->name(), error);
  Disconnect(connection, IsTransientError(error, retry_policy_)
                             ? absl::UnavailableError(why)
                             : absl::FailedPreconditionError(why));
}

// A node that has never answered is more likely a wrong address than one that restarts.
void RetryingClient::Disconnect(Connection& connection, const absl::Status& why) {
  connection.client.reset();
  failure_ = std::string(why.message());
  const bool may_pass =
      retry_policy_ == RetryPolicy::kPatient ? absl::IsUnavailable(why) : has_answered_;
  if (!may_pass) refusal_.Update(why);
}

// After a failure, the rest waits for the retry.
void RetryingClient::Dispatch(Batch& batch) {
  std::vector<Request>& requests = batch.requests;
  if (!retries_ || batch.is_ordered || requests.size() <= kBatchRequestsMax)
    return Transmit(std::exchange(batch, {}));
  std::vector<uint32_t> rounds(kSlots);
  // The rest of a crowded slot stays together, and the server runs it in segments.
  for (Request& each : requests)
    each.round = each.is_dealt ? std::min(rounds[each.slot]++, kDealtRoundsMax) : 0;
  std::ranges::sort(requests, {}, [](const Request& each) {
    return std::tuple(each.may_join, each.round, each.slot);
  });
  for (auto rest = absl::MakeConstSpan(requests); !rest.empty();) {
    const auto next = rest.first(NextPartSize(rest));
    rest.remove_prefix(next.size());
    Batch part;
    part.connection = next_connection_++ % kConnections;
    part.is_transaction = nodes_ == 1 && next.front().may_join && next.size() > 1;
    for (const Request& request : next)
      (failed_.requests.empty() ? part : failed_).Add(request, batch);
    Transmit(std::move(part));
  }
  batch.bytes.clear();
  requests.clear();
}

size_t RetryingClient::NextPartSize(absl::Span<const Request> requests) const {
  const Request& first = requests.front();
  const bool joins = nodes_ == 1 && first.may_join;
  const auto is_other = [&](const Request& request) { return request.may_join != first.may_join; };
  requests = requests.subspan(0, joins ? kJoinedRequestsMax : kBatchRequestsMax);
  return static_cast<size_t>(std::ranges::find_if(requests, is_other) - requests.begin());
}

// Without a connection, the batch fails when it is received.
void RetryingClient::Transmit(Batch batch) {
  if (batch.requests.empty()) return;
  // Behind another transaction it would only wait, or join that one across vnodes.
  while (batch.is_transaction &&
         std::ranges::count(in_flight_, batch.connection, &Batch::connection) > 0)
    ReceiveBatch();
  Prepare(batch.connection);
  if (Connection& connection = connections_[batch.connection]; connection.client.has_value()) {
    const absl::Status sent = batch.is_transaction
                                  ? connection.client->Send(AsTransaction(batch.bytes))
                                  : connection.client->Send(batch.bytes);
    if (!sent.ok()) Disconnect(connection, sent);
  }
  bytes_in_flight_ += batch.bytes.size();
  in_flight_.push_back(std::move(batch));
  // The cause of an abort may have been that commands queued for too long in a busy cluster.
  const size_t batches_max = has_aborted_ && !retries_ ? 0 : kBatchesInFlightMax;
  while (in_flight_.size() > batches_max || bytes_in_flight_ > kBytesInFlightMax) ReceiveBatch();
}

void RetryingClient::ReceiveBatch() {
  const Batch& batch = in_flight_.front();
  const bool has_failed = batch.is_transaction && !ReceiveTransaction(batch);
  for (Request request : batch.requests) {
    if (batch.is_transaction ? !has_failed : Receive(request, batch)) continue;
    request.may_join = false;
    failed_.Add(request, batch);
  }
  if (batch.is_ordered && !failed_.requests.empty()) failed_ = batch;
  bytes_in_flight_ -= batch.bytes.size();
  in_flight_.pop_front();
}

// The commands tell by themselves what is wrong with them, when they are sent again.
bool RetryingClient::ReceiveTransaction(const Batch& batch) {
  Connection& connection = connections_[batch.connection];
  if (!connection.client.has_value()) return false;
  bool has_succeeded = true;
  for (size_t i = 0; i < batch.requests.size() + 2; ++i) {
    const absl::StatusOr<RedisClient::Reply> reply = connection.client->Receive();
    if (!reply.ok()) return Disconnect(connection, reply.status()), false;
    const std::string_view error = ErrorIn(**reply, {}, retry_policy_);
    if (error.empty()) continue;
    has_succeeded = false;
    failure_ = fmt::format("{} answers a transaction with: {}", connection.client->name(), error);
    const bool is_of_one_key = (*reply)->type == REDIS_REPLY_ARRAY && IsRejection(error);
    if (!IsTransientError(error, retry_policy_) && !is_of_one_key) nodes_ = 0;
  }
  return has_succeeded;
}

bool RetryingClient::Receive(const Request& request, const Batch& batch) {
  Connection& connection = connections_[batch.connection];
  if (!connection.client.has_value()) return false;
  std::string error;
  for (size_t i = 0; i < request.replies; ++i) {
    absl::StatusOr<RedisClient::Reply> reply = connection.client->Receive();
    if (!reply.ok()) return Disconnect(connection, reply.status()), false;
    has_answered_ = true;
    if (error.empty()) error = ErrorIn(**reply, request.harmless, retry_policy_);
    if (request.reply != nullptr) *request.reply = *std::move(reply);
  }
  if (error.empty()) return true;
  failure_ = fmt::format("{} answers {} with: {}", connection.client->name(),
                         RequestName(std::string_view(batch.bytes).substr(request.begin)), error);
  // Without retries, an error may be the consequence of an earlier, transient one.
  if (IsTransientError(error, retry_policy_) || !(retries_ || failed_.requests.empty()))
    return false;
  const bool is_rejected = request.reply == nullptr && IsRejection(error);
  if (is_rejected && request.on_rejected != nullptr) return (*request.on_rejected)(failure_), true;
  refusal_.Update(is_rejected ? absl::InvalidArgumentError(failure_)
                              : absl::FailedPreconditionError(failure_));
  return false;
}

absl::Status RetryingClient::Settle() {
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
    Dispatch(failed);
  }
}

}  // namespace kindred
