#include "node/shared.h"

#include <algorithm>
#include <iterator>
#include <mutex>
#include <utility>

#include "coordinator/group_queue.h"
#include "indexing/indexes.h"
#include "state/boot.h"

namespace kindred {

Shared::Shared(const Settings& settings, Store& store, const Identity& identity,
               const CommandTable& commands)
    : settings_(settings),
      commands_(commands),
      store_(store),
      changes_(identity.life, settings.missed_keys_bytes_max),
      leases_(settings.lease_ms,
              identity.lived_before && !Sabotaged(settings.rules.leases_hold_starts),
              Leases::LongestMs(identity.topology.HasSites())),
      hints_(store, {settings.hint_bytes_max, settings.hint_window_ms}),
      hint_holders_(settings_, store, hints_),
      contacts_(settings.suspect_after_ms),
      decisions_(settings.loops),
      clock_(identity.actor, identity.clock, NamedAheadMaxMs(settings),
             identity.topology.nodes().size() <= 1),
      disk_(store, settings.hedge_ms_max),
      stripes_(settings_, store, identity),
      time_(settings_, store, clock_),
      cluster_({settings_, store, stripes_, time_, generations_, disk_, timeout_extension_},
               identity),
      guard_(settings_, store, cluster_, identity),
      stored_vote_(identity.successor_vote),
      lease_keeper_(settings_, changes_, generations_, leases_),
      events_(settings_.rules, cluster_, channels_, scripts_),
      holds_(store, settings_.rules, *cluster_.view()),
      flushes_({store, stripes_, clock_, hints_, events_, holds_}, identity),
      roster_({store, clock_, cluster_, scripts_}, identity.roster),
      calls_(settings_, time_, eviction_, stripes_, clock_, flushes_),
      primaries_({settings_, store_, stripes_, clock_, cluster_, disk_, timeout_extension_,
                  changes_, generations_, leases_, lease_keeper_, hints_, holds_, decisions_,
                  calls_, scripts_, channels_, events_}),
      indexes_(std::make_unique<Indexes>(
          Indexes::Deps{settings_, store, stripes_, flushes_, roster_}, identity.topology)),
      transactions_(std::make_unique<GroupQueue>(settings_)) {
  eviction_.set_active_expiry(settings.active_expiry);
  pacer_.set_rate_bytes(settings.move_rate_bytes);
  scripts_.set_commands(commands_);
  scripts_.set_libraries(identity.roster.functions());
  for (uint32_t index = 0; index < stripes_.size(); ++index) {
    std::lock_guard lock(stripes_[index].mutex());
    stripes_[index].taken_writes().Follow([this] { return channels_.wanted_events(); });
  }
}

Shared::~Shared() = default;

Batch LastBatch(Shared& shared) {
  bool has_unknown = false;

  for (uint32_t index = 0; index < shared.stripes().size(); ++index) {
    Stripe& stripe = shared.stripes()[index];
    std::lock_guard lock(stripe.mutex());
    has_unknown = has_unknown || shared.primaries()[index].HasUnknown();
  }
  return has_unknown ? Batch() : CleanShutdownBatch(shared.clock().last());
}

}  // namespace kindred
