#ifndef KINDRED_FOLLOW_RELEASE_H_
#define KINDRED_FOLLOW_RELEASE_H_

// The last step of a switch-over: one pass over the target, which gives its keys and hash fields
// their true expiry times (import/held_expiry.h). It can be run again. Unlike at the end of an AOF,
// clients may already write, so each change is conditional. The main thread.

#include "absl/status/status.h"
#include "follow/reporter.h"
#include "follow/shard.h"

namespace kindred {

// A database is left out only if it is empty in the target and in all `masters`. Without masters,
// none is.
absl::Status ReleaseExpiries(const SourceMasters& masters, const ShardSettings& settings,
                             Reporter& reporter);

}  // namespace kindred

#endif  // KINDRED_FOLLOW_RELEASE_H_
