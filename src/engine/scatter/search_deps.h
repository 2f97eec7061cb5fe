// What the searches of one loop use of the node. All of it outlives them.
#ifndef KINDRED_SCATTER_SEARCH_DEPS_H_
#define KINDRED_SCATTER_SEARCH_DEPS_H_

#include "cluster/roster_changes.h"
#include "loop/job_ids.h"
#include "loop/peer_timings.h"
#include "loop/record_loader.h"
#include "loop/rounds.h"
#include "loop/waits.h"
#include "primary/primaries.h"
#include "repair/pacer.h"
#include "routing/key_reader.h"
#include "routing/own_copy.h"
#include "routing/router.h"
#include "state/call_maker.h"

namespace kindred {

class Indexes;

struct SearchDeps {
  const Settings& settings;
  Store& store;
  Stripes& stripes;
  Primaries& primaries;
  DotClock& clock;
  const ClusterState& cluster;
  const DiskHealth& disk;
  const TimeoutExtension& timeout_extension;
  const Changes& changes;
  const CacheGenerations& generations;
  FlushWatermarks& flushes;
  Pacer& pacer;
  const CallMaker& calls;
  Indexes& indexes;
  JobIds& ids;
  Waits& waits;
  Rounds& rounds;
  RecordLoader& loader;
  const PeerTimings& timings;
  OwnCopy& own_copy;
  Router& router;
  KeyReader& reader;
  RosterChanges& roster_changes;
};

}  // namespace kindred

#endif  // KINDRED_SCATTER_SEARCH_DEPS_H_
