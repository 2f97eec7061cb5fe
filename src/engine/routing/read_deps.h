// What the KeyReader and its reads use of the node. All of it outlives them.
#ifndef KINDRED_ROUTING_READ_DEPS_H_
#define KINDRED_ROUTING_READ_DEPS_H_

#include "loop/job_ids.h"
#include "loop/peer_timings.h"
#include "loop/record_loader.h"
#include "loop/waits.h"
#include "primary/primaries.h"
#include "replica/changes.h"
#include "replica/hints.h"
#include "request/settings.h"
#include "routing/own_copy.h"
#include "routing/router.h"
#include "routing/step_joiner.h"
#include "state/cache_generations.h"
#include "state/cluster_state.h"
#include "state/dot_clock.h"
#include "state/flush_watermarks.h"
#include "state/stripes.h"
#include "state/timeout_extension.h"
#include "store/store.h"

namespace kindred {

struct ReadDeps {
  const Settings& settings;
  Store& store;
  Stripes& stripes;
  Primaries& primaries;
  DotClock& clock;
  ClusterState& cluster;
  const TimeoutExtension& timeout_extension;
  Changes& changes;
  CacheGenerations& generations;
  Hints& hints;
  FlushWatermarks& flushes;
  JobIds& ids;
  RecordLoader& loader;
  PeerTimings& timings;
  StepJoiner& step_joiner;
  OwnCopy& own_copy;
  Router& router;
  const CallMaker& calls;
  Waits& waits;
};

}  // namespace kindred

#endif  // KINDRED_ROUTING_READ_DEPS_H_
