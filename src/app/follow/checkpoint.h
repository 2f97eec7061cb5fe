#ifndef KINDRED_FOLLOW_CHECKPOINT_H_
#define KINDRED_FOLLOW_CHECKPOINT_H_

// Applies a master's writes to the target exactly once. Each batch is one transaction that also
// sets the master's checkpoint key:
//
//   checkpoint = writer " " sequence " " replication-id " " offset " " database
//
// The transaction watches that key. After an unknown outcome, the key tells whether the batch was
// applied, and of two attempts only one can commit. A new writer first puts in its own random name,
// which fences off the earlier ones. One thread.

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "follow/pipeline.h"
#include "follow/replication_link.h"

namespace kindred {

class CheckpointWriter {
 public:
  // With `on_rejected`, a write that the target rejects when it runs is no error.
  CheckpointWriter(Connector connect, std::string key, IsCancelled is_cancelled,
                   RetryingClient::OnRejected on_rejected = nullptr);

  // Takes the checkpoint over, and returns it. It comes first, and after each error.
  absl::StatusOr<StreamPosition> Claim();

  // `commands` begin with a SELECT. If the target rejects one, the error names it and the
  // checkpoint asks for a full copy. It is Unavailable if the write is only too large.
  absl::Status Commit(std::vector<CommandWords> commands, const StreamPosition& position);

  // The checkpoint asks for a full copy.
  absl::Status Invalidate() { return Commit({}, {}); }

 private:
  // Repeats `attempt` on a new connection while it is Unavailable, for up to a minute.
  absl::Status Retry(const std::function<absl::Status()>& attempt);
  // Reads the checkpoint, and opens a transaction that depends on it.
  absl::StatusOr<std::string> Watch();
  // Adds a new checkpoint and EXEC to `commands`, and returns that checkpoint.
  std::string Enclose(std::vector<CommandWords>* commands, const StreamPosition& position);
  absl::Status Execute(const std::vector<CommandWords>& transaction);

  const Connector connect_;
  const std::string key_;
  const IsCancelled is_cancelled_;
  const RetryingClient::OnRejected on_rejected_;
  const std::string writer_;
  std::optional<RedisClient> client_;
  uint64_t sequence_ = 0;
  std::string stored_;  // the checkpoint as last committed; empty before the first claim
};

}  // namespace kindred

#endif  // KINDRED_FOLLOW_CHECKPOINT_H_
