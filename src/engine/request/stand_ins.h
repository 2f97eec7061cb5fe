// Who takes part in a request on a key of whose replicas no majority can be reached: the replicas
// that can, and in the place of the others the next nodes of the preference list, as *stand-ins*.
// They keep hints (replica/hints.h), and count for plain writes, and for reads.
//
// As long as a majority can be reached nobody stands in, or the key would not be in one piece any
// more. So who is away has to be so for a while: a link that breaks is most often back at once.
//
// A plain value.
#ifndef KINDRED_REQUEST_STAND_INS_H_
#define KINDRED_REQUEST_STAND_INS_H_

#include <cstdint>

#include "request/cluster_view.h"

namespace kindred {

struct StandIns {
  PeerList replicas;        // that can be reached, and count
  PeerList away;            // that cannot
  PeerList others;          // the stand-ins; this node first, if it is one
  bool is_lasting = false;  // whoever is away has been so for a while

  // For a write these are as many as are away at most, and whose disk takes it; for a read all that
  // may keep something.
  static StandIns Of(const ClusterView& view, uint32_t vnode, bool writes);

  uint32_t size() const { return static_cast<uint32_t>(replicas.size() + others.size()); }
};

}  // namespace kindred

#endif  // KINDRED_REQUEST_STAND_INS_H_
