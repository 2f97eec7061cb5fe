#ifndef KINDRED_PROCESS_INTERNAL_CLIENT_H_
#define KINDRED_PROCESS_INTERNAL_CLIENT_H_

// A connection from a background thread to the node in its own process, over a socket pair. It
// behaves like one to the standalone port, but users, renamed commands, limits on clients, CLIENT
// KILL, CLIENT PAUSE, min-replicas-to-write and -LOADING do not apply to it.
//
// It has no timeout. The node closes it when it shuts down, which ends any wait with an error.

#include "absl/status/statusor.h"
#include "network/loop.h"
#include "tools/redis_client.h"

namespace kindred {

// Any thread but a loop's.
absl::StatusOr<RedisClient> ConnectInternally(Loop& loop);

}  // namespace kindred

#endif  // KINDRED_PROCESS_INTERNAL_CLIENT_H_
