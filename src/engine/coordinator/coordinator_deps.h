// What the Coordinator and its runs use of the node. All of it outlives them.
#ifndef KINDRED_COORDINATOR_COORDINATOR_DEPS_H_
#define KINDRED_COORDINATOR_COORDINATOR_DEPS_H_

#include "channels/channel_directory.h"
#include "command/table.h"
#include "coordinator/concluder.h"
#include "coordinator/keyspace.h"
#include "loop/job_ids.h"
#include "loop/loop_view.h"
#include "loop/peer_timings.h"
#include "loop/record_loader.h"
#include "loop/use_tracker.h"
#include "loop/waits.h"
#include "request/settings.h"
#include "routing/frame_router.h"
#include "routing/key_reader.h"
#include "routing/own_copy.h"
#include "routing/read_frames.h"
#include "routing/router.h"
#include "script/scripts.h"
#include "script/slow_scripts.h"
#include "state/call_maker.h"
#include "state/cluster_state.h"
#include "state/cluster_time.h"
#include "state/disk_health.h"
#include "state/dot_clock.h"
#include "state/event_feed.h"
#include "state/eviction.h"
#include "state/flush_watermarks.h"
#include "state/info_counters.h"
#include "state/min_replicas.h"
#include "state/stripes.h"
#include "state/timeout_extension.h"
#include "store/store.h"

namespace kindred {

class ContendedKeys;
class GlobalLock;
class GroupQueue;

struct CoordinatorDeps {
  const Settings& settings;
  const CommandTable& commands;
  Store& store;
  Stripes& stripes;
  DotClock& clock;
  ClusterState& cluster;
  const ClusterTime& time;
  const DiskHealth& disk;
  const TimeoutExtension& timeout_extension;
  FlushWatermarks& flushes;
  Eviction& eviction;
  const MinReplicas& min_replicas;
  const CallMaker& calls;
  Scripts& scripts;
  SlowScripts& slow_scripts;
  ChannelDirectory& channels;
  EventFeed& events;
  GroupQueue& transactions;
  ContendedKeys& contended;
  LoopView& view;
  JobIds& ids;
  Waits& waits;
  RecordLoader& loader;
  PeerTimings& timings;
  OwnCopy& own_copy;
  Router& router;
  FrameRouter& frames;
  ReplySender& replies;
  KeyReader& reader;
  ReadFrames& read_frames;
  Concluder& concluder;
  Keyspace& keyspace;
  GlobalLock& global_lock;
  InfoCounters& counters;
  UseTracker& uses;
};

}  // namespace kindred

#endif  // KINDRED_COORDINATOR_COORDINATOR_DEPS_H_
