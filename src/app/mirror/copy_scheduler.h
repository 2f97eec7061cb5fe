// Copies small keys at once, and hands large ones to two threads (mirror/large_key_queue.h).
// --rate limits the large keys and the passes over all keys together. The main thread.
#ifndef KINDRED_MIRROR_COPY_SCHEDULER_H_
#define KINDRED_MIRROR_COPY_SCHEDULER_H_

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "mirror/key_copier.h"
#include "mirror/large_key_queue.h"
#include "mirror/source_cluster.h"
#include "mirror/task_group.h"
#include "tools/rate_limiter.h"

namespace kindred {

enum class CopyCause : uint8_t {
  kChange,
  kComparison,  // a pass that writes only the keys that differ
};

class CopyScheduler {
 public:
  // The references outlive it. `source` is the main thread's client of `cluster`.
  CopyScheduler(SourceCluster& cluster, RetryingClient& source, RedisTarget& target,
                Omissions& omissions, TaskGroup& tasks, uint64_t bytes_per_s);

  // REQUIRES: the target is claimed
  void Start();

  // The keys may have changed since `since_ms`.
  absl::Status Copy(int64_t db, const std::vector<std::string>& names, uint64_t since_ms,
                    CopyCause cause);
  // False: a pass has to wait, for the rate or for the large keys.
  bool HasRoomForPass() const;
  // Of passes and large keys, so far.
  uint64_t bytes() const { return bytes_; }
  LargeKeyQueue& large_keys() { return large_; }

 private:
  absl::Status CopyToOneMaster(int64_t db, const std::vector<std::string>& names, uint64_t since_ms,
                               CopyCause cause);
  bool HasPlaceInTarget(int64_t db, const MeasuredKey& key);
  void AddLarge(int64_t db, const MeasuredKey& key, uint64_t since_ms, bool needs_copy);
  absl::Status RunLane(size_t lane);
  RateLimiter::Clock::time_point Reserve(uint64_t bytes);

  SourceCluster& cluster_;
  RedisTarget& target_;
  Omissions& omissions_;
  TaskGroup& tasks_;
  KeyCopier copier_;
  LargeKeyQueue large_;
  RateLimiter::Clock::time_point pass_due_;
  std::atomic<uint64_t> bytes_{0};
  Mutex mutex_;
  RateLimiter limiter_ GUARDED_BY(mutex_);
};

}  // namespace kindred

#endif  // KINDRED_MIRROR_COPY_SCHEDULER_H_
