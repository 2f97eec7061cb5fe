// The scripts that run on threads of their own, as they take long, and how they are stopped: what a
// script does is not seen before its end, so it can be ended at any time.
//
// They are in nobody's way. But an operator who lowers the threshold wants to hear of those that
// are stuck, and one that has no keys has none at which that would show: it makes the node busy, as
// on Redis.
//
// Threads: has its own lock; any thread.
#ifndef KINDRED_SCRIPT_SLOW_SCRIPTS_H_
#define KINDRED_SCRIPT_SLOW_SCRIPTS_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/mutex.h"

namespace kindred {

class SlowScripts {
 public:
  static constexpr uint64_t kDefaultThresholdMs = 5000;

  struct Running {
    uint64_t began_ms = 0;
    bool has_keys = false;
    std::vector<std::string> fcall = {};  // the client's command, if it is a function
    std::atomic<bool> stop{false};        // it ends soon after this has become true
  };
  enum class Busy : uint8_t { kNot, kScript, kFunction };

  // A script begins; it runs as long as this is held.
  std::shared_ptr<Running> Begin(uint64_t now_ms, bool has_keys, std::vector<std::string> fcall);

  // The function that has run for longest; null: none runs.
  std::shared_ptr<const Running> OldestFunction() const;

  // A script that has run for longer is stuck.
  void SetThreshold(uint64_t ms) { threshold_ms_.store(ms, std::memory_order_relaxed); }

  // With what; every command asks.
  Busy BusyAt(uint64_t now_ms) {
    return may_be_busy_.load(std::memory_order_relaxed) ? FindBusy(now_ms) : Busy::kNot;
  }

  // Ends those that are stuck, or all if none is. False: there are none at all.
  bool Kill(uint64_t now_ms);
  // Ends all, also those that have yet to start: the process ends.
  void KillAll() { Kill(UINT64_MAX); }

 private:
  Busy FindBusy(uint64_t now_ms);
  bool IsStuck(const Running& running, uint64_t now_ms) const;
  std::vector<std::shared_ptr<Running>> AllLocked() const REQUIRES(mutex_);

  std::atomic<uint64_t> threshold_ms_{kDefaultThresholdMs};
  std::atomic<bool> may_be_busy_{false};  // one without keys may run; written under mutex_
  mutable Mutex mutex_;
  std::vector<std::weak_ptr<Running>> running_ GUARDED_BY(mutex_);  // the oldest first
};

}  // namespace kindred

#endif  // KINDRED_SCRIPT_SLOW_SCRIPTS_H_
