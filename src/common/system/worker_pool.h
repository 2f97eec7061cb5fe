#ifndef KINDRED_SYSTEM_WORKER_POOL_H_
#define KINDRED_SYSTEM_WORKER_POOL_H_

// A fixed number of threads for what may block: cold reads, scans. A loop never waits for it: when
// too much is queued already Post refuses, and the loop answers its request with an error.
//
// A task that cannot be done now says so by PutOff, and does not keep its thread from others.
//
// Threads: Post from any, from tasks too; Stop and the destructor from the owner.

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <thread>
#include <vector>

namespace kindred {

class WorkerPool {
 public:
  WorkerPool(size_t threads, size_t tasks_max);
  ~WorkerPool() { Stop(); }

  // Runs `task` soon, on one of the threads. False, and it will not run, if `tasks_max` tasks wait
  // already or the pool has stopped. Tasks start in the order in which they were posted.
  bool Post(std::function<void()> task);

  // For a task: ends it, and has it run again from its start after `delay`. Does not return. It
  // throws, so there must be nothing on the way to the task that minds. On a thread of no pool it
  // only waits for so long, and returns.
  static void PutOff(std::chrono::milliseconds delay);

  // Runs what was accepted, but for what was put off, then ends the threads. A second call does
  // nothing.
  void Stop();

  size_t waiting() const;

 private:
  using TimePoint = std::chrono::steady_clock::time_point;

  void Run();
  void RunTask(std::function<void()> task);
  void TakeDueLocked();

  const size_t tasks_max_;

  mutable std::mutex mutex_;
  std::condition_variable changed_;
  // Guarded by mutex_.
  std::deque<std::function<void()>> tasks_;
  std::multimap<TimePoint, std::function<void()>> put_off_;  // by when they are due
  bool stopped_ = false;

  std::vector<std::thread> threads_;  // of the owner
};

}  // namespace kindred

#endif  // KINDRED_SYSTEM_WORKER_POOL_H_
