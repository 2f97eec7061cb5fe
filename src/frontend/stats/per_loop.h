// Numbers that each loop counts for itself, without locks; whoever asks adds them up. CONFIG
// RESETSTAT remembers the sums and subtracts them from then on, so that nobody but its loop ever
// writes a number.
#ifndef KINDRED_STATS_PER_LOOP_H_
#define KINDRED_STATS_PER_LOOP_H_

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <utility>

#include "base/mutex.h"

namespace kindred {

// Written by one loop, read by any thread.
class LoopCounter {
 public:
  void Add(uint64_t n) { number_.store(value() + n, std::memory_order_relaxed); }
  uint64_t value() const { return number_.load(std::memory_order_relaxed); }

 private:
  std::atomic<uint64_t> number_{0};
};

// `Numbers` has AddTo(Sums*), and `Sums` has Subtract(const Sums&). Any thread; one lock, which the
// loops do not take to count.
template <typename Numbers, typename Sums>
class PerLoop {
 public:
  explicit PerLoop(Sums zero = {}) : zero_(zero), base_(std::move(zero)) {}

  // The numbers of one loop, made of `args` at the first call; they live as long as this.
  template <typename... Args>
  Numbers& OfLoop(uint32_t loop, const Args&... args) {
    std::lock_guard lock(mutex_);
    std::unique_ptr<Numbers>& numbers = loops_[loop];
    if (numbers == nullptr) numbers = std::make_unique<Numbers>(args...);
    return *numbers;
  }

  template <typename Visit>
  void ForEach(const Visit& visit) const {
    std::lock_guard lock(mutex_);
    for (const auto& [loop, numbers] : loops_) visit(*numbers);
  }
  Sums SinceStart() const {
    std::lock_guard lock(mutex_);
    return SumLocked();
  }
  Sums SinceReset() const {
    std::lock_guard lock(mutex_);
    Sums sums = SumLocked();
    sums.Subtract(base_);
    return sums;
  }
  void Reset() {
    std::lock_guard lock(mutex_);
    base_ = SumLocked();
  }

 private:
  Sums SumLocked() const REQUIRES(mutex_) {
    Sums sums = zero_;
    for (const auto& [loop, numbers] : loops_) numbers->AddTo(&sums);
    return sums;
  }

  const Sums zero_;
  mutable Mutex mutex_;
  std::map<uint32_t, std::unique_ptr<Numbers>> loops_ GUARDED_BY(mutex_);
  Sums base_ GUARDED_BY(mutex_);  // at the last Reset
};

}  // namespace kindred

#endif  // KINDRED_STATS_PER_LOOP_H_
