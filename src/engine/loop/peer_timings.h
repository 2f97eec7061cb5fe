// How quickly peers answer on one loop's links: for hedged reads, and for telling a silent primary
// from a slow one.
//
// Owned by its loop.
#ifndef KINDRED_LOOP_PEER_TIMINGS_H_
#define KINDRED_LOOP_PEER_TIMINGS_H_

#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "request/settings.h"
#include "request/turn.h"

namespace kindred {

class PeerTimings {
 public:
  using SendHeartbeat = std::function<void(Peer, const Turn&)>;

  // `settings` outlive it.
  PeerTimings(const Settings& settings, SendHeartbeat send_heartbeat)
      : settings_(settings), send_heartbeat_(std::move(send_heartbeat)) {}

  void NoteHeard(Peer peer, uint64_t now_ms);
  // When this loop heard of the peer last, over its own link to it; 0: never.
  uint64_t heard_ms(Peer peer) const { return peer < heard_ms_.size() ? heard_ms_[peer] : 0; }
  // Has the peer answer at once, if it does anything at all. Not more often than makes sense.
  void Probe(Peer peer, const Turn& turn);

  void NoteLatency(Peer peer, uint64_t ms);
  // When to stop waiting for a peer's answer and ask another one as well.
  uint64_t HedgeMs(Peer peer, const ClusterView& view) const;

 private:
  const Settings& settings_;
  const SendHeartbeat send_heartbeat_;
  std::vector<uint64_t> heard_ms_, probed_ms_;  // by peer
  std::vector<double> slow_ms_;                 // by peer: about the 99th percentile of its answers
};

}  // namespace kindred

#endif  // KINDRED_LOOP_PEER_TIMINGS_H_
