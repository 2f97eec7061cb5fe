#ifndef KINDRED_FOLLOW_VERIFY_H_
#define KINDRED_FOLLOW_VERIFY_H_

// Compares a Redis with a Kindred: the keys of each side, their types, values and expiry times, and
// the functions. It changes nothing. The main thread.

#include "absl/status/status.h"
#include "follow/shard.h"
#include "follow/source.h"
#include "tools/reporter.h"

namespace kindred {

// Prints the first differences. It is an error if there are any.
absl::Status VerifyImport(const RedisSource& source, const SourceMasters& masters,
                          const ShardSettings& settings, Reporter& reporter);

}  // namespace kindred

#endif  // KINDRED_FOLLOW_VERIFY_H_
