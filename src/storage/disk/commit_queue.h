#ifndef KINDRED_DISK_COMMIT_QUEUE_H_
#define KINDRED_DISK_COMMIT_QUEUE_H_

// The batches that wait for the commit thread. Any thread pushes; one thread, the consumer, takes
// all that is there at once. Its lock is held for a few instructions only. It gives out the
// sequences: 1, 2, 3, … in the order in which the batches are in the queue.
//
// Bounded in bytes: a Push that finds more than the bound waits until the consumer has caught up.
// One batch of a megabyte or more does not count, the largest: whoever comes behind such a value
// would wait for the disk with it, and with him all that his thread does.

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <vector>

#include "disk/gathering.h"
#include "store/store.h"

namespace kindred {

// What was queued at one moment, in order.
struct PendingCommit {
  std::vector<Batch> batches;
  uint64_t last_sequence = 0;
  size_t bytes = 0;
  size_t writers = 0;  // the batches that are not deferrable
};

class CommitQueue {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  using Duration = Gathered::Duration;

  // Deferrable batches wait up to `deferral` for another one.
  explicit CommitQueue(size_t bytes_max, Duration deferral = std::chrono::milliseconds(2))
      : bytes_max_(bytes_max), deferral_(deferral) {}

  // Returns the batch's sequence. After Close the batch is dropped: its sequence stays undurable.
  // A deferrable batch without changes never waits.
  uint64_t Push(Batch batch);
  uint64_t last_sequence() const;
  size_t waiting() const;  // batches that have not been taken, and are not deferrable

  // For the consumer, before Take. Waits until so many batches are queued, until `deadline`, or
  // until the queue is closed.
  Gathered Gather(size_t batches, TimePoint deadline);
  // For the consumer. Waits until there is something, until `deadline`, until the queue is closed,
  // or for a Wake; what it returns is empty in the latter three cases. Its bytes count against the
  // bound until Done.
  PendingCommit Take(TimePoint deadline);
  void Done(const PendingCommit& commit);
  // There is something else to do for the consumer.
  void Wake();

  // From now on nobody waits. What was pushed before can still be taken.
  void Close();
  bool closed() const;
  // Waits until `deadline`, or until the queue is closed, which it returns.
  bool WaitForClose(TimePoint deadline);

 private:
  const size_t bytes_max_;
  const Duration deferral_;

  mutable std::mutex mutex_;
  std::condition_variable pushed_;  // or closed
  std::condition_variable done_;    // or closed
  // Guarded by mutex_.
  std::vector<Batch> batches_;
  size_t writers_ = 0;            // those of them that are not deferrable
  TimePoint pushed_at_;           // the last of these, during a gathering
  size_t awaited_ = 1;            // writers; the consumer is not woken for fewer
  size_t waiting_bytes_ = 0;      // of batches_
  size_t bytes_ = 0;              // of batches_ and of commits that are taken and not done
  size_t large_bytes_ = 0;        // of the largest large batch since there were none
  uint64_t last_sequence_ = 0;    // given out
  uint64_t queued_sequence_ = 0;  // of the last batch that was not dropped
  bool owes_wake_ = false;        // to the consumer; see store/commit_plug.h
  bool woken_ = false;
  bool closed_ = false;
};

}  // namespace kindred

#endif  // KINDRED_DISK_COMMIT_QUEUE_H_
