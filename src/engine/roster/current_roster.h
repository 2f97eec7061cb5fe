// The users and functions that are in force at this node (membership/roster.h). Each version is
// stored in the step that takes it. How the cluster agrees on the next: cluster/roster_changes.h.
//
// Any thread; one lock.
#ifndef KINDRED_ROSTER_CURRENT_ROSTER_H_
#define KINDRED_ROSTER_CURRENT_ROSTER_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "base/mutex.h"
#include "membership/roster.h"
#include "roster/expected_repeats.h"
#include "roster/roster_doubt.h"
#include "script/scripts.h"
#include "state/cluster_state.h"
#include "state/dot_clock.h"
#include "store/store.h"

namespace kindred {

class CurrentRoster {
 public:
  // All of them outlive it.
  struct Deps {
    Store& store;
    DotClock& clock;
    const ClusterState& cluster;
    Scripts& scripts;
  };
  CurrentRoster(const Deps& deps, const Roster& stored);

  // The roster, and a number that grows with each change of it and is cheap to compare first.
  struct Snapshot {
    std::shared_ptr<const Roster> roster;
    uint64_t generation = 0;
  };
  Snapshot snapshot() const;
  uint64_t generation() const { return generation_.load(std::memory_order_acquire); }
  bool suspends_expiry() const { return suspends_expiry_.load(std::memory_order_acquire); }
  const std::atomic<bool>& refuses_writes() const { return refuses_writes_; }
  // What others are told of it. Nothing while this node is alone: a cluster that it joins keeps its
  // own.
  std::optional<RosterVersion> told() const;
  // Makes the next version, stored in the same step, unless the roster has changed since
  // `generation`. Returns the batch's sequence.
  std::optional<uint64_t> Change(uint64_t generation, std::string text, uint64_t now_ms);
  // Takes another's version if it is later than ours.
  void Take(Roster roster);
  // As a node that joins: takes the cluster's in the place of our own, even if that is later.
  void Adopt(Roster roster);
  // A member has this version; and whether one has a later one than this node.
  void Note(const RosterVersion& version);
  bool is_behind() const;
  RosterDoubt& doubt() { return doubt_; }

  // Each new version adds to these. A command removes its own names when it has taken effect.
  ExpectedRepeats& changed_libraries() { return changed_libraries_; }
  ExpectedRepeats& deleted_users() { return deleted_users_; }

 private:
  uint64_t StoreLocked(Roster roster) REQUIRES(mutex_);

  const Deps deps_;
  std::atomic<uint64_t> generation_{1};
  std::atomic<bool> suspends_expiry_;
  std::atomic<bool> refuses_writes_;
  ExpectedRepeats changed_libraries_;
  ExpectedRepeats deleted_users_;
  RosterDoubt doubt_;
  mutable Mutex mutex_;
  std::shared_ptr<const Roster> roster_ GUARDED_BY(mutex_);
  RosterVersion noted_ GUARDED_BY(mutex_);
};

}  // namespace kindred

#endif  // KINDRED_ROSTER_CURRENT_ROSTER_H_
