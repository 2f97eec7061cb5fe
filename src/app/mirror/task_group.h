// Threads that end together: the first error of any cancels all. Start and Join are for the owner's
// thread, and the rest for any; one lock.
#ifndef KINDRED_MIRROR_TASK_GROUP_H_
#define KINDRED_MIRROR_TASK_GROUP_H_

#include <functional>
#include <mutex>
#include <thread>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "base/mutex.h"
#include "follow/pipeline.h"

namespace kindred {

class TaskGroup {
 public:
  explicit TaskGroup(IsCancelled is_interrupted) : is_interrupted_(std::move(is_interrupted)) {}

  // Repeats `step` on a new thread, until it fails or the group is cancelled.
  void Start(std::function<absl::Status()> step) {
    threads_.emplace_back([this, step = std::move(step)] {
      while (status().ok()) Update(step());
    });
  }
  // REQUIRES: it is called before the group, or anything that a step uses, is destroyed
  void Join() {
    Update(absl::CancelledError("interrupted"));
    threads_.clear();
  }

  // The first error.
  absl::Status status() const {
    if (is_interrupted_()) return absl::CancelledError("interrupted");
    const std::lock_guard lock(mutex_);
    return status_;
  }
  IsCancelled is_cancelled() const {
    return [this] { return !status().ok(); };
  }

 private:
  void Update(const absl::Status& status) {
    const std::lock_guard lock(mutex_);
    status_.Update(status);
  }

  const IsCancelled is_interrupted_;
  mutable Mutex mutex_;
  absl::Status status_ GUARDED_BY(mutex_);
  std::vector<std::jthread> threads_;
};

}  // namespace kindred

#endif  // KINDRED_MIRROR_TASK_GROUP_H_
