// Caches the key counts of the vnodes that this node does not store, so that INFO can cover the
// cluster without waiting. The counts are some seconds old, and are not updated while a vnode has
// no live replica or one does not answer. DBSIZE does not use them.
//
// Owned by loop 0's Node.
#ifndef KINDRED_LOOP_FAR_COUNTS_H_
#define KINDRED_LOOP_FAR_COUNTS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "loop/rounds.h"
#include "state/info_counters.h"

namespace kindred {

// The vnodes by their primary, which counts their keys. Nothing if one has no live replica.
std::optional<std::map<Peer, std::vector<uint32_t>>> VnodesByCounter(const ClusterView& view);

class FarCounts {
 public:
  // Both outlive it.
  FarCounts(InfoCounters& counters, Rounds& rounds) : counters_(counters), rounds_(rounds) {}

  // Begins a round every few seconds.
  void OnSecond(const Turn& turn);

 private:
  InfoCounters& counters_;
  Rounds& rounds_;
  uint64_t next_ms_ = 0;
  uint64_t round_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_LOOP_FAR_COUNTS_H_
