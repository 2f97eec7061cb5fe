// Decides whether this node is *catching up*, and publishes that as its SyncState
// (docs/internals/failures.md).
//
//     start, or end of an isolation --> repairing --> indexing --> caught up
//
// The repair is one pass of anti-entropy with a majority of each vnode. It does not wait until the
// replicas are equal, because hot keys always differ. A node counts as isolated while it reaches no
// majority of the members, is paused, or takes no writes because of its disk or its clock.
//
// Consistency does not depend on any of this: grants make every choice of a primary safe.
//
// Owned by loop 0's Healer.
#ifndef KINDRED_MAINTENANCE_RETURN_TRACKER_H_
#define KINDRED_MAINTENANCE_RETURN_TRACKER_H_

#include <cstdint>
#include <map>
#include <set>

#include "message/sync_state.h"
#include "repair/anti_entropy.h"
#include "repair/pacer.h"
#include "replica/stale_keys.h"
#include "request/settings.h"
#include "request/turn.h"
#include "state/cluster_state.h"
#include "state/timeout_extension.h"

namespace kindred {

class ReturnTracker {
 public:
  // All of them outlive it.
  struct Deps {
    const Settings& settings;
    ClusterState& cluster;
    const TimeoutExtension& timeout_extension;
    const IndexBacklog& backlog;
    Pacer& pacer;
    AntiEntropy& anti_entropy;
  };
  explicit ReturnTracker(const Deps& deps);

  void OnHeartbeat(Peer from, const SyncState& theirs, const Turn& turn);
  void OnCompared(Peer peer) { compared_.insert(peer); }
  // `is_idle`: all that comparisons have found is mended.
  void OnTick(bool is_idle, const Turn& turn);

 private:
  bool Hears(Peer peer, const Turn& turn) const;
  bool GetsWrites(const Turn& turn) const;
  void NoteAbsence(const Turn& turn);
  void NotePresence(const Turn& turn);
  void BeginPass(const Turn& turn);
  bool HasRepaired(const Turn& turn) const;
  void Advance(bool is_idle, const Turn& turn);

  const Deps deps_;
  SyncState own_;
  std::map<Peer, uint64_t> heard_ms_;  // the last heartbeat
  uint64_t present_ms_ = 0;            // when it last got the cluster's writes
  uint64_t awaits_clients_until_ms_ = 0;
  bool has_begun_pass_ = false;
  std::map<Peer, bool> was_ahead_;  // at its first heartbeat since the return
  std::set<Peer> compared_;         // since the pass began,
  std::set<Peer> repaired_from_;    // and the differences are mended
};

}  // namespace kindred

#endif  // KINDRED_MAINTENANCE_RETURN_TRACKER_H_
