// The claims to the global lock (loop/global_lock.h) that this node knows of, and how far each of
// its loops has followed them.
//
// Any thread. It takes no other lock under its own.
#ifndef KINDRED_LOOP_GLOBAL_LOCK_TABLE_H_
#define KINDRED_LOOP_GLOBAL_LOCK_TABLE_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "base/mutex.h"

namespace kindred {

class GlobalLockTable {
 public:
  struct Status {
    bool is_new = false;
    uint64_t since_ms = 0;  // it has stood here without a break
    size_t drained_loops = 0;
  };
  // Adds the claim, or lengthens its lease. Nothing: the table is full.
  std::optional<Status> Renew(uint64_t name, uint64_t now_ms, uint64_t until_ms);
  void End(uint64_t name);
  void Lapse(uint64_t now_ms);

  // The loop holds new commands for all claims. It has drained for those whose names are at most
  // `drained_up_to`. False: there is no claim.
  bool Follow(uint32_t loop, std::optional<uint64_t> drained_up_to);
  // Whether a claim is left that the loop has followed.
  bool Binds(uint32_t loop) const;
  bool IsFirst(uint64_t name) const;
  // Grows when a claim comes or goes.
  uint64_t changes() const { return changes_.load(); }

 private:
  struct Claim {
    uint64_t since_ms = 0;
    uint64_t until_ms = 0;
    std::set<uint32_t> holding_loops = {};
    std::set<uint32_t> drained_loops = {};
  };

  std::atomic<uint64_t> changes_{0};
  mutable Mutex mutex_;
  std::map<uint64_t, Claim> claims_ GUARDED_BY(mutex_);
};

}  // namespace kindred

#endif  // KINDRED_LOOP_GLOBAL_LOCK_TABLE_H_
