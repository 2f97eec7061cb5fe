#ifndef KINDRED_FOLLOW_SUPERVISOR_H_
#define KINDRED_FOLLOW_SUPERVISOR_H_

// Runs one thread for each master of the source, and watches them and the source: it shows progress
// and lag, passes failovers on, and notices a resharding. The threads end with it.
//
// Each wait also ends with a shard's error, with Aborted after a resharding, and with Cancelled
// when `is_interrupted` says so. The main thread.

#include <atomic>
#include <deque>
#include <memory>
#include <thread>
#include <vector>

#include "absl/status/status.h"
#include "follow/shard.h"
#include "follow/source.h"
#include "tools/reporter.h"

namespace kindred {

class Supervisor {
 public:
  // `settings` are those of all shards together. The references outlive it.
  Supervisor(RedisSource& source, SourceMasters masters, const ShardSettings& settings,
             Reporter& reporter);
  ~Supervisor();

  absl::Status WaitUntilEnded(const IsCancelled& is_interrupted);
  absl::Status WaitUntilCopied(const IsCancelled& is_interrupted);
  // Until all that the source has now is applied. With `needs_quiet` it is Cancelled if clients
  // still write to the source. So it is if the source is a replica that may lack writes of its
  // master.
  absl::Status WaitUntilCaughtUp(bool needs_quiet, const IsCancelled& is_interrupted);
  // How long that would take now, if nobody wrote.
  uint64_t CatchUpMs() const;

 private:
  struct Sample {
    uint64_t time_ms = 0;
    int64_t offset = 0;  // of the master then
  };
  struct Worker {
    std::unique_ptr<Shard> shard;
    std::thread thread;
    ShardStatus status;            // as of the last look
    std::deque<Sample> unapplied;  // oldest first
  };

  absl::Status WaitUntil(const std::function<bool()>& is_done, const IsCancelled& is_interrupted);
  absl::Status WaitForReplica(size_t index, const IsCancelled& is_interrupted);
  absl::Status Survey();
  absl::StatusOr<std::vector<int64_t>> CurrentOffsets();
  absl::Status Look();
  bool AnyIs(ShardStatus::Phase phase) const;
  void ShowCopy();
  void ShowLag();

  RedisSource& source_;
  Reporter& reporter_;
  const std::string layout_;
  SourceMasters masters_;  // as of the last survey, in the order of workers_
  uint64_t surveyed_ms_ = 0;
  bool has_unchecked_replica_ = false;  // its master could not be asked
  std::atomic<bool> is_stopping_{false};
  std::vector<Worker> workers_;
};

}  // namespace kindred

#endif  // KINDRED_FOLLOW_SUPERVISOR_H_
