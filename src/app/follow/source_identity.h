#ifndef KINDRED_FOLLOW_SOURCE_IDENTITY_H_
#define KINDRED_FOLLOW_SOURCE_IDENTITY_H_

// A full copy deletes the previous one, which may be all that is left of the data. So it is taken
// only from a server that shares a run id or a replication id with one that was followed before. An
// address proves nothing: it may lead to another server by now, or to one that has restarted empty.
// One thread for each `target`.

#include "absl/status/statusor.h"
#include "follow/shard.h"

namespace kindred {

// Forgets all other servers.
absl::Status RecordSource(RetryingClient& target, const SourceMasters& masters);

// With `is_resharded`, one known master is enough.
absl::StatusOr<bool> IsRecordedSource(RetryingClient& target, const SourceMasters& masters,
                                      bool is_resharded);

// Identifies the server behind a new connection to the shard's master, and records it. An unknown
// one is refused, unless it has restarted with its data, or the target has no keys to lose.
absl::StatusOr<SourceMaster> AdmitMaster(const Shard& shard, RedisClient& client,
                                         RetryingClient& target);

}  // namespace kindred

#endif  // KINDRED_FOLLOW_SOURCE_IDENTITY_H_
