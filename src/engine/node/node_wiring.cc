// The dependencies of each component of a loop: members of Shared, and earlier components of the
// same loop.
#include "coordinator/coordinator.h"
#include "node/node.h"
#include "scatter/search_service.h"
#include "state/stored_interests.h"

namespace kindred {

// Of the objects that the coordinator creates for a request, which keep only a reference.
struct Node::RunDeps {
  RunDeps(Shared& shared, Node& node)
      : record_fetch{shared.settings(), node.router_, node.reader_},
        script_requests{shared.commands(), shared.stripes(),      shared.clock(),  shared.time(),
                        shared.eviction(), shared.min_replicas(), shared.scripts()},
        computation{shared.settings(), shared.stripes(),      shared.cluster(), shared.calls(),
                    shared.scripts(),  shared.slow_scripts(), shared.events(),  node.own_copy_},
        commit_record{shared.settings(), shared.stripes(), shared.clock(), node.router_,
                      node.concluder_},
        transaction_run{shared.settings(),
                        shared.commands(),
                        shared.stripes(),
                        shared.clock(),
                        shared.timeout_extension(),
                        shared.flushes(),
                        shared.channels(),
                        shared.events(),
                        shared.contended_keys(),
                        node.ids_,
                        node.waits_,
                        node.own_copy_,
                        node.router_,
                        node.reader_,
                        node.keyspace_,
                        computation,
                        commit_record},
        transaction_starter{shared.settings(), shared.contended_keys(), transaction_run},
        locked_run{shared.stripes(),
                   shared.clock(),
                   shared.cluster(),
                   shared.disk(),
                   shared.timeout_extension(),
                   shared.events(),
                   node.waits_,
                   node.loader_,
                   node.router_,
                   computation},
        query_run{shared.commands(), node.view_, node.keyspace_},
        key_discovery{shared.store(), shared.stripes(), shared.cluster(),      shared.flushes(),
                      shared.calls(), shared.scripts(), shared.slow_scripts(), node.waits_,
                      record_fetch,   query_run},
        compound_executor{shared.settings(),     shared.clock(), shared.scripts(),
                          shared.transactions(), node.ids_,      node.router_,
                          node.holder_,          locked_run,     query_run,
                          key_discovery},
        local_read_run{shared.events(), node.waits_, record_fetch, computation, compound_executor},
        staged_run{shared.settings(), shared.clock(),   shared.cluster(), shared.flushes(),
                   shared.calls(),    shared.events(),  node.waits_,      node.router_,
                   shared.counters(), shared.stripes(), record_fetch,     compound_executor} {}
  RunDeps(const RunDeps&) = delete;

