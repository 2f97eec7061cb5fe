#ifndef KINDRED_REQUEST_REDUNDANCY_H_
#define KINDRED_REQUEST_REDUNDANCY_H_

// How many vnodes of the whole cluster lack copies, as one node sees it. Pure functions.

#include <cstdint>
#include <string>
#include <vector>

#include "request/cluster_view.h"

namespace kindred {

// A member behind a broken link is up: requests reach it through a third one.
inline bool IsMemberUp(const ClusterView& view, Peer peer) {
  return view.alive(peer) || (peer != kSelf && view.IsRelayed(peer));
}

// Its link has been down for a while, and no third node is known to reach it.
inline bool IsMemberGone(const ClusterView& view, Peer peer) {
  return view.gone(peer) && !view.IsRelayed(peer);
}

struct Redundancy {
  uint32_t without_majority = 0;
  uint32_t blocked_by_move = 0;  // Those of them whose present replicas have a majority.
  uint32_t short_of_copy = 0;    // A replica is down, or has lost its disk.
  uint32_t moving = 0;
};

Redundancy RedundancyOf(const ClusterView& view);
// The same if all members were up that are not gone.
Redundancy LastingRedundancyOf(const ClusterView& view);

// The ids of the members to which no link is up, not even through a third node.
std::vector<std::string> UnreachedMembers(const ClusterView& view);

}  // namespace kindred

#endif  // KINDRED_REQUEST_REDUNDANCY_H_
