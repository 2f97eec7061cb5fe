// Evicts keys while this node's data exceeds its limit (state/eviction.h). Each tick removes the
// excess, beginning with the keys that the policy ranks lowest (maintenance/victims.h).
//
// A key is deleted through its primary, like a client's DEL. The replicas therefore agree, and the
// tombstone is collected as usual (maintenance/settler.h).
//
// A node enforces its limit on all keys that it holds, whichever node is their primary. So the
// smallest limit among a key's replicas applies to all of them.
//
// A node that has returned still counts keys that were deleted or have expired meanwhile. It evicts
// and refuses nothing until its repair pass and a sweep have ended (maintenance/return_tracker.h).
//
// Each loop's Node has one. Only that of loop 0 is active.
#ifndef KINDRED_MAINTENANCE_EVICTOR_H_
#define KINDRED_MAINTENANCE_EVICTOR_H_

#include <cstdint>
#include <string>

#include "absl/container/flat_hash_map.h"
#include "loop/use_tracker.h"
#include "loop/waits.h"
#include "maintenance/kept_counter.h"
#include "maintenance/victims.h"
#include "request/operation.h"
#include "routing/frame_router.h"
#include "routing/own_copy.h"
#include "state/disk_health.h"
#include "state/eviction.h"
#include "state/flush_watermarks.h"
#include "state/stripes.h"
#include "store/store.h"

namespace kindred {

class Evictor {
 public:
  // All of them outlive it.
  struct Deps {
    Store& store;
    Stripes& stripes;
    const DiskHealth& disk;
    FlushWatermarks& flushes;
    Eviction& eviction;
    Pacer& pacer;
    Waits& waits;
    OwnCopy& own_copy;
    FrameRouter& frames;
    UseTracker& uses;
    const Settings& settings;
  };
  Evictor(const Deps& deps, uint64_t seed);

  void OnTick(const Turn& turn);
  bool idle() const { return going_.empty(); }

 private:
  using By = EvictionSettings::By;

  void Heed(const EvictionSettings& settings, const Turn& turn);
  void NoteSyncState(const Turn& turn);
  bool TakesAll(const Turn& turn) const;
  void TendUses(const Turn& turn);
  Eviction::Room FindRoom(const Turn& turn) const;
  uint64_t Excess() const;
  uint64_t Wanted(const Turn& turn) const;

  void OnVictimsFound(const Turn& turn);
  bool Go(const Turn& turn);
  // Has the key's primary delete it. OnEvicted hears what has come of it, maybe at once.
  void EvictKey(const std::string& record_key, const Turn& turn);
  void OnEvicted(const std::string& record_key, bool is_gone);

  const Deps deps_;
  KeptCounter counter_;
  Victims victims_;
  EvictionSettings settings_;
  uint64_t heeded_ms_ = 0;       // since when they hold
  uint64_t stale_since_ms_ = 0;  // the totals may be too high; 0: they are right

  uint64_t started_ms_ = 0;
  uint64_t size_uses_ms_ = 0;

  size_t may_evict_ = 0;  // until the next tick, so that no client waits long for it

  absl::flat_hash_map<std::string, size_t> going_;  // bytes, by record key
  uint64_t going_bytes_ = 0;
  uint64_t now_ms_ = 0;
  uint64_t room_ms_ = 0;     // when there was some,
  uint64_t gone_ms_ = 0;     // and when a key went
  uint64_t gone_bytes_ = 0;  // that the disk has not been told to free
};

}  // namespace kindred

#endif  // KINDRED_MAINTENANCE_EVICTOR_H_
