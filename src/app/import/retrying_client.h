// A client of an import's target or source. Commands are pipelined, with a bounded number of them
// in flight. A command that fails with a transient error such as NOQUORUM, or whose connection
// breaks, is sent again for up to a minute.
//
// A long run of commands is sorted by slot, and spread over several connections. A bulk load sends
// its SETs and RESTOREs to a single node as transactions, and one by one if that fails. For a
// cluster they are dealt out so that neighbours have different slots: then they travel in frames,
// and are logged only once.
//
// An error may be that of an earlier command, which it names. Nothing is in flight after an error,
// and the client can be used again. One thread.
#ifndef KINDRED_IMPORT_RETRYING_CLIENT_H_
#define KINDRED_IMPORT_RETRYING_CLIENT_H_

#include <array>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "tools/redis_client.h"

namespace kindred {

class RetryingClient {
 public:
  using Connect = std::function<absl::StatusOr<RedisClient>()>;
  using Words = absl::Span<const std::string_view>;
  using Command = std::vector<std::string>;
  using Replies = std::vector<RedisClient::Reply>;
  // Errors that begin with it count as success, unless they are transient. It is a constant.
  using Harmless = std::optional<std::string_view>;

  // Gets a sentence about a command that was rejected (IsRejection).
  using OnRejected = std::function<void(std::string_view)>;

  // A patient client also waits for a server that has not answered yet, is out of memory or
  // cannot save.
  enum class RetryPolicy : uint8_t { kUsual, kPatient };

  struct Transaction {
    size_t commands = 0;
    std::string bytes;

    void Add(Words words) {
      RedisClient::Format(words, &bytes);
      ++commands;
    }
  };

  // It connects on first use. `is_cancelled` ends the retries with a Cancelled error.
  explicit RetryingClient(Connect connect, std::function<bool()> is_cancelled = nullptr,
                          RetryPolicy retry_policy = RetryPolicy::kUsual);

  // The database of the following commands; 0 at first.
  absl::Status Select(uint64_t database);
  // Queues a command that may be run twice, and in any order with the others since Flush().
  absl::Status Send(Words words, Harmless harmless = {});
  // A rejection of such a command is an InvalidArgument. This one goes on instead, unless
  // `on_rejected` is empty. That lives until the next Flush().
  absl::Status SendOrSkip(Words words, const OnRejected& on_rejected);
  absl::Status Send(const Transaction& transaction, Harmless harmless = {});
  // Waits until all commands have succeeded.
  absl::Status Flush();
  // Flushes, and runs a command that may be run twice. An error reply is a FailedPrecondition.
  absl::StatusOr<RedisClient::Reply> Ask(Words words);
  // The same for several, in their order. If one fails, all are repeated.
  absl::StatusOr<Replies> AskAll(const std::vector<std::vector<std::string_view>>& commands,
                                 Harmless harmless = {});
  // These two select the database first, and fail at once if the client is cancelled.
  absl::StatusOr<RedisClient::Reply> Ask(int64_t db, const Command& command,
                                         Harmless harmless = {});
  absl::StatusOr<Replies> Run(int64_t db, std::span<const Command> commands,
                              Harmless harmless = {});

  // Flushes. Without retries, commands run in order and at most once, and a transient error is
  // Aborted; later commands may have run by then.
  absl::Status SetRetries(bool retries);
  // Asks a Kindred server how it keeps its keys. From then on SET and RESTORE are sent in bulk.
  absl::Status LoadInBulk();
  const Connect& connect() const { return connect_; }
  // Of one argument.
  size_t argument_bytes_max() const { return argument_bytes_max_.value_or(size_t{8} << 20); }
  size_t command_bytes_max() const { return command_bytes_max_; }

 private:
  using Clock = std::chrono::steady_clock;
  static constexpr size_t kConnections = 16;

  // A command or a transaction, in the bytes of its batch.
  struct Request {
    size_t begin = 0;
    size_t size = 0;
    size_t replies = 1;
    Harmless harmless;
    RedisClient::Reply* reply = nullptr;  // where to keep it
    uint16_t slot = 0;
    bool may_join = false;  // a transaction
    const OnRejected* on_rejected = nullptr;
    bool is_dealt = false;
    uint32_t round = 0;  // if so: how many of its batch are before it on its slot
  };
  struct Connection {
    std::optional<RedisClient> client;
    bool has_slot_order = false;
    uint64_t database = 0;
  };
  struct Batch {
    std::string bytes;
    std::vector<Request> requests;
    size_t connection = 0;
    bool is_ordered = false;  // it is sent, and repeated, as a whole
    bool is_transaction = false;

    void Add(Request request, const Batch& from);
  };

  Request Format(Words words);
  absl::Status Queue(const Request& request);
  absl::Status RejectOversized(const Request& request);
  void Prepare(size_t index);
  void Disconnect(Connection& connection, const absl::Status& why);
  // Leaves it empty. A large one keeps its memory, as another one is likely to follow.
  void Dispatch(Batch& batch);
  size_t NextPartSize(absl::Span<const Request> requests) const;
  void Transmit(Batch batch);
  void ReceiveBatch();
  // False: it has failed.
  bool ReceiveTransaction(const Batch& batch);
  bool Receive(const Request& request, const Batch& batch);
  // Receives all replies, and repeats what has failed.
  absl::Status Settle();

  Connect connect_;
  std::function<bool()> is_cancelled_;
  const RetryPolicy retry_policy_;
  std::array<Connection, kConnections> connections_;
  bool has_answered_ = false;
  bool has_aborted_ = false;
  int64_t nodes_ = 0;  // of a bulk load; 0: it is none
  size_t command_bytes_max_ = SIZE_MAX;
  std::optional<size_t> argument_bytes_max_;  // if the server has told it
  size_t next_connection_ = 0;
  bool retries_ = true;
  uint64_t database_ = 0;
  uint64_t greatest_database_ = 0;  // that is known to exist
  Batch queued_;
  Clock::time_point queued_since_;
  std::deque<Batch> in_flight_;
  size_t bytes_in_flight_ = 0;
  Batch failed_;
  std::string failure_;   // why the last of them has failed
  absl::Status refusal_;  // the first error that is not transient
};

// Whether an error reply of Redis or Kindred may pass.
bool IsTransientError(std::string_view error, RetryingClient::RetryPolicy retry_policy);
// Whether it is about the command's own key or value, and not about the server or the user.
bool IsRejection(std::string_view error);

}  // namespace kindred

#endif  // KINDRED_IMPORT_RETRYING_CLIENT_H_
