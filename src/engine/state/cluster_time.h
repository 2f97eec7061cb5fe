// The members' clocks (membership/cluster_clock.h), as all loops see them. It sets the time of the
// DotClock. ClusterState feeds it, as a node whose clock is off counts as little as a suspect one.
//
// Any thread; one lock, which may be taken under that of ClusterState.
#ifndef KINDRED_STATE_CLUSTER_TIME_H_
#define KINDRED_STATE_CLUSTER_TIME_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/mutex.h"
#include "membership/cluster_clock.h"
#include "request/settings.h"
#include "state/dot_clock.h"
#include "store/store.h"

namespace kindred {

// How far ahead of the cluster's time others may name theirs: grants are logged ahead.
uint64_t NamedAheadMaxMs(const Settings& settings);

class ClusterTime {
 public:
  // All of them outlive it.
  ClusterTime(const Settings& settings, Store& store, DotClock& clock);

  // `members`: how many nodes the cluster has.
  void OnWallClock(uint64_t wall_ms, size_t members, uint64_t now_ms);  // this node's own
  void OnClocks(Peer from, const Clocks& told, uint64_t named, size_t members, uint64_t now_ms);
  void Forget(Peer peer);

  Clocks TellClocks(uint64_t asked_ms, uint64_t now_ms) const;
  struct OwnClock {
    ClusterClock::State state = ClusterClock::State::kRight;
    int64_t off_ms = 0;
  };
  OwnClock own_clock() const;
  // By Peer, for so many: its clock is off, or it waits for times that it has used.
  std::vector<bool> Aside(size_t peers) const;
  // This node will know the cluster's time in a moment.
  bool is_meeting() const;
  // How far the cluster's time is ahead of the wall clocks, as these were set back.
  uint64_t set_back_ms() const { return set_back_ms_.load(std::memory_order_relaxed); }

 private:
  void TakeTimeLocked(size_t members) REQUIRES(mutex_);

  const Settings& settings_;
  Store& store_;
  DotClock& clock_;
  std::atomic<uint64_t> set_back_ms_{0};
  mutable Mutex mutex_;
  ClusterClock cluster_clock_ GUARDED_BY(mutex_);
  uint64_t note_time_ms_ GUARDED_BY(mutex_) = 0;
};

}  // namespace kindred

#endif  // KINDRED_STATE_CLUSTER_TIME_H_