  const RecordFetch::Deps record_fetch;
  const ScriptRequestDeps script_requests;
  const Computation::Deps computation;
  const CommitRecord::Deps commit_record;
  const TransactionRun::Deps transaction_run;
  const TransactionStarter::Deps transaction_starter;
  const LockedRun::Deps locked_run;
  const QueryRun::Deps query_run;
  const KeyDiscovery::Deps key_discovery;
  const CompoundExecutor::Deps compound_executor;
  const LocalReadRun::Deps local_read_run;
  const StagedRun::Deps staged_run;
};

Node::Node(Shared& shared, uint32_t loop, uint64_t seed)
    : shared_(shared),
      loop_(loop),
      view_(shared.cluster()),
      ids_(loop),
      waits_(ids_),
      loader_(shared.stripes(), shared.clock(), shared.lease_keeper(), outbox_),
      frames_({shared.settings().rules, shared.stripes(), shared.clock(), shared.cluster(),
               shared.disk(), shared.flushes(), shared.holds(), shared.changes(),
               shared.generations(), shared.lease_keeper(), shared.counters(), loader_},
              [this](Peer from, LinkId link, Guarded write, const Turn& turn) {
                Dispatch(from, link, std::move(write), turn);
              }),
      timings_(shared.settings(),
               [this](Peer peer, const Turn& turn) { members_.SendHeartbeat(peer, turn); }),
      held_leases_({shared.settings(), shared.store(), shared.clock(), shared.disk(),
                    shared.generations(), shared.leases()}),
      step_joiner_({shared.settings(), shared.stripes(), shared.primaries(), shared.clock(),
                    shared.changes(), shared.generations()}),
      own_copy_({shared.settings(), shared.store(), shared.stripes(), shared.primaries(),
                 shared.disk(), shared.calls(), shared.events(), loader_, held_leases_,
                 step_joiner_, shared.decisions()}),
      router_({shared.settings(), shared.store(), shared.stripes(), shared.primaries(),
               shared.clock(), shared.cluster(), shared.timeout_extension(), shared.disk(),
               shared.counters(), ids_, waits_, rounds_, loader_, timings_, own_copy_, reader_}),
      replies_(shared.store(), shared.clock()),
      frame_router_(
          {shared.settings(), shared.commands(), shared.stripes(), shared.primaries(),
           shared.clock(), shared.cluster(), shared.eviction(), ids_, loader_, own_copy_, router_,
           replies_},
          [this](Job job, const Turn& turn) { forwards_.RunForPeer(std::move(job), turn); }),
      reader_({shared.settings(), shared.store(), shared.stripes(), shared.primaries(),
               shared.clock(), shared.cluster(), shared.timeout_extension(), shared.changes(),
               shared.generations(), shared.hints(), shared.flushes(), ids_, loader_, timings_,
               step_joiner_, own_copy_, router_, shared.calls(), waits_}),
      forwards_({shared.settings(), shared.commands(), shared.stripes(), shared.clock(),
                 shared.eviction(), timings_, router_, frame_router_, replies_, reader_}),
      holder_({shared.settings(), shared.store(), shared.stripes(), shared.primaries(),
               shared.clock(), shared.cluster(), shared.timeout_extension(), shared.leases(),
               shared.changes(), shared.flushes(), shared.holds(), waits_, rounds_, router_}),
      concluder_({shared.settings(), shared.stripes(), shared.primaries(), shared.decisions(),
                  shared.holds(), loader_, waits_, router_, reader_}),
      keyspace_(
          {shared.settings(), shared.store(), shared.stripes(), shared.clock(), shared.disk(),
           shared.flushes(), waits_, rounds_, concluder_, own_copy_, reader_, shared.generations()},
          seed),
      run_deps_(std::make_unique<RunDeps>(shared, *this)),
      coordinator_(std::make_unique<Coordinator>(
          Coordinator::Deps{shared.settings(), shared.store(), shared.stripes(), shared.cluster(),
                            shared.events(), shared.transactions(), ids_, waits_, own_copy_,
                            router_, frame_router_, reader_, read_frames_, uses_,
                            run_deps_->script_requests, run_deps_->transaction_starter,
                            run_deps_->compound_executor, run_deps_->local_read_run,
                            run_deps_->staged_run},
          loop)),
      far_counts_(shared.counters(), rounds_),
      snapshot_rounds_({shared.snapshots(), shared.pacer(), rounds_, waits_}),
      snapshots_({shared.settings(), shared.clock(), shared.time(), ids_, snapshot_rounds_}),
      garbage_throttle_({shared.stripes(), shared.eviction(), shared.counters()}),
      sweeper_({shared.settings(), shared.store(), shared.stripes(), shared.cluster(),
                shared.disk(), shared.decisions(), shared.eviction(), shared.channels(),
                shared.events(), shared.counters(), waits_, loader_, router_, garbage_throttle_}),
      reaper_({shared.settings(), shared.store(), shared.stripes(), shared.flushes(),
               shared.counters(), waits_, router_},
              garbage_throttle_),
      evictor_(
          {shared.store(), shared.stripes(), shared.disk(), shared.flushes(), shared.eviction(),
           shared.pacer(), waits_, own_copy_, frame_router_, uses_, shared.settings()},
          seed),
      healer_({shared.settings(), shared.store(), shared.stripes(), shared.clock(),
               shared.cluster(), shared.disk(), shared.timeout_extension(), shared.pacer(),
               shared.lease_keeper(), shared.changes(), shared.flushes(), shared.counters(),
               shared.requested_repair(), shared.guard(), outbox_, waits_, reader_},
              loop),
      range_source_({shared.settings(), shared.store(), shared.stripes(), shared.clock(),
                     shared.flushes(), shared.pacer(), waits_}),
      settler_({shared.settings(), shared.stripes(), shared.clock(), shared.disk(),
                shared.changes().missed_writes(), shared.hints(), shared.hint_holders(),
                shared.floors(), shared.counters(), shared.store(), shared.guard(), loader_,
                waits_}),
      hint_keeper_({shared.settings(), shared.stripes(), shared.clock(), shared.cluster(),
                    shared.disk(), shared.hints(), shared.flushes(), loader_}),
      cleaner_({shared.store(), shared.stripes(), shared.primaries(), shared.cluster(),
                shared.disk(), shared.pacer(), waits_}),
      splitter_({shared.settings(), shared.store(), shared.stripes(), shared.cluster(),
                 shared.disk(), shared.pacer(), waits_}),
      displaced_keys_({shared.settings(), shared.store(), shared.stripes(), shared.primaries(),
                       shared.disk(), shared.hints(), shared.flushes(), shared.pacer(), waits_,
                       loader_}),
      members_(
          {shared.settings(), shared.store(), shared.stripes(), shared.clock(), shared.cluster(),
           shared.time(), shared.leases(), shared.hints(), shared.flushes(), shared.decisions(),
           shared.roster(), shared.requested_change(), shared.guard(), rounds_, holder_},
          displaced_keys_, shared.stored_vote()),
      seeker_({shared.store(), shared.cluster(), shared.guard(), members_, shared.settings().rules},
              seed),
      gossiper_({shared.stripes(), shared.cluster(), shared.disk(), shared.changes(),
                 shared.hints(), shared.floors(), shared.known_nodes()},
                seed),
      link_watcher_({shared.settings(), shared.cluster(), shared.timeout_extension(), timings_}),
      remover_({shared.cluster(), shared.known_nodes(), members_}),
      roster_changes_({shared.settings(), shared.store(), shared.stripes(), shared.clock(),
                       shared.roster(), loader_, router_, seeker_, rounds_}),
      script_library_({shared.store(), shared.clock(), shared.roster(), shared.scripts(),
                       shared.slow_scripts(), rounds_, roster_changes_}),
      announcer_(shared.channels(), loop, shared.changes().life()),
      publisher_(shared.channels(), loop),
      search_(std::make_unique<SearchService>(SearchDeps{shared.settings(),
                                                         shared.store(),
                                                         shared.stripes(),
                                                         shared.primaries(),
                                                         shared.clock(),
                                                         shared.cluster(),
                                                         shared.disk(),
                                                         shared.timeout_extension(),
                                                         shared.changes(),
                                                         shared.generations(),
                                                         shared.flushes(),
                                                         shared.pacer(),
                                                         shared.calls(),
                                                         shared.indexes(),
                                                         ids_,
                                                         waits_,
                                                         rounds_,
                                                         loader_,
                                                         timings_,
                                                         own_copy_,
                                                         router_,
                                                         reader_,
                                                         roster_changes_},
                                              loop)) {
  if (loop == 0) RestoreInterests(shared.channels(), shared.cluster(), shared.store());
  FollowHolds(0);  // those that were stored
}

Node::~Node() = default;

}  // namespace kindred
