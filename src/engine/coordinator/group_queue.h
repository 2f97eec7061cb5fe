// Queues the transactions of one node by key, in order of arrival. Its locks are local to the node.
// Jobs that wait for the same locks start as one batch with one commit record, instead of aborting
// each other (coordinator/transaction_run.h). A batch keeps its locks until all its jobs have
// ended.
//
// Clients of a busy key send again as soon as they are answered, and would form two batches that
// alternate. So a contended batch keeps its locks briefly after it ends (a *gathering*), until as
// many jobs have arrived again.
//
// Segments of pipelines overlap in a few of their many keys, and would form a chain of small
// batches. So those that have to wait also share one lock, and start together.
//
// Time in the queue does not count towards a job's timeout if the batch before it succeeds.
//
// A batch has jobs of any loops, and runs on the loop that finds it ready. Each job ends on its own
// loop.
//
// Threads: has its own lock, under which no callback runs; every loop may call every method.
#ifndef KINDRED_COORDINATOR_GROUP_QUEUE_H_
#define KINDRED_COORDINATOR_GROUP_QUEUE_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/inlined_vector.h"
#include "base/mutex.h"
#include "coordinator/group_job.h"
#include "primary/key_queues.h"
#include "request/settings.h"
#include "request/turn.h"

namespace kindred {

class GroupQueue {
  struct Batch;

 public:
  using Locks = absl::InlinedVector<uint64_t, 2>;  // hashes; two that collide only wait
  // Has to end each of the jobs, maybe at once.
  using Start = std::function<void(std::vector<Job> jobs, const Turn&)>;

  // The state that only one loop uses.
  struct OfLoop {
    Start start;
    absl::flat_hash_map<uint64_t, Job::Then> thens = {};  // by Waiting::number
    std::deque<std::shared_ptr<Batch>> ready = {};
    bool is_beginning = false;
  };

  // `settings` outlives it.
  explicit GroupQueue(const Settings& settings);

  // Before the loop runs. `own` lives for as long as it does.
  void Attach(uint32_t loop, OfLoop* own) { loops_.at(loop) = own; }

  // Without locks it starts at once, by itself.
  void Add(Job job, Locks locks, const Turn& turn);
  void OnTick(const Turn& turn);
  // No job has a lock, or waits for one.
  bool IsIdle();

 private:
  struct Waiting {
    Job group;  // its `then` stays with its loop
    Locks locks;
    uint64_t since_ms = 0;
    uint64_t since_us = 0;              // by Turn::steady_us
    uint64_t number = 0;                // see KeyQueues
    uint64_t deadline_ms = UINT64_MAX;  // so that KeyQueues never expires it
  };
  // Of the loop that runs it.
  struct Batch {
    std::vector<std::shared_ptr<Waiting>> waiting;  // until it begins
    Locks locks;
    bool stops_time = false;
    size_t jobs = 0;  // that have not ended
    bool has_succeeded = false;
    size_t size = 0;
    uint64_t since_ms = 0;
  };
  struct Gathering {
    Locks locks;         // sorted
    size_t awaited = 0;  // jobs
    uint64_t until_ms = 0;
  };

  void EndGatherings(const Turn& turn) REQUIRES(mutex_);
  void TakeReady(bool stops_time, const Turn& turn) REQUIRES(mutex_);
  std::shared_ptr<Batch> Gather(const std::shared_ptr<Waiting>& first) REQUIRES(mutex_);

  void BeginReady(const Turn& turn);
  uint32_t LoopFor(const Batch& batch, const Turn& turn) const;
  void Begin(const std::shared_ptr<Batch>& batch, const Turn& turn);
  void Answer(uint32_t loop, uint64_t number, JobResult&& result, const Turn& turn);
  void End(Batch& batch, const Turn& turn);

  const Rules& rules_;
  std::vector<OfLoop*> loops_;

  Annotated<CheckedMutex<GroupQueue>> mutex_;
  KeyQueues<Waiting, &Waiting::locks> queues_ GUARDED_BY(mutex_);
  std::vector<Gathering> gatherings_ GUARDED_BY(mutex_);
};

}  // namespace kindred

#endif  // KINDRED_COORDINATOR_GROUP_QUEUE_H_
