#ifndef KINDRED_METRICS_REDUNDANCY_H_
#define KINDRED_METRICS_REDUNDANCY_H_

// How many vnodes of the whole cluster lack copies, as one node sees it. A pure function.

#include <cstdint>

#include "request/cluster_view.h"

namespace kindred {

// A member behind a broken link is up: requests reach it through a third one.
inline bool IsMemberUp(const ClusterView& view, Peer peer) {
  return view.alive(peer) || (peer != kSelf && view.IsRelayed(peer));
}

struct Redundancy {
  uint32_t without_majority = 0;
  uint32_t short_of_copy = 0;  // A replica is down, or has lost its disk. Includes the former.
  uint32_t moving = 0;
};

Redundancy RedundancyOf(const ClusterView& view);

}  // namespace kindred

#endif  // KINDRED_METRICS_REDUNDANCY_H_
