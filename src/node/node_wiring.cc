// What each part of a loop is handed: parts of Shared, and those of the same loop that come before
// it.
#include "node/node.h"
#include "state/kept_wishes.h"

namespace kindred {

Node::Node(Shared& shared, uint32_t loop, uint64_t seed)
    : shared_(shared),
      loop_(loop),
      view_(shared.cluster()),
      ids_(loop),
      waits_(ids_),
      loader_(shared.stripes(), shared.clock(), shared.lease_keeper(), outbox_),
      timings_(shared.settings(), [this](Peer peer, const Turn& turn) { members_.SendHeartbeat(peer, turn); }),
      held_leases_({shared.settings(), shared.store(), shared.clock(), shared.disk(), shared.steps(), shared.leases()}),
      own_copy_({shared.settings(), shared.store(), shared.stripes(), shared.primaries(), shared.disk(), shared.calls(), shared.events(), loader_, held_leases_}),
      router_({shared.settings(), shared.store(), shared.stripes(), shared.primaries(), shared.clock(), shared.cluster(), shared.patience(), ids_, waits_, loader_, timings_}),
      reader_({shared.settings(), shared.store(), shared.stripes(), shared.primaries(), shared.clock(), shared.cluster(), shared.patience(), shared.changes(), shared.steps(), shared.hints(), shared.flushes(), ids_, loader_, timings_, own_copy_, router_}),
      concluder_({shared.settings(), shared.stripes(), shared.primaries(), shared.decisions(), loader_, waits_, router_, reader_}),
      keyspace_({shared.settings(), shared.store(), shared.stripes(), shared.clock(), shared.disk(), shared.patience(), shared.leases(), shared.flushes(), shared.events(), waits_, concluder_}, seed),
      coordinator_({shared.settings(), shared.commands(), shared.store(), shared.stripes(), shared.clock(), shared.cluster(), shared.time(), shared.disk(), shared.patience(), shared.flushes(), shared.eviction(), shared.min_replicas(), shared.calls(), shared.scripts(), shared.slow_scripts(), shared.channels(), shared.events(), view_, ids_, waits_, loader_, timings_, own_copy_, router_, reader_, concluder_, keyspace_}),
      far_counts_(shared.counters()),
      sweeper_({shared.settings(), shared.store(), shared.stripes(), shared.cluster(), shared.disk(), shared.decisions(), shared.eviction(), shared.channels(), shared.events(), shared.counters(), waits_, loader_, router_}),
      evictor_({shared.store(), shared.stripes(), shared.disk(), shared.flushes(), shared.eviction(), waits_, own_copy_, router_}),
      healer_({shared.settings(), shared.store(), shared.stripes(), shared.clock(), shared.cluster(), shared.flushes(), shared.counters(), shared.requested_repair(), outbox_, waits_, reader_}, loop),
      settler_({shared.settings(), shared.stripes(), shared.clock(), shared.disk(), shared.hints(), shared.floors(), shared.counters(), loader_}),
      hint_keeper_({shared.settings(), shared.stripes(), shared.clock(), shared.cluster(), shared.disk(), shared.hints(), shared.flushes(), loader_}),
      cleaner_({shared.store(), shared.stripes(), shared.cluster(), shared.disk(), waits_}),
      displaced_keys_({shared.settings(), shared.store(), shared.stripes(), shared.primaries(), shared.disk(), shared.hints(), shared.flushes(), waits_, loader_}),
      members_({shared.settings(), shared.store(), shared.stripes(), shared.primaries(), shared.clock(), shared.cluster(), shared.time(), shared.leases(), shared.hints(), shared.flushes(), shared.decisions(), shared.roster(), shared.requested_change(), router_}, displaced_keys_),
      seeker_({shared.store(), shared.cluster(), members_}, seed),
      gossiper_({shared.stripes(), shared.cluster(), shared.disk(), shared.changes(), shared.hints(), shared.floors(), shared.known_nodes()}, seed),
      broadcast_(loop),
      roster_changes_({shared.settings(), shared.store(), shared.stripes(), shared.clock(), shared.roster(), loader_, router_, seeker_, broadcast_}),
      script_library_({shared.store(), shared.clock(), shared.roster(), shared.scripts(), shared.slow_scripts(), broadcast_, roster_changes_}),
      announcer_(shared.channels(), loop, shared.changes().life()),
      publisher_(shared.channels(), loop) {
  if (loop == 0) RestoreWishes(shared.channels(), shared.cluster(), shared.store());
}

Node::~Node() = default;

}  // namespace kindred
