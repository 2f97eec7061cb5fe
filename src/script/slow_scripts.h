// The scripts that run on threads of their own, as they take long, and how they are stopped: what a
// script does is not seen before its end, so it can be ended at any time.
//
// Threads: has its own lock; any thread.
#ifndef KINDRED_SCRIPT_SLOW_SCRIPTS_H_
#define KINDRED_SCRIPT_SLOW_SCRIPTS_H_

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

namespace kindred {

class SlowScripts {
 public:
  struct Running {
    uint64_t began_ms = 0;
    std::vector<std::string> fcall = {};  // the client's command, if it is a function
    std::atomic<bool> stop{false};        // it ends soon after this has become true
  };

  // A script begins; it runs as long as this is held.
  std::shared_ptr<Running> Begin(uint64_t now_ms, std::vector<std::string> fcall) {
    auto running = std::make_shared<Running>();
    running->began_ms = now_ms;
    running->fcall = std::move(fcall);
    std::lock_guard lock(mutex_);
    std::erase_if(running_, [](const auto& each) { return each.expired(); });
    running_.push_back(running);
    return running;
  }

  // The function that has run for longest; null: none runs.
  std::shared_ptr<const Running> OldestFunction() const {
    for (const auto& each : All()) {
      if (!each->fcall.empty()) return each;
    }
    return nullptr;
  }

  // A script that has run for longer is the one that is to be killed.
  void set_busy_after_ms(uint64_t ms) { busy_after_ms_.store(ms, std::memory_order_relaxed); }

  // Ends those that are to be killed, or all if there is none. False: there are none at all.
  bool Kill(uint64_t now_ms) {
    const uint64_t busy_after_ms = busy_after_ms_.load(std::memory_order_relaxed);
    const auto is_busy = [&](const auto& each) { return each->began_ms + busy_after_ms <= now_ms; };
    const auto all = All();
    const bool any_busy = std::ranges::any_of(all, is_busy);
    for (const auto& each : all) {
      if (!any_busy || is_busy(each)) each->stop = true;
    }
    return !all.empty();
  }

  // Ends all, also those that have yet to start: the process ends.
  void KillAll() {
    set_busy_after_ms(0);
    Kill(UINT64_MAX);
  }

 private:
  std::vector<std::shared_ptr<Running>> All() const {
    std::vector<std::shared_ptr<Running>> all;
    std::lock_guard lock(mutex_);
    for (const auto& each : running_) {
      if (auto running = each.lock()) all.push_back(std::move(running));
    }
    return all;
  }

  std::atomic<uint64_t> busy_after_ms_{5000};
  mutable std::mutex mutex_;
  std::vector<std::weak_ptr<Running>> running_;  // the oldest first; guarded by mutex_
};

}  // namespace kindred

#endif  // KINDRED_SCRIPT_SLOW_SCRIPTS_H_
