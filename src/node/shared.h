// What all loops of one process share: the settings, the store, the stripes, the cluster view, the
// clock and the knowledge of which guarded versions are decided. Made once, by the edge or the
// simulator, before the first Node.
//
// Threads: a stripe has its own lock, which guards its primary as well; the clock has its own; the
// cluster's state is guarded by mutex_, and read through the view, an immutable snapshot. Which may
// be taken under which: docs/architecture.md, "Threads".
#ifndef KINDRED_NODE_SHARED_H_
#define KINDRED_NODE_SHARED_H_

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "channels/channel_directory.h"
#include "channels/event_delivery.h"
#include "membership/cluster_clock.h"
#include "membership/liveness.h"
#include "membership/peer_versions.h"
#include "membership/roster.h"
#include "merkle/saved_digests.h"
#include "node/cluster_view.h"
#include "node/decisions.h"
#include "node/dot_clock.h"
#include "node/eviction.h"
#include "node/floors.h"
#include "node/internal_commands.h"
#include "node/known_nodes.h"
#include "node/min_replicas.h"
#include "node/patience.h"
#include "node/primary.h"
#include "node/requested_change.h"
#include "node/settings.h"
#include "node/steps.h"
#include "repair/requested_repair.h"
#include "replica/changes.h"
#include "replica/hints.h"
#include "replica/leases.h"
#include "replica/stripe.h"
#include "script/scripts.h"
#include "script/slow_scripts.h"
#include "store/store.h"

namespace kindred {

// What a node is after its start: read from its directory or drawn (node/boot.h).
struct Identity {
  NodeInfo self;
  Topology topology;
  uint64_t actor = 0;
  uint64_t clock = 0;         // no time up to this is named again; the wall clock has no part in it
  uint64_t life = 0;          // larger than that of the node's life before
  bool lived_before = false;  // this is not its first start
  std::string replaces;       // whose place it wants to take when it joins (Members::JoinAsk)
  std::array<uint64_t, Stripe::kDatabases> flushed{};
  std::vector<std::pair<uint32_t, Grant>> grants;     // by vnode
  std::vector<std::pair<uint32_t, uint64_t>> fences;  // likewise
  std::vector<UndecidedGroup> groups;
  Roster roster;
  PeerVersions peer_versions;
  SavedDigests digests;  // that still hold
};

class Shared {
 public:
  // A stripe's replica and primary, under the stripe's lock.
  struct StripeAndPrimary {
    StripeAndPrimary(Store& store, CacheBudget& budget, Shared& shared, uint32_t index)
        : stripe(store, budget), primary(stripe, shared, index) {}
    Stripe stripe;
    Primary primary;
  };

  // `store` outlives it.
  // `commands`: that have keys; those that clients have, and what nodes give each other.
  Shared(const Settings& settings, Store& store, const Identity& identity,
         const CommandTable& commands = NodeCommands());
  ~Shared();
  Shared(const Shared&) = delete;

  const Settings& settings() const { return settings_; }
  const CommandTable& commands() const { return commands_; }
  Store& store() { return store_; }
  uint64_t last_sequence() const { return store_.last_sequence(); }
  DotClock& clock() { return clock_; }
  uint64_t actor() const { return clock_.actor(); }
  const std::string& self_id() const { return self_.id; }

  uint32_t StripeOf(uint32_t vnode) const { return vnode % settings_.stripes; }
  StripeAndPrimary& stripe(uint32_t index) { return *stripes_[index]; }
  uint32_t stripes() const { return settings_.stripes; }
  CacheBudget& cache_budget() { return cache_budget_; }
  // What an orderly stop leaves: the next start goes on as the same actor, if it may.
  Batch LastBatch();
  // Which loop's links carry the writes of a stripe, its grants and its repairs. Writes to a key
  // may come from any loop, and would overtake each other on the links of several.
  uint32_t LaneOf(uint32_t stripe) const { return stripe % settings_.loops; }
  uint32_t LaneOfVnode(uint32_t vnode) const { return LaneOf(StripeOf(vnode)); }

