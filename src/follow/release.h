#ifndef KINDRED_FOLLOW_RELEASE_H_
#define KINDRED_FOLLOW_RELEASE_H_

// The last step of a switch-over: one pass over the target, which gives its keys and hash fields
// their true expiry times (import/held_expiry.h). It can be run again. The main thread.

#include "absl/status/status.h"
#include "follow/reporter.h"
#include "follow/shard.h"

namespace kindred {

absl::Status ReleaseExpiries(const ShardSettings& settings, Reporter& reporter);

}  // namespace kindred

#endif  // KINDRED_FOLLOW_RELEASE_H_
