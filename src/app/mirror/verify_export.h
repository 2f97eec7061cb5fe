// Compares a Kindred with its copy in a Redis: the keys of each side, their types, values and
// expiry times, and the functions. It changes nothing. The main thread.
#ifndef KINDRED_MIRROR_VERIFY_EXPORT_H_
#define KINDRED_MIRROR_VERIFY_EXPORT_H_

#include <cstdint>

#include "mirror/omissions.h"
#include "mirror/redis_target.h"
#include "mirror/source_cluster.h"

namespace kindred {

// Prints the first differences, and fails if there are any. `omissions` do not count.
absl::Status VerifyExport(SourceCluster& cluster, RedisTarget& target, const Omissions& omissions,
                          uint64_t bytes_per_s, const IsCancelled& is_cancelled);

}  // namespace kindred

#endif  // KINDRED_MIRROR_VERIFY_EXPORT_H_
