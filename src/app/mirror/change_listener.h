// Learns which keys change in the source, from KINDRED FEED (node/feed_reading.h). Its cursor
// outlasts its connection, and is good at any node.
//
// It has a thread; one lock. Times are those of SteadyTimeMs.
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
  std::vector<DatabaseKey> keys;
  uint64_t until_ms = 0;           // with these, all keys from before this time have been taken
  std::optional<uint64_t> gap_ms;  // since then, changes may have been missed
  bool is_gap_open = false;        // and still are
};

class ChangeListener {
 public:
  ChangeListener(SourceCluster& source, TaskGroup& tasks);

  // Changes are heard from its return on.
  absl::Status Start();
  SourceChanges Take(size_t keys_max);
  // `until_ms` passes the present only after a final read, which also tells the writes that are
  // still on their way to the replicas.
  void RequestMarker();

 private:
  // True: there is more to be read at once.
  absl::StatusOr<bool> Poll();

  TaskGroup& tasks_;
  RetryingClient client_;  // These two belong to its thread, once that runs.
  std::string cursor_ = "0";
  Mutex mutex_;
  ChangeQueue queue_ GUARDED_BY(mutex_);
  uint64_t heard_until_ms_ GUARDED_BY(mutex_);
  bool is_gap_open_ GUARDED_BY(mutex_) = false;
  uint64_t markers_requested_ GUARDED_BY(mutex_) = 0;
  uint64_t markers_read_ GUARDED_BY(mutex_) = 0;
};

}  // namespace kindred

#endif  // KINDRED_MIRROR_CHANGE_LISTENER_H_
