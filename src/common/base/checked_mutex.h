// A mutex of which a thread can assert that it holds it, or that it holds none with the same `Tag`.
// Only test programs keep track of that; in the server it is a plain mutex.
#ifndef KINDRED_BASE_CHECKED_MUTEX_H_
#define KINDRED_BASE_CHECKED_MUTEX_H_

#include <atomic>
#include <mutex>
#include <thread>

#include "base/check.h"

namespace kindred {

template <typename Tag>
class CheckedMutex {
 public:
  void lock() {
    SLOW_CHECK(!IsHeld());
    mutex_.lock();
    SetOwner(true);
  }
  bool try_lock() {
    const bool is_locked = mutex_.try_lock();
    if (is_locked) SetOwner(true);
    return is_locked;
  }
  void unlock() {
    SLOW_CHECK(IsHeld());
    SetOwner(false);
    mutex_.unlock();
  }

  // By the calling thread. These two are for SLOW_CHECK only.
  bool IsHeld() const {
    return owner_.load(std::memory_order_relaxed) == std::this_thread::get_id();
  }
  static bool IsNoneHeld() { return held_ == 0; }

 private:
  void SetOwner(bool is_owner) {
    if (!kIsTestProgram) return;
    owner_.store(is_owner ? std::this_thread::get_id() : std::thread::id(),
                 std::memory_order_relaxed);
    held_ += is_owner ? 1 : -1;
  }

  static inline thread_local int held_ = 0;
  std::mutex mutex_;
  std::atomic<std::thread::id> owner_;
};

}  // namespace kindred

#endif  // KINDRED_BASE_CHECKED_MUTEX_H_
