// CLIENT PAUSE and UNPAUSE, as a hold without a decision. Each node keeps it until its timeout,
// whatever becomes of its owner. The reply waits until no earlier write can take effect any more.
//
// On one loop.
#ifndef KINDRED_HOLD_CLIENT_PAUSE_H_
#define KINDRED_HOLD_CLIENT_PAUSE_H_

#include <cstdint>
#include <optional>
#include <set>

#include "hold/holder.h"

namespace kindred {

struct ClientPause {
  // For a node of the previous release, which waits for nothing. `time` is a new one.
  void TakeHere(Holds& holds, uint64_t time, const ClusterView& view, uint64_t now_ms) const;

  std::optional<uint64_t> timeout_ms = {};  // nothing: it is CLIENT UNPAUSE
  bool stops_all = false;                   // and not only writes
  bool stays_here = false;                  // it is for this node only
  uint64_t connection = 0;                  // see Request; 0: its client is at another node
  // The members that did not answer when they were asked in the form of the previous release.
  std::set<Peer> missing = {};
};

// The reply is that of request `id`.
void BeginClientPause(Holder& holder, const ClientPause& pause, uint64_t id, const Turn& turn);

}  // namespace kindred

#endif  // KINDRED_HOLD_CLIENT_PAUSE_H_
