// The cluster that an import writes to, through the standalone port of one node. Commands are
// pipelined, with a bounded number of them in flight. A command that fails with a transient error
// such as NOQUORUM, or whose connection breaks, is sent again for up to a minute.
//
// A node runs a connection on one thread, with at most 1024 commands in flight. So a long run of
// commands is spread over several connections, and sorted by slot, which saves the nodes CPU time.
//
// An error may be that of an earlier command, which it names. Nothing is in flight after an error,
// and the target can be used again. One thread.
#ifndef KINDRED_IMPORT_TARGET_H_
#define KINDRED_IMPORT_TARGET_H_

#include <array>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "tools/redis_client.h"

namespace kindred {

class ImportTarget {
 public:
  using Connect = std::function<absl::StatusOr<RedisClient>()>;
  using Words = absl::Span<const std::string_view>;

  struct Transaction {
    size_t commands = 0;
    std::string bytes;

    void Add(Words words) {
      RedisClient::Format(words, &bytes);
      ++commands;
    }
  };

  // It connects on first use. `is_cancelled` ends the retries with a Cancelled error.
  explicit ImportTarget(Connect connect, std::function<bool()> is_cancelled = nullptr);

  // The database of the following commands; 0 at first.
  absl::Status Select(uint64_t database);
  // Queues a command that may be run twice, and in any order with the others since Flush().
  // Errors that begin with `harmless`, which is a constant, count as success.
  absl::Status Send(Words words, std::string_view harmless = {});
  absl::Status Send(const Transaction& transaction, std::string_view harmless = {});
  // Waits until all commands have succeeded.
  absl::Status Flush();
  // Flushes, and runs a command that may be run twice. An error reply is a FailedPrecondition.
  absl::StatusOr<RedisClient::Reply> Ask(Words words);
  absl::StatusOr<std::vector<RedisClient::Reply>> AskAll(
      const std::vector<std::vector<std::string_view>>& commands);

  // Flushes. Without retries, commands run in order and at most once, and a transient error is
  // Aborted; later commands may have run by then.
  absl::Status SetRetries(bool retries);
  // Sends small strings by MSET. That saves a single node CPU time, but costs a cluster more.
  void MergeSets() { merges_sets_ = true; }

 private:
  using Clock = std::chrono::steady_clock;
  static constexpr size_t kConnections = 4;

  // A command or a transaction, in the bytes of its batch.
  struct Request {
    size_t begin = 0;
    size_t size = 0;
    size_t replies = 1;
    std::string_view harmless;
    RedisClient::Reply* reply = nullptr;  // where to keep it
    uint16_t slot = 0;
  };
  struct Connection {
    std::optional<RedisClient> client;
    uint64_t database = 0;
  };
  struct Batch {
    std::string bytes;
    std::vector<Request> requests;
    size_t connection = 0;

    void Add(Request request, const Batch& from);
    // Runs of plain SETs become MSETs.
    void AddMerged(absl::Span<const Request> more, const Batch& from);
  };

  absl::Status Queue(const Request& request);
  void Prepare(size_t index);
  void Disconnect(Connection& connection, const absl::Status& why);
  void Dispatch(Batch batch);
  void Transmit(Batch batch);
  void ReceiveBatch();
  // False: it has failed.
  bool Receive(const Request& request, const Batch& batch);
  // Receives all replies, and repeats what has failed.
  absl::Status Settle();

  Connect connect_;
  std::function<bool()> is_cancelled_;
  std::array<Connection, kConnections> connections_;
  bool has_answered_ = false;
  bool has_aborted_ = false;
  bool merges_sets_ = false;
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

}  // namespace kindred

#endif  // KINDRED_IMPORT_TARGET_H_
