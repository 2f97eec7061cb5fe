// What a primary and the objects of its batches use of the node. All of it outlives them.
#ifndef KINDRED_PROPOSER_PRIMARY_DEPS_H_
#define KINDRED_PROPOSER_PRIMARY_DEPS_H_

#include "channels/channel_directory.h"
#include "replica/changes.h"
#include "replica/hints.h"
#include "replica/leases.h"
#include "request/holds.h"
#include "request/settings.h"
#include "script/scripts.h"
#include "state/cache_generations.h"
#include "state/call_maker.h"
#include "state/cluster_state.h"
#include "state/decisions.h"
#include "state/disk_health.h"
#include "state/dot_clock.h"
#include "state/event_feed.h"
#include "state/lease_keeper.h"
#include "state/stripes.h"
#include "state/timeout_extension.h"
#include "store/store.h"

namespace kindred {

struct PrimaryDeps {
  const Settings& settings;
  Store& store;
  Stripes& stripes;
  DotClock& clock;
  ClusterState& cluster;
  const DiskHealth& disk;
  const TimeoutExtension& timeout_extension;
  Changes& changes;
  CacheGenerations& generations;
  Leases& leases;
  LeaseKeeper& lease_keeper;
  Hints& hints;
  const Holds& holds;
  Decisions& decisions;
  const CallMaker& calls;
  Scripts& scripts;
  ChannelDirectory& channels;
  EventFeed& events;
};

}  // namespace kindred

#endif  // KINDRED_PROPOSER_PRIMARY_DEPS_H_