  // The latest snapshot; `version` is cheap to compare first.
  std::shared_ptr<const ClusterView> view() const;
  uint64_t view_version() const { return view_version_.load(std::memory_order_acquire); }

  // What other replicas may not know of, and which records are in step with theirs.
  Changes& changes() { return changes_; }
  Steps& steps() { return steps_; }
  void NoteChange(uint32_t vnode) {
    changes_.Note(vnode);
    steps_.Leave(vnode);
  }

  // Whether copies of a version may go anywhere: of one that is not decided they could let a dead
  // write overtake a living one.
  bool MaySpread(const Version& version) {
    return !version.guarded || !settings_.rules.spread_decided_only ||
           clock_.IsDecided(version.dot, store_.durable());
  }

  // What it keeps for replicas that are away.
  Hints& hints() { return hints_; }

  // What this node has promised to readers.
  Leases& leases() { return leases_; }
  // Those who may read under a lease what was before the write.
  void AddReaders(const ReplicaSet& replicas, const Turn& turn, WriteTally* tally) {
    for (const Leases::Reader& reader : leases_.ReadersOf(replicas, turn.steady_us)) {
      tally->AddReader(reader.peer, reader.until_us);
    }
  }
  // Whether somebody but `to`, who is to be granted the vnode, may answer its records under a lease
  // that this node gave. REQUIRES: the stripe's lock, as below.
  bool IsLeased(const Stripe& stripe, uint32_t vnode, Peer to, const Turn& turn);
  // It is about to be granted: false, if it may not be yet. Who reads it is told.
  bool EndLeases(const Stripe& stripe, uint32_t vnode, Peer to, const Turn& turn);

  // The entry's record is the same at `from`, which has taken it as a guarded write or sent it as
  // one, when its standing was this. It is in step if that is all whose word it takes.
  void JoinStepAfterWrite(CachedRecord& entry, uint32_t vnode, const ClusterView& view, Peer from,
                          const Standing& standing) {
    const PeerList& vouchers = view.VouchersOf(vnode);
    if (vouchers.size() != 1 || vouchers.front() != from) return;
    const std::pair<Peer, Standing> told[] = {{from, standing}};
    if (const auto step = steps_.Join(vnode, view.version(), told)) entry.in_step = *step;
  }

  // Numbers a node: by its id once that is known.
  Peer PeerOf(std::string_view node_id);
  std::optional<std::string> IdOf(Peer peer) const;

  // Liveness, as links tell it.
  void OnLinkUp(Peer peer, uint32_t lane, uint64_t now_ms);
  void OnLinkDown(Peer peer, uint32_t lane);
  void OnHeard(Peer peer, uint32_t lane, uint64_t now_ms);
  void OnLivenessTick(uint64_t now_ms);
  // A node has told, on a link, which version of the peer protocol it speaks.
  void OnPeerVersion(std::string_view node_id, uint8_t version);

