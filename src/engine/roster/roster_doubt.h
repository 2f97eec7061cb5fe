// When this node may have missed a change of users or functions that was acknowledged. Its clients'
// commands wait meanwhile.
//
// A change does not wait for a member that is cut off, or silent for `patience_ms`. So the doubt
// begins when the process has stood still for that long, or reaches a majority of the members
// again. It ends when a majority has answered a heartbeat, and the node has the latest roster that
// was named. After `patience_ms` it ends anyway: a minority goes on with the roster that it has.
//
// Any thread; one lock.
#ifndef KINDRED_ROSTER_ROSTER_DOUBT_H_
#define KINDRED_ROSTER_ROSTER_DOUBT_H_

#include <atomic>
#include <cstdint>
#include <map>
#include <optional>

#include "base/mutex.h"
#include "request/cluster_view.h"

namespace kindred {

class RosterDoubt {
 public:
  // Also before any tick has noticed that the process stood still.
  bool IsInDoubt(uint64_t now_ms) const {
    return now_ms > sure_until_ms_.load(std::memory_order_acquire);
  }

  // A member has answered the heartbeat that was sent then.
  void OnAnswer(Peer from, uint64_t asked_ms);
  // With each tick, and when a link or an answer has come.
  void Review(const ClusterView& view, bool is_behind, uint64_t now_ms, uint64_t patience_ms);

 private:
  std::atomic<uint64_t> sure_until_ms_{UINT64_MAX};
  Mutex mutex_;
  std::map<Peer, uint64_t> asked_ms_ GUARDED_BY(mutex_);
  std::optional<uint64_t> reviewed_ms_ GUARDED_BY(mutex_);
  std::optional<uint64_t> returned_ms_ GUARDED_BY(mutex_);
  std::optional<uint64_t> behind_since_ms_ GUARDED_BY(mutex_);
  bool had_majority_ GUARDED_BY(mutex_) = false;
};

}  // namespace kindred

#endif  // KINDRED_ROSTER_ROSTER_DOUBT_H_
