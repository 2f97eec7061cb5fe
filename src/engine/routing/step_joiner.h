// Validates this node's records (state/cache_generations.h), so that they can be read under a
// lease. One record is validated when a quorum read finds it equal. A whole vnode is validated when
// its Merkle root equals that of the vouching replica, which also covers absent and uncached keys.
//
// Once reads have missed in several vnodes, as after a start or a failover, all vnodes are
// validated in the background. That *sweep* shares its messages and syncs among many vnodes, while
// each would otherwise cost some reads a round trip.
//
// Owned by its loop. Tell, Joins and WantWhole: REQUIRES: the lock of the vnode's stripe.
#ifndef KINDRED_ROUTING_STEP_JOINER_H_
#define KINDRED_ROUTING_STEP_JOINER_H_

#include <cstdint>
#include <optional>
#include <span>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/container/inlined_vector.h"
#include "primary/primaries.h"
#include "replica/changes.h"
#include "request/settings.h"
#include "request/turn.h"
#include "state/cache_generations.h"
#include "state/dot_clock.h"
#include "state/stripes.h"

namespace kindred {

class StepJoiner {
 public:
  // All of them outlive it.
  struct Deps {
    const Settings& settings;
    Stripes& stripes;
    Primaries& primaries;
    DotClock& clock;
    Changes& changes;
    CacheGenerations& generations;
  };

  explicit StepJoiner(const Deps& deps);

  // The state that a replica with an equal copy needs to validate it.
  Step Tell(Peer to, uint32_t vnode, const Turn& turn);
  // Whether a copy that is equal at these replicas is valid in `step`, the vnode's generation when
  // they were asked.
  bool Joins(uint32_t vnode, uint64_t step, std::span<const std::pair<Peer, Step>> told,
             const Turn& turn);

  // A lease did not cover a read of the vnode.
  void WantWhole(uint32_t vnode, const Turn& turn);
  void OnAsk(Peer from, LinkId link, const StepAsk& ask, const Turn& turn);
  void OnTell(Peer from, const StepTell& tell, const Turn& turn);
  void OnTick(const Turn& turn);

 private:
  struct Asked {
    uint64_t id = 0;
    uint64_t step = 0;
    uint64_t again_ms = 0;
    uint32_t times = 0;  // since the last validation
  };

  std::optional<uint64_t> RootOf(uint32_t vnode, const Turn& turn);
  bool MayAsk(uint32_t vnode, const Turn& turn) const;
  void AskForRoot(uint32_t vnode, const Turn& turn);
  void NoteMiss(uint32_t vnode, const Turn& turn);

  const Deps deps_;
  uint64_t last_id_ = 0;
  absl::flat_hash_map<uint32_t, Asked> asked_;  // by vnode
  absl::InlinedVector<uint32_t, 8> missed_;     // the vnodes in which reads have missed lately,
  uint64_t missed_until_ms_ = 0;                // and when they are forgotten
  struct {
    uint32_t vnode = 0;  // the last that it has looked at
    uint32_t left = 0;   // vnodes, of all its passes
    uint64_t again_ms = 0;
  } sweep_;
};

}  // namespace kindred

#endif  // KINDRED_ROUTING_STEP_JOINER_H_