  // The members' clocks. Whose is off, or waits, counts as little as who is suspect.
  void OnWallClock(uint64_t wall_ms, uint64_t now_ms);  // this node's own
  void OnClocks(Peer from, const Clocks& told, uint64_t named, uint64_t now_ms);
  Clocks TellClocks(uint64_t asked_ms, uint64_t now_ms) const;
  struct OwnClock {
    ClusterClock::State state = ClusterClock::State::kRight;
    int64_t off_ms = 0;
  };
  OwnClock own_clock() const;
  // How far the cluster's time is ahead of the wall clocks, as these were set back.
  uint64_t set_back_ms() const { return set_back_ms_.load(std::memory_order_relaxed); }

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
  // it. Who is about to asks under the lock of its stripe. So who has seen such a topology, and has
  // had all of these locks since, knows that no such write begins here any more.
  bool IsDisplaced(std::string_view record_key) const {
    return displaces_.load(std::memory_order_acquire) && IsDisplacedNow(record_key);
  }
  // This node has all that it is to hold by this epoch (node/filler.h). In the place of a lost disk
  // it counts from now on.
  void EndFilling(uint64_t epoch);
  uint64_t filled_epoch() const { return filled_epoch_.load(std::memory_order_relaxed); }
  // It has nothing of vnodes that it does not hold by this epoch (node/cleaner.h).
  void set_clean_epoch(uint64_t epoch) { clean_epoch_.store(epoch, std::memory_order_relaxed); }
  uint64_t clean_epoch() const { return clean_epoch_.load(std::memory_order_relaxed); }
  bool is_clean() const { return clean_epoch() == view()->epoch(); }
  void NoteFilled() { filled_keys_.fetch_add(1, std::memory_order_relaxed); }
  uint64_t filled_keys() const { return filled_keys_.load(std::memory_order_relaxed); }
  const std::string& replaces() const { return replaces_; }
  // Another node has taken the place of this one, which is no member any more.
  void NoteReplaced() { is_replaced_.store(true, std::memory_order_relaxed); }
  bool is_replaced() const { return is_replaced_.load(std::memory_order_relaxed); }
  // Or it has left the cluster, and handed over all that it held.
  bool has_left() const;

  // Raises the flush watermark of these databases, a bit set, in all stripes at one moment. Until
  // then nothing later than `clock` was named or taken here: if that is not above the watermark,
  // then whatever was computed from what the flush ends has a dot that it ends as well.
  struct FlushedUpTo {
    uint64_t clock = 0;
    uint64_t after = 0;  // the sequence to wait for
  };
  FlushedUpTo Flush(uint16_t dbs, uint64_t time, uint64_t now_ms);
  std::vector<uint64_t> flushed() const;
  uint32_t flushes() const { return flushes_.load(std::memory_order_acquire); }  // in this life
  uint64_t flushed(uint8_t db) const { return flushed_[db].load(std::memory_order_acquire); }

  // The roster, and a number that grows with each change of it and is cheap to compare first.
  struct RosterSnapshot {
    std::shared_ptr<const Roster> roster;
    uint64_t generation = 0;
  };
  RosterSnapshot roster() const;
  uint64_t roster_generation() const { return roster_generation_.load(std::memory_order_acquire); }
  // What others are told of it. Nothing while this node is alone: whom it joins keeps his own.
  std::optional<RosterVersion> told_roster() const;
  // Makes the next version, stored in the same step, unless the roster has changed since
  // `generation`. Returns the batch's sequence.
  std::optional<uint64_t> ChangeRoster(uint64_t generation, std::string text, uint64_t now_ms);
  // Takes another's version if it is later than ours.
  void TakeRoster(Roster roster);
  // As a node that joins: takes the cluster's in the place of our own, even if that is later.
  void AdoptRoster(Roster roster);
  // A member has this version; and whether one has a later one than this node.
  void NoteRoster(const RosterVersion& version);
  bool lacks_roster() const;

  // Live keys of these vnodes, by database.
  std::vector<Counts::Number> CountKeys(const std::vector<uint32_t>& vnodes);
  // The same of all vnodes that this node does not hold (node/far_counts.h).
  void set_far_keys(const std::vector<Counts::Number>& by_db);
  std::vector<Counts::Number> far_keys() const;

  // Guarded writes have been sent: the others want to hear which are decided, sooner than by the
  // next heartbeat.
  void NoteGuardedSent() { guarded_sent_.store(true, std::memory_order_relaxed); }
  bool TakeGuardedSent() { return guarded_sent_.exchange(false, std::memory_order_relaxed); }

  // Whether the sweeper runs, and how many expired keys it has buried here.
  void set_active_expiry(bool on) { active_expiry_.store(on, std::memory_order_relaxed); }
  bool active_expiry() const { return active_expiry_.load(std::memory_order_relaxed); }
  void NoteExpired() { expired_keys_.fetch_add(1, std::memory_order_relaxed); }
  uint64_t expired_keys() const { return expired_keys_.load(std::memory_order_relaxed); }

