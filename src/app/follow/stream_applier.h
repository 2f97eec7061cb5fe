#ifndef KINDRED_FOLLOW_STREAM_APPLIER_H_
#define KINDRED_FOLLOW_STREAM_APPLIER_H_

// Applies the commands of a replication stream to the target, in batches. A transaction of the
// source stays in one batch, unless it is very large.
//
// Flushes, SWAPDB and changes of functions cannot be part of an atomic batch. Each runs alone
// between two checkpoints, in a form that may run twice. SWAPDB and the copy of a large value have
// no such form, so a failure during them costs a full copy. The shard's thread.

#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "follow/checkpoint.h"
#include "follow/command_names.h"
#include "follow/large_copies.h"
#include "follow/replication_link.h"
#include "follow/shard.h"

namespace kindred {

class StreamApplier {
 public:
  // The references outlive it. `position` is that of the checkpoint and of the link.
  StreamApplier(Shard& shard, ReplicationLink& link, SourceCommandNames& names,
                CheckpointWriter& writer, RetryingClient& target, StreamPosition position)
      : shard_(shard),
        link_(link),
        names_(names),
        writer_(writer),
        target_(target),
        position_(std::move(position)) {}

  // Ends only with an error.
  absl::Status Run();

 private:
  absl::Status Take(CommandWords command, int64_t bytes);
  absl::Status Select(const CommandWords& command);
  absl::Status AddToBatch(CommandWords command);
  absl::StatusOr<bool> IsSkipped(const std::string& name);
  absl::Status RunAlone(CommandWords command);
  absl::Status SwapDatabases(const CommandWords& command);
  // REQUIRES: the checkpoint asks for a full copy
  absl::Status RunOnce(const CommandWords& select, const CommandWords& command);
  // Applies the batch up to its last copy of a value, and leaves the rest in it.
  absl::Status RunCopiesAlone();
  absl::Status AskForFullCopy(std::string_view command);
  absl::Status Commit();

  Shard& shard_;
  ReplicationLink& link_;
  SourceCommandNames& names_;
  CheckpointWriter& writer_;
  RetryingClient& target_;
  StreamPosition position_;  // behind the batch
  bool in_transaction_ = false;
  int64_t written_offset_ = 0;              // see ShardStatus
  std::map<std::string, bool> is_skipped_;  // by command name

  std::vector<CommandWords> batch_;
  CopiedValues batch_copies_;
  int64_t batch_db_ = -1;    // that the batch has selected; -1: none
  int64_t batch_bytes_ = 0;  // of the stream
  uint64_t batch_writes_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_FOLLOW_STREAM_APPLIER_H_
