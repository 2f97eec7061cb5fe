// Mutexes that Clang's thread safety analysis can follow, unlike those of libstdc++. A member that
// threads share is marked GUARDED_BY(mutex_), and a method or lambda that runs under the lock
// REQUIRES(mutex_). The lint then refuses any use without the lock.
//
// Lock them with std::lock_guard or ReaderLock; the analysis does not see a std::unique_lock. To
// wait, pass the mutex itself to a std::condition_variable_any. Nor does it follow a lock into a
// template of ours that calls a lambda, which is then marked ABSL_NO_THREAD_SAFETY_ANALYSIS.
#ifndef KINDRED_BASE_MUTEX_H_
#define KINDRED_BASE_MUTEX_H_

#include <atomic>
#include <mutex>
#include <shared_mutex>
#include <thread>

#include "absl/base/thread_annotations.h"  // IWYU pragma: export
#include "base/check.h"

#undef GUARDED_BY  // Debian 12's Abseil has it too
#define GUARDED_BY(mutex) ABSL_GUARDED_BY(mutex)
#define REQUIRES(mutex) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex)
#define REQUIRES_SHARED(mutex) ABSL_SHARED_LOCKS_REQUIRED(mutex)

namespace kindred {

template <typename Base>
class ABSL_LOCKABLE Annotated : public Base {
 public:
  void lock() ABSL_EXCLUSIVE_LOCK_FUNCTION() { Base::lock(); }
  bool try_lock() ABSL_EXCLUSIVE_TRYLOCK_FUNCTION(true) { return Base::try_lock(); }
  void unlock() ABSL_UNLOCK_FUNCTION() { Base::unlock(); }
  void lock_shared() ABSL_SHARED_LOCK_FUNCTION() { Base::lock_shared(); }
  void unlock_shared() ABSL_UNLOCK_FUNCTION() { Base::unlock_shared(); }
};

using Mutex = Annotated<std::mutex>;
using SharedMutex = Annotated<std::shared_mutex>;

template <typename Base>
class ABSL_SCOPED_LOCKABLE ReaderLock {
 public:
  explicit ReaderLock(Annotated<Base>& mutex) ABSL_SHARED_LOCK_FUNCTION(mutex) : lock_(mutex) {}
  ~ReaderLock() ABSL_UNLOCK_FUNCTION() {}

 private:
  const std::shared_lock<Base> lock_;
};

// A mutex of which a thread can assert that it holds it, or that it holds none with the same `Tag`.
// Only test programs keep track of that; in the server it is a plain mutex.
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

// As the standard's, with annotations.
template <typename Base>
class ABSL_SCOPED_LOCKABLE std::lock_guard<kindred::Annotated<Base>> {
 public:
  using mutex_type = kindred::Annotated<Base>;

  explicit lock_guard(mutex_type& mutex) ABSL_EXCLUSIVE_LOCK_FUNCTION(mutex) : guard_(mutex) {}
  lock_guard(mutex_type& mutex, adopt_lock_t adopt) REQUIRES(mutex) : guard_(mutex, adopt) {}
  ~lock_guard() ABSL_UNLOCK_FUNCTION() {}

 private:
  const lock_guard<Base> guard_;
};

#endif  // KINDRED_BASE_MUTEX_H_