  // How many keys this node has found to differ between replicas, and mended; and how many vnodes
  // it has still to compare.
  void NoteHealed() { healed_keys_.fetch_add(1, std::memory_order_relaxed); }
  uint64_t healed_keys() const { return healed_keys_.load(std::memory_order_relaxed); }
  // How many keys were let go of here (node/settler.h).
  void NoteSettled(size_t n) { settled_keys_.fetch_add(n, std::memory_order_relaxed); }
  uint64_t settled_keys() const { return settled_keys_.load(std::memory_order_relaxed); }
  Floors& floors() { return floors_; }
  Decisions& decisions() { return decisions_; }
  KnownNodes& known_nodes() { return known_nodes_; }
  void set_vnodes_to_compare(size_t n) { to_compare_.store(n, std::memory_order_relaxed); }
  size_t vnodes_to_compare() const { return to_compare_.load(std::memory_order_relaxed); }

  // How much data there may be, and whether there is room for more.
  Eviction& eviction() { return eviction_; }
  MinReplicas& min_replicas() { return min_replicas_; }

  // A script has ended: who has subscribed gets what it has published, and the log what it has
  // said.
  void OnScriptEnded(const ScriptContext& script, uint32_t loop, Outbox* out);
  // Where a command is to write down what becomes of keys; null: nobody wants to hear of it.
  KeyEvents* ListenTo(KeyEvents* events) const {
    return channels_.wished() == 0 ? nullptr : events;
  }
  // It has taken effect (channels/change_feed.h).
  void TellEvents(const KeyEvents& events, uint64_t writer, uint32_t lane, Outbox* out);
  // A write with these events may or may not have taken effect: tells those that hold either way.
  void TellEventsOfUnknown(const KeyEvents& events, uint32_t lane, const Turn& turn);
  EventDelivery& event_delivery() { return event_delivery_; }
  // The same; null if no event can be told twice, or if some member would not drop the repeat.
  EventDelivery* DeliveryIn(const ClusterView& view) {
    return view.is_alone() || view.peer_version() < 23 ? nullptr : &event_delivery_;
  }
  // The scripts that this node knows, and those that take long.
  Scripts& scripts() { return scripts_; }
  SlowScripts& slow_scripts() { return slow_scripts_; }

  // Which clients, here and elsewhere, subscribe to what.
  ChannelDirectory& channels() { return channels_; }

  // A comparison of all that clients have asked for.
  RequestedRepair& requested_repair() { return requested_repair_; }
  RequestedChange& requested_change() { return requested_change_; }

  // A sync of the log has lately taken longer than the longest hedge: what can be had from other
  // replicas is not to wait for it.
  void WatchLog(uint64_t now_ms);
  bool log_is_slow(uint64_t now_ms) const {
    return now_ms < log_slow_until_ms_.load(std::memory_order_relaxed);
  }

  Patience& patience() { return patience_; }
  const Patience& patience() const { return patience_; }

  // The disk refuses: nothing can be written until it is well again. Set by the edge.
  void set_disk_failed(bool failed) { disk_failed_.store(failed, std::memory_order_release); }
  bool disk_failed() const { return disk_failed_.load(std::memory_order_acquire); }
  // There is little room left on it: what takes more is refused, and what is deleted is not.
  // Likewise.
  void set_disk_full(bool full) { disk_full_.store(full, std::memory_order_release); }
  bool disk_full() const { return disk_full_.load(std::memory_order_acquire); }
  // The process is about to end, or has just started: others are to be the primaries, while this
  // node takes what they write. It is told like a disk that refuses writes.
  void SetStandsDown(bool stands_down);
  bool stands_down() const { return stands_down_.load(std::memory_order_relaxed); }
  // Any of it at a peer, as that tells.
  void OnRefusesWrites(Peer peer, bool refuses);

