#ifndef KINDRED_FOLLOW_REPLICATION_LINK_H_
#define KINDRED_FOLLOW_REPLICATION_LINK_H_

// A replica's side of Redis's replication protocol. After PSYNC the master sends:
//
//   stream   = "+CONTINUE" [" " id] CRLF {command}
//            | "+FULLRESYNC " id " " offset CRLF snapshot {command}
//   snapshot = "$" length CRLF rdb | "$EOF:" mark CRLF rdb mark
//
// Line feeds before these lines keep the link alive.
//
// A master drops a replica that is silent or reads slowly. So a thread of the link takes all input
// into a spool at once, and sends the acknowledgements. The methods belong to one other thread.

#include <atomic>
#include <string>
#include <thread>

#include "absl/status/statusor.h"
#include "follow/pipeline.h"
#include "follow/spool.h"
#include "rdb/byte_source.h"

namespace kindred {

struct StreamPosition {
  std::string id = {};  // the replication id; empty: a full copy is needed
  int64_t offset = 0;   // of the last byte that was applied
  int64_t db = 0;       // that the stream has selected there
};

class ReplicationLink final : public ByteSource {
 public:
  ReplicationLink(RedisClient client, IsCancelled is_cancelled);
  ~ReplicationLink() override;

  // In a Valkey cluster, CLUSTER SETSLOT fails unless each replica of version 8 or later confirms
  // it in time. This makes the link withdraw its version once the snapshot's format is chosen.
  // False: the master denies the command that this needs. Before Sync.
  absl::StatusOr<bool> ExemptFromSlotChanges();

  // Asks for what follows `position`, and sets that to where the commands begin. True: a snapshot
  // comes first. PermissionDenied: the master refuses PSYNC. Once.
  absl::StatusOr<bool> Sync(StreamPosition* position);

  // Between these two, the RDB is to be consumed. Returns its size, or 0 if that is not known.
  absl::StatusOr<uint64_t> BeginSnapshot();
  absl::Status EndSnapshot(uint64_t consumed_bytes);

  // The input never ends but with an error.
  absl::StatusOr<std::string_view> Peek() override;
  void Consume(size_t bytes) override { consumed_ += bytes; }
  bool HasInput() const { return consumed_ < chunk_.size() || spool_.unread_bytes() > 0; }

  // The master's WAIT counts this replica up to `offset`.
  void Acknowledge(int64_t offset) { applied_ = offset; }

 private:
  absl::Status Receive();
  absl::StatusOr<char> ReadByte();
  absl::StatusOr<std::string> ReadLine();
  absl::Status Unexpected(std::string_view what) const;

  const std::string name_;
  const IsCancelled is_cancelled_;
  RedisClient client_;      // the receiver's, once that runs
  std::string after_sync_;  // commands to send once PSYNC is accepted; also the receiver's
  Spool spool_;
  std::string chunk_;
  size_t consumed_ = 0;  // of chunk_
  uint64_t snapshot_bytes_ = 0;
  std::string end_mark_;
  std::atomic<int64_t> applied_{-1};  // negative until the master has accepted PSYNC
  std::atomic<bool> is_closing_{false};
  std::thread receiver_;
};

}  // namespace kindred

#endif  // KINDRED_FOLLOW_REPLICATION_LINK_H_
