// The topology, the members' liveness, and this node's own membership. Loops read them through the
// view, an immutable snapshot that is replaced on every change.
//
// Any thread; one lock. For the lock order see docs/internals/architecture.md, "Threads".
#ifndef KINDRED_STATE_CLUSTER_STATE_H_
#define KINDRED_STATE_CLUSTER_STATE_H_

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "membership/liveness.h"
#include "membership/peer_versions.h"
#include "request/cluster_view.h"
#include "request/settings.h"
#include "state/cache_generations.h"
#include "state/cluster_time.h"
#include "state/disk_health.h"
#include "state/identity.h"
#include "state/stripes.h"
#include "state/timeout_extension.h"
#include "store/store.h"

namespace kindred {

class ClusterState {
 public:
  // All of them outlive it.
  struct Deps {
    const Settings& settings;
    Store& store;
    Stripes& stripes;
    ClusterTime& time;
    CacheGenerations& generations;
    const DiskHealth& disk;
    const TimeoutExtension& timeout_extension;
  };
  ClusterState(const Deps& deps, const Identity& identity);

  const std::string& self_id() const { return self_.id; }

  // The latest snapshot; `version` is cheap to compare first.
  std::shared_ptr<const ClusterView> view() const;
  uint64_t view_version() const { return view_version_.load(std::memory_order_acquire); }

  // Numbers a node: by its id once that is known.
  Peer PeerOf(std::string_view node_id);
  std::optional<std::string> IdOf(Peer peer) const;

  // Liveness, as links tell it.
  void OnLinkUp(Peer peer, uint32_t lane, uint64_t now_ms);
  bool OnLinkDown(Peer peer, uint32_t lane);  // whether all links to it were up until now
  void OnHeard(Peer peer, uint32_t lane, uint64_t now_ms);
  uint64_t HeardMs(Peer peer) const;  // last, on any lane
  void OnLivenessTick(uint32_t lane, uint64_t now_ms);
  // A member has answered a heartbeat after so long.
  void OnRoundTrip(Peer peer, uint64_t ms, uint64_t now_ms);
  // The broken links that are known now.
  void SetCuts(std::vector<ClusterView::Cut> cuts);
  // A node has told, on a link, which version of the peer protocol it speaks.
  void OnPeerVersion(std::string_view node_id, uint8_t version);
  // A member has told which version all members speak.
  void OnClusterVersion(Peer from, uint8_t version);
  // Whether the node is this one, or its latest link has told this release's version or a later
  // one.
  bool IsUpgraded(std::string_view node_id) const;

  // Finalizing an upgrade (cluster/members_finalize.cc). The format is the stored one; 0: none.
  uint8_t finalized_format() const;
  // The node has always been alone, and has never run an older release. It counts as finalized, but
  // has not stored that, because it may yet join a cluster that is not.
  bool is_new() const;
  // The highest format that may be used (base/upgrade.h). Features ask for this.
  uint8_t data_format() const;
  void Finalize();
  // If this node is new, the cluster that it is about to found starts finalized, at the highest
  // format that all `founders` can use.
  void NoteFounding(std::span<const NodeInfo> founders = {});
  void OnFinalizedFormat(Peer from, uint8_t format);
  // Why a node of this peer protocol cannot run beside this one at the cluster's data format, and
  // why this node cannot run in the cluster of `seed`. Empty: it can.
  std::string WhyTooOld(uint8_t version) const;
  std::string WhyNotToJoin(Peer seed) const;

  // The members' clocks. A member whose clock is off, or that waits, is treated as suspect.
  void OnWallClock(uint64_t wall_ms, uint64_t now_ms);  // this node's own
  void OnClocks(Peer from, const Clocks& told, uint64_t named, uint64_t now_ms);

  // The members to which all of our links are up, and since when they are.
  struct PeerLink {
    Peer peer = kSelf;
    uint64_t since_ms = 0;
  };
  std::vector<PeerLink> links() const;

