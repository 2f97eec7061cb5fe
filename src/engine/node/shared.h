// Owns what all loops of one process share. Made once, by the edge or the simulator, before the
// first Node. The layers below node/ do not know it: each object there is handed the members that
// it uses.
//
// Any thread. Each part has its own lock; which may be taken under which:
// docs/internals/architecture.md, "Threads".
#ifndef KINDRED_NODE_SHARED_H_
#define KINDRED_NODE_SHARED_H_

#include <functional>
#include <string>
#include <string_view>

#include "channels/channel_directory.h"
#include "maintenance/contacts.h"
#include "maintenance/hint_holders.h"
#include "message/link_backlog.h"
#include "primary/primaries.h"
#include "repair/pacer.h"
#include "repair/requested_repair.h"
#include "replica/changes.h"
#include "replica/hints.h"
#include "replica/leases.h"
#include "request/holds.h"
#include "request/internal_commands.h"
#include "request/settings.h"
#include "rollback/rollback_guard.h"
#include "roster/current_roster.h"
#include "routing/contended_keys.h"
#include "script/scripts.h"
#include "script/slow_scripts.h"
#include "snapshot/held_snapshots.h"
#include "state/cache_generations.h"
#include "state/call_maker.h"
#include "state/cluster_state.h"
#include "state/cluster_time.h"
#include "state/decisions.h"
#include "state/disk_health.h"
#include "state/dot_clock.h"
#include "state/event_feed.h"
#include "state/eviction.h"
#include "state/floors.h"
#include "state/flush_watermarks.h"
#include "state/identity.h"
#include "state/info_counters.h"
#include "state/known_nodes.h"
#include "state/lease_keeper.h"
#include "state/min_replicas.h"
#include "state/requested_change.h"
#include "state/stripes.h"
#include "state/timeout_extension.h"
#include "store/store.h"

namespace kindred {

class GroupQueue;
class Indexes;

class Shared {
 public:
  // `store` outlives it.
  // `commands`: that have keys; those that clients have, and what nodes give each other.
  Shared(const Settings& settings, Store& store, const Identity& identity,
         const CommandTable& commands = NodeCommands());
  Shared(const Shared&) = delete;
  ~Shared();

  const Settings& settings() const { return settings_; }
  const CommandTable& commands() const { return commands_; }
  Store& store() { return store_; }
  Changes& changes() { return changes_; }
  CacheGenerations& generations() { return generations_; }
  Leases& leases() { return leases_; }
  Hints& hints() { return hints_; }
  HintHolders& hint_holders() { return hint_holders_; }
  Contacts& contacts() { return contacts_; }
  TimeoutExtension& timeout_extension() { return timeout_extension_; }
  LinkBacklog& dialed_backlog() { return dialed_backlog_; }
  Pacer& pacer() { return pacer_; }
  Eviction& eviction() { return eviction_; }
  MinReplicas& min_replicas() { return min_replicas_; }
  Floors& floors() { return floors_; }
  KnownNodes& known_nodes() { return known_nodes_; }
  Decisions& decisions() { return decisions_; }
  InfoCounters& counters() { return counters_; }
  RequestedRepair& requested_repair() { return requested_repair_; }
  RequestedChange& requested_change() { return requested_change_; }
  Scripts& scripts() { return scripts_; }
  SlowScripts& slow_scripts() { return slow_scripts_; }
  ChannelDirectory& channels() { return channels_; }
  DotClock& clock() { return clock_; }
  DiskHealth& disk() { return disk_; }
  Stripes& stripes() { return stripes_; }
  ClusterTime& time() { return time_; }
  ClusterState& cluster() { return cluster_; }
  RollbackGuard& guard() { return guard_; }
  // As it was at the start (cluster/successor_vote.h).
  const std::string& stored_vote() const { return stored_vote_; }
  LeaseKeeper& lease_keeper() { return lease_keeper_; }
  EventFeed& events() { return events_; }
  FlushWatermarks& flushes() { return flushes_; }
  Holds& holds() { return holds_; }
  CurrentRoster& roster() { return roster_; }
  CallMaker& calls() { return calls_; }
  Primaries& primaries() { return primaries_; }
  HeldSnapshots& snapshots() { return snapshots_; }
  Indexes& indexes() { return *indexes_; }
  GroupQueue& transactions() { return *transactions_; }
  ContendedKeys& contended_keys() { return contended_keys_; }
  // Answers a question of KINDRED REPORT, or one for a client (session/member_questions.h).
  // Set before the loops run, by whoever has clients.
  std::function<std::string(std::string_view question, Peer from, uint64_t now_ms)> report =
      [](std::string_view, Peer, uint64_t) { return std::string(); };

 private:
  const Settings settings_;
  const CommandTable& commands_;
  Store& store_;
  // Each is handed only some of those before it.
  Changes changes_;
  CacheGenerations generations_;
  Leases leases_;
  Hints hints_;
  HintHolders hint_holders_;
  Contacts contacts_;
  TimeoutExtension timeout_extension_;
  LinkBacklog dialed_backlog_;
  Pacer pacer_;
  Eviction eviction_;
  Floors floors_;
  KnownNodes known_nodes_;
  Decisions decisions_;
  InfoCounters counters_;
  RequestedRepair requested_repair_;
  RequestedChange requested_change_;
  Scripts scripts_;
  SlowScripts slow_scripts_;
  ChannelDirectory channels_;
  DotClock clock_;
  DiskHealth disk_;
  Stripes stripes_;
  ClusterTime time_;
  ClusterState cluster_;
  RollbackGuard guard_;
  const std::string stored_vote_;
  LeaseKeeper lease_keeper_;
  EventFeed events_;
  Holds holds_;
  FlushWatermarks flushes_;
  CurrentRoster roster_;
  MinReplicas min_replicas_{roster_.refuses_writes()};
  CallMaker calls_;
  Primaries primaries_;
  HeldSnapshots snapshots_{settings_, store_};
  const std::unique_ptr<Indexes> indexes_;
  const std::unique_ptr<GroupQueue> transactions_;
  ContendedKeys contended_keys_;
};

// What an orderly stop leaves: the next start goes on as the same actor, if it may.
Batch LastBatch(Shared& shared);

}  // namespace kindred

#endif  // KINDRED_NODE_SHARED_H_
