// A full repair that a client has requested (KINDRED REPAIR), and its progress. It is the mailbox
// between the sessions of all loops and loop 0's Healer, which runs it. One runs at a time, and a
// second request is given the progress of the first.
//
// Any thread.
#ifndef KINDRED_REPAIR_REQUESTED_REPAIR_H_
#define KINDRED_REPAIR_REQUESTED_REPAIR_H_

#include <cstdint>
#include <mutex>
#include <optional>

#include "base/mutex.h"

namespace kindred {

struct RepairReport {
  uint64_t number = 0;  // counted from the node's start; 0: there has been none
  bool is_running = false;
  uint64_t nodes = 0;       // with which all is compared
  uint64_t nodes_away = 0;  // that hold some of it, too, and could not be reached to the end
  uint64_t vnodes = 0;      // to be compared, once for each node;
  uint64_t vnodes_left = 0;
  uint64_t keys = 0;  // in the vnodes that were compared; known at the end
  uint64_t differing = 0;
  uint64_t healed = 0;  // of the differing
  // All is scrubbed first (maintenance/scrubber.h).
  bool is_deep = false;
  uint64_t vnodes_to_scrub = 0;
  uint64_t wrong_digests = 0;
};

class RequestedRepair {
 public:
  // Begins one, unless it is running.
  RepairReport Request(bool is_deep = false) {
    std::lock_guard lock(mutex_);
    if (!report_.is_running) {
      report_ = {report_.number + 1, true};
      report_.is_deep = is_deep;
      is_new_ = true;
    }
    return report_;
  }
  RepairReport report() const {
    std::lock_guard lock(mutex_);
    return report_;
  }

  // For the Healer: one that has just been asked for, and what has become of it.
  std::optional<RepairReport> TakeNew() {
    std::lock_guard lock(mutex_);
    if (!is_new_) return std::nullopt;
    is_new_ = false;
    return report_;
  }
  void Tell(const RepairReport& report) {
    std::lock_guard lock(mutex_);
    report_ = report;
  }

 private:
  mutable Mutex mutex_;
  RepairReport report_ GUARDED_BY(mutex_);
  bool is_new_ GUARDED_BY(mutex_) = false;
};

}  // namespace kindred

#endif  // KINDRED_REPAIR_REQUESTED_REPAIR_H_