 private:
  Peer PeerOfLocked(std::string_view node_id);
  void RebuildViewLocked();
  void TakeTimeLocked();
  bool NoteRefusesWritesLocked(Peer peer, bool refuses);  // whether that is new
  bool IsAsideLocked(Peer peer) const {
    return cluster_clock_.StateOf(peer) != ClusterClock::State::kRight;
  }
  bool IsPausedLocked() const { return paused_ || cluster_clock_.is_meeting(); }
  uint64_t StoreRosterLocked(Roster roster);
  Topology WithOwnAddress(const Topology& topology) const;
  uint64_t InstallLocked(Topology topology);
  void TellStripesWhetherAlone();
  bool GetsVnodesBack(const Topology& next) const;
  bool IsDisplacedNow(std::string_view record_key) const;

  const Settings settings_;
  const CommandTable& commands_;
  Store& store_;
  const NodeInfo self_;
  const std::string replaces_;
  DotClock clock_;
  Changes changes_;
  Steps steps_;
  Leases leases_;
  Hints hints_;
  CacheBudget cache_budget_;
  std::vector<std::unique_ptr<StripeAndPrimary>> stripes_;
  std::array<std::atomic<uint64_t>, Stripe::kDatabases + 1> flushed_{};  // the own one's stays 0
  std::atomic<uint32_t> flushes_{0};
  std::mutex flush_mutex_;                                   // one flush at a time
  std::array<uint64_t, Stripe::kDatabases> flush_clocks_{};  // guarded by flush_mutex_
  std::atomic<bool> disk_failed_{false};
  std::atomic<bool> disk_full_{false};
  std::atomic<bool> stands_down_{false};
  std::atomic<uint64_t> log_slow_until_ms_{0};
  Patience patience_;
  MinReplicas min_replicas_;
  std::atomic<bool> guarded_sent_{false};
  std::atomic<bool> active_expiry_;
  std::atomic<uint64_t> expired_keys_{0};
  std::atomic<uint64_t> healed_keys_{0};
  std::atomic<uint64_t> settled_keys_{0};
  std::atomic<uint64_t> filled_keys_{0};
  std::atomic<bool> is_replaced_{false};
  std::atomic<uint64_t> filled_epoch_{0};
  std::atomic<uint64_t> clean_epoch_{0};
  std::atomic<bool> displaces_{false};  // the topology may
  std::atomic<uint64_t> set_back_ms_{0};
  std::atomic<size_t> to_compare_{0};
  Eviction eviction_;  // these eight have their own locks
  Floors floors_;
  KnownNodes known_nodes_;
  Decisions decisions_;
  RequestedRepair requested_repair_;
  RequestedChange requested_change_;
  Scripts scripts_;
  SlowScripts slow_scripts_;
  ChannelDirectory channels_;
  EventDelivery event_delivery_{channels_, settings_.rules.resend_events,
                                settings_.rules.drop_repeats};

  mutable std::mutex mutex_;
  std::shared_ptr<const Topology> topology_;  // guarded by mutex_, as all below
  std::shared_ptr<const ClusterView> view_;
  std::vector<std::string> peer_ids_;  // by Peer
  PeerVersions peer_versions_;
  Liveness liveness_;
  ClusterClock cluster_clock_;
  std::vector<bool> aside_;       // by Peer: for its clock, when the view was made
  std::set<Peer> refuse_writes_;  // their disks do
  uint64_t note_time_ms_ = 0;
  bool paused_ = false;
  uint64_t watched_sequence_ = 0;  // not durable when it was last looked at, since
  uint64_t watched_since_ms_ = 0;
  std::shared_ptr<const Roster> roster_;
  RosterVersion roster_noted_;
  std::vector<Counts::Number> far_keys_ = std::vector<Counts::Number>(Stripe::kDatabases);
  std::atomic<uint64_t> view_version_{0};
  std::atomic<uint64_t> roster_generation_{1};
};

}  // namespace kindred

#endif  // KINDRED_NODE_SHARED_H_
