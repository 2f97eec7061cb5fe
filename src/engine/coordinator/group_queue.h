// Where the transactions of one coordinator wait for each other, in their order. They *lock* their
// keys. Those that have gathered behind the same locks start together and share a decision, instead
// of making each other begin anew (coordinator/transaction_run.h). They keep the locks until all of
// them have ended.
//
// Clients of a busy key come back as soon as they are answered, and would go in two batches that
// wait for each other. So after a batch that has had company its locks stay for a moment, until as
// many jobs have come again.
//
// If those ahead of a job succeed, its time begins when it starts.
//
// Owned by its loop's Coordinator.
#ifndef KINDRED_COORDINATOR_GROUP_QUEUE_H_
#define KINDRED_COORDINATOR_GROUP_QUEUE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "coordinator/group_job.h"
#include "primary/key_queues.h"
#include "request/turn.h"

namespace kindred {

class GroupQueue {
 public:
  using Locks = absl::InlinedVector<uint64_t, 2>;  // hashes; two that collide only wait
  // Has to end each of the jobs, maybe at once.
  using Start = std::function<void(std::vector<Job> jobs, const Turn&)>;

  GroupQueue(size_t waiting_max, Start start);

  // Without locks it starts at once, by itself.
  void Add(Job job, Locks locks, const Turn& turn);
  void OnTick(const Turn& turn) { EndGatherings(turn); }

 private:
  struct Waiting {
    Job group;
    Locks locks;
    uint64_t since_ms = 0;
    uint64_t number = 0;                // see KeyQueues,
    uint64_t deadline_ms = UINT64_MAX;  // which is not to end it
  };
  struct Running {
    Locks locks;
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

  void End(Running& running, const Turn& turn);
  void EndGatherings(const Turn& turn);
  void Drain(bool stops_time, const Turn& turn);
  void Begin(const std::shared_ptr<Waiting>& first, bool stops_time, const Turn& turn);

  KeyQueues<Waiting, &Waiting::locks> queues_;
  const Start start_;
  std::vector<Gathering> gatherings_;
  bool is_draining_ = false;
};

}  // namespace kindred

#endif  // KINDRED_COORDINATOR_GROUP_QUEUE_H_
