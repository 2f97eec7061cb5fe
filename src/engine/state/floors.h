// The *floor* of a vnode is the watermark of its tombstone collection (maintenance/settler.h). Only
// stalled floors are recorded here. A floor stalls while a replica is down, does not count, or
// keeps differing from the others. Tombstones then accumulate above it.
//
// Any thread.
#ifndef KINDRED_STATE_FLOORS_H_
#define KINDRED_STATE_FLOORS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>

#include "base/mutex.h"
#include "message/outbox.h"
#include "request/cluster_view.h"
#include "state/stripes.h"

namespace kindred {

class Floors {
 public:
  struct Floor {
    uint64_t at_ms = 0;
    std::optional<Peer> refused_by;  // the node that did not confirm a tombstone
  };

  // Tombstones from `at_ms` on cannot be collected yet.
  void Hold(uint32_t vnode, uint64_t at_ms, std::optional<Peer> refused_by = {});
  void Release(uint32_t vnode);
  std::map<uint32_t, Floor> held() const;

  // Record keys of tombstones, and the mean size of a stored tombstone that follows from them.
  void NoteKeys(std::span<const std::string> keys);
  uint64_t TombstoneBytes() const;

 private:
  mutable Mutex mutex_;
  std::map<uint32_t, Floor> held_ GUARDED_BY(mutex_);  // by vnode
  uint64_t keys_ GUARDED_BY(mutex_) = 0;
  uint64_t key_bytes_ GUARDED_BY(mutex_) = 0;
};

struct HeldFloor {
  uint64_t at_ms = 0;
  std::optional<Peer> by;  // none: all nodes are reachable again, and collection will resume
};

// The oldest stalled floor of this node's vnodes. Releases the floors of vnodes without tombstones.
// REQUIRES: no stripe's lock is held.
std::optional<HeldFloor> OldestFloor(Floors& floors, Stripes& stripes, const ClusterView& view);

}  // namespace kindred

#endif  // KINDRED_STATE_FLOORS_H_
