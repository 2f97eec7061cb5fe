// Learns what changes in the source, as a client with CLIENT TRACKING in broadcast mode. An
// invalidation names no database, so the listener also polls which databases have keys.
//
// It has a thread for each of the two; one lock. Times are those of SteadyTimeMs.
#ifndef KINDRED_MIRROR_CHANGE_LISTENER_H_
#define KINDRED_MIRROR_CHANGE_LISTENER_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "mirror/change_queue.h"
#include "mirror/source_cluster.h"
#include "mirror/task_group.h"

namespace kindred {

struct SourceChanges {
  std::vector<std::string> names;
  uint64_t until_ms = 0;           // with these, all names from before this time have been taken
  std::optional<uint64_t> gap_ms;  // since then, changes may have been missed
  DatabaseSet databases;           // that have had keys
};

class ChangeListener {
 public:
  ChangeListener(SourceCluster& source, TaskGroup& tasks);

  // Changes are heard from its return on. A broken connection then fails the task group.
  absl::Status Start();
  SourceChanges Take(size_t names_max);

 private:
  absl::Status Listen(RedisClient& subscriber);
  absl::Status PollDatabases();

  SourceCluster& source_;
  TaskGroup& tasks_;
  RetryingClient poller_;
  Mutex mutex_;
  ChangeQueue queue_ GUARDED_BY(mutex_);
  uint64_t heard_until_ms_ GUARDED_BY(mutex_);
  DatabaseSet databases_ GUARDED_BY(mutex_);  // The polling thread may read it without the lock.
};

}  // namespace kindred

#endif  // KINDRED_MIRROR_CHANGE_LISTENER_H_
