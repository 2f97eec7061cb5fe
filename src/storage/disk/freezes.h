// The snapshots for which the commit thread announces nothing as durable (Store::Freeze).
//
// Any thread; one lock.
#ifndef KINDRED_DISK_FREEZES_H_
#define KINDRED_DISK_FREEZES_H_

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <map>
#include <mutex>

#include "base/mutex.h"

namespace kindred {

class Freezes {
 public:
  void Begin(uint64_t snapshot, std::chrono::milliseconds longest) {
    std::lock_guard lock(mutex_);
    deadlines_[snapshot] = Clock::now() + longest;
  }

  // False: the commit thread has gone on, as the time was over.
  bool End(uint64_t snapshot) {
    std::lock_guard lock(mutex_);
    ended_.notify_all();
    return deadlines_.erase(snapshot) > 0;
  }

  void WaitUntilNone() {
    std::lock_guard lock(mutex_);
    while (!deadlines_.empty()) {
      const auto [snapshot, deadline] = *deadlines_.begin();
      if (ended_.wait_until(mutex_, deadline) == std::cv_status::timeout)
        deadlines_.erase(snapshot);
    }
  }

 private:
  using Clock = std::chrono::steady_clock;

  Mutex mutex_;
  std::condition_variable_any ended_;
  std::map<uint64_t, Clock::time_point> deadlines_ GUARDED_BY(mutex_);
};

}  // namespace kindred

#endif  // KINDRED_DISK_FREEZES_H_
