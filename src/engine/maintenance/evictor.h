// Evicts keys while this node's data exceeds its limit (state/eviction.h). Each tick removes the
// excess, beginning with the keys that the policy ranks lowest (maintenance/victims.h).
//
// Clients read from all replicas, so the others are first asked how much the candidates are used. A
// key is then deleted through its primary, like a client's DEL. The replicas therefore agree, and
// the tombstone is collected as usual (maintenance/settler.h).
//
//     this node                          each other replica
//       |--- UseAsk keys ------------------->|
//       |<-- UseTell what they are worth ----|
//       |
//       |--- _evict key ---> its primary, which may be this node
//
// A node enforces its limit on all keys that it holds, whichever node is their primary. So the
// smallest limit among a key's replicas applies to all of them.
//
// A node that has returned still counts keys that were deleted or have expired meanwhile. It evicts
// and refuses nothing until its repair pass and a sweep have ended (maintenance/return_tracker.h).
//
// Each loop's Node has one, which answers others; that of loop 0 evicts.
#ifndef KINDRED_MAINTENANCE_EVICTOR_H_
#define KINDRED_MAINTENANCE_EVICTOR_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "cache/key_uses.h"
#include "loop/waits.h"
#include "maintenance/kept_counter.h"
#include "maintenance/victims.h"
#include "message/keyspace_messages.h"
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
    const Settings& settings;
  };
  explicit Evictor(const Deps& deps);

  void OnTick(const Turn& turn);
  void OnUseAsk(LinkId link, const UseAsk& ask, const Turn& turn);
  void OnUseTell(Peer from, const UseTell& tell, const Turn& turn);

 private:
  using By = EvictionSettings::By;

  void Heed(const EvictionSettings& settings, const Turn& turn);
  void NoteSyncState(const Turn& turn);
  bool TakesAll(const Turn& turn) const;
  void CountUses(const Turn& turn);
  Eviction::Room FindRoom(const Turn& turn) const;
  uint64_t Excess() const;
  uint64_t Wanted(const Turn& turn) const;

  void OnVictimsFound(const Turn& turn);
  bool Go(const Turn& turn);
  bool Ask(const Turn& turn);
  void Spare(const Turn& turn);
  bool Evict(const Turn& turn);
  // Has the key's primary delete it. OnEvicted hears what has come of it, maybe at once.
  void EvictKey(const std::string& record_key, const Turn& turn);
  void OnEvicted(const std::string& record_key, bool is_gone);

  const Deps deps_;
  KeptCounter counter_;
  Victims victims_;
  EvictionSettings settings_;
  uint64_t heeded_ms_ = 0;       // since when they hold
  uint64_t stale_since_ms_ = 0;  // the totals may be too high; 0: they are right

  KeyUses::By counted_by_ = KeyUses::By::kNothing;
  By asked_by_ = By::kNothing;  // another node counts on it
  uint64_t asked_until_ms_ = 0;
  uint64_t count_uses_ms_ = 0;

  size_t may_evict_ = 0;              // until the next tick, so that no client waits long for it
  std::vector<Victims::Key> chosen_;  // some more than are to go
  size_t to_go_ = 0;
  uint32_t spared_above_ = 0;  // this worth
  uint64_t last_ask_ = 0;
  std::map<Peer, std::vector<uint32_t>> asked_;  // the candidates that each peer has yet to rate
  uint64_t asked_ms_ = 0;
  uint64_t in_vain_ms_ = 0;  // spent on the last asks, which have found hardly a key to evict

  absl::flat_hash_map<std::string, size_t> going_;  // bytes, by record key
  uint64_t going_bytes_ = 0;
  uint64_t now_ms_ = 0;
  uint64_t room_ms_ = 0;     // when there was some,
  uint64_t gone_ms_ = 0;     // and when a key went
  uint64_t gone_bytes_ = 0;  // that the disk has not been told to free
};

}  // namespace kindred

#endif  // KINDRED_MAINTENANCE_EVICTOR_H_