  // Installs a topology with a larger epoch, and takes from any what nodes have told of themselves
  // later than what is known here; stored in the same step. Returns the batch's sequence, 0 if
  // there is nothing new. REQUIRES: no stripe's lock is held.
  uint64_t Install(const Topology& topology);
  // A node has said, on a link, at which address it is. If it is a member all others are to know;
  // it takes no new epoch for that.
  void OnAddress(const NodeInfo& node);
  void SetPaused(bool paused);  // see ClusterView
  // Whether the key gets, or has just got, another slot (Topology::Displaces): then nobody writes
  // it. A writer checks this under the lock of the key's stripe. So a thread that has seen such a
  // topology, and has had all of these locks since, knows that no such write begins here any more.
  bool IsDisplaced(std::string_view record_key) const {
    return displaces_.load(std::memory_order_acquire) && IsDisplacedNow(record_key);
  }
  // This node has all that it is to hold by this epoch (maintenance/bootstrapper.h). In the place
  // of a lost disk it counts from now on.
  void EndFilling(uint64_t epoch);
  uint64_t filled_epoch() const { return filled_epoch_.load(std::memory_order_relaxed); }
  // It has nothing of vnodes that it does not hold by this epoch (maintenance/cleaner.h).
  void set_clean_epoch(uint64_t epoch) { clean_epoch_.store(epoch, std::memory_order_relaxed); }
  uint64_t clean_epoch() const { return clean_epoch_.load(std::memory_order_relaxed); }
  bool is_clean() const { return clean_epoch() == view()->epoch(); }
  const std::string& replaces() const { return replaces_; }
  // Another node has taken the place of this one, which is no member any more.
  void NoteReplaced();
  bool is_replaced() const { return is_replaced_.load(std::memory_order_relaxed); }
  // Or it has left the cluster, and handed over all that it held.
  bool has_left() const { return is_replaced() && view()->has_left(); }

  // The process is about to end, or has just started: others are to be the primaries, while this
  // node takes what they write. It is told like a disk that refuses writes.
  void SetStandsDown(bool stands_down);
  bool stands_down() const { return stands_down_.load(std::memory_order_relaxed); }
  // Either of these at a peer, as that tells.
  void OnRefusesWrites(Peer peer, bool refuses);
  void OnDiskTrouble(Peer peer);
  // Of this node, or as a peer tells.
  // This node's own `torn` stays as it is until EndFilling.
  void SetSyncState(Peer peer, SyncState sync_state);
  // A member has said so in a handshake. Its heartbeats tell when that is over.
  void NoteTorn(std::string_view node_id);

 private:
  Peer PeerOfLocked(std::string_view node_id) REQUIRES(mutex_);
  void RebuildViewLocked() REQUIRES(mutex_);
  void FollowClocksLocked() REQUIRES(mutex_);
  void PresumeLostBehindLocked() REQUIRES(mutex_);
  bool NoteRefusesWritesLocked(Peer peer, bool refuses) REQUIRES(mutex_);  // whether that is new
  bool IsPausedLocked() const REQUIRES(mutex_) { return paused_ || deps_.time.is_meeting(); }
  Topology WithOwnAddress(const Topology& topology) const;
  uint64_t InstallLocked(Topology topology) REQUIRES(mutex_);
  uint8_t DataFormatLocked() const REQUIRES(mutex_);
  void FinalizeLocked(uint8_t format) REQUIRES(mutex_);
  void EnterClusterLocked(Batch* batch) REQUIRES(mutex_);
  bool GetsVnodesBack(const Topology& next) const REQUIRES(mutex_);
  bool IsDisplacedNow(std::string_view record_key) const;

  const Deps deps_;
  const NodeInfo self_;
  const std::string replaces_;
  std::atomic<bool> stands_down_{false};
  std::atomic<bool> is_replaced_{false};
  std::atomic<uint64_t> filled_epoch_{0};
  std::atomic<uint64_t> clean_epoch_{0};
  std::atomic<bool> displaces_{false};  // the topology may
  std::atomic<uint64_t> view_version_{0};

  mutable Mutex mutex_;
  std::shared_ptr<const Topology> topology_ GUARDED_BY(mutex_);
  std::shared_ptr<const ClusterView> view_ GUARDED_BY(mutex_);
  std::vector<std::string> peer_ids_ GUARDED_BY(mutex_);  // by Peer
  PeerVersions peer_versions_ GUARDED_BY(mutex_);
  // Of the cluster that this node is about to join.
  uint8_t version_to_join_ GUARDED_BY(mutex_) = 0;
  uint8_t finalized_format_ GUARDED_BY(mutex_);
  bool is_new_ GUARDED_BY(mutex_);
  // Since it started. It may not have been told the format yet.
  bool has_joined_ GUARDED_BY(mutex_) = false;
  std::map<Peer, uint8_t> formats_to_join_ GUARDED_BY(mutex_);  // as told while this node is alone
  Liveness liveness_ GUARDED_BY(mutex_);
  std::vector<ClusterView::Cut> cuts_ GUARDED_BY(mutex_);
  std::vector<bool> aside_ GUARDED_BY(mutex_);  // by Peer: for its clock, when the view was made
  std::set<Peer> refuse_writes_ GUARDED_BY(mutex_);
  std::set<Peer> disk_trouble_ GUARDED_BY(mutex_);  // those of them that do so for their disks
  std::map<Peer, SyncState> sync_states_ GUARDED_BY(mutex_);
  bool paused_ GUARDED_BY(mutex_) = false;
};

}  // namespace kindred

#endif  // KINDRED_STATE_CLUSTER_STATE_H_
