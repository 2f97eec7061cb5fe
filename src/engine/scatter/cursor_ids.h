// The id of a cursor tells which member has it, so that any node can pass FT.CURSOR on. It has 53
// bits, which JavaScript can hold: 32 are drawn, and 21 are a hash of those and the member.
//
// Pure functions.
#ifndef KINDRED_SCATTER_CURSOR_IDS_H_
#define KINDRED_SCATTER_CURSOR_IDS_H_

#include <cstdint>

#include "request/cluster_view.h"

namespace kindred {

// Never 0. It names this node, and no other member.
uint64_t NewCursorId(const ClusterView& view, uint64_t seed);
// This node if the id names no other.
Peer OwnerOfCursor(const ClusterView& view, uint64_t id);

}  // namespace kindred

#endif  // KINDRED_SCATTER_CURSOR_IDS_H_
