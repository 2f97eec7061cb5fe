#include "loop/peer_timings.h"

#include <algorithm>

namespace kindred {
namespace {

constexpr uint64_t kProbeMs = 50;  // so often a peer is asked whether it is there

uint64_t& AtPeer(std::vector<uint64_t>& by_peer, Peer peer) {
  if (peer >= by_peer.size()) by_peer.resize(peer + 1u);
  return by_peer[peer];
}

}  // namespace

void PeerTimings::NoteHeard(Peer peer, uint64_t now_ms) { AtPeer(heard_ms_, peer) = now_ms; }

void PeerTimings::Probe(Peer peer, const Turn& turn) {
  uint64_t& probed_ms = AtPeer(probed_ms_, peer);
  if (turn.now_ms < probed_ms + kProbeMs) return;
  probed_ms = turn.now_ms;
  send_heartbeat_(peer, turn);
}

// A quantile by small increments: up by 99 when an answer was slower, down by one when it was not.
void PeerTimings::NoteLatency(Peer peer, uint64_t ms) {
  if (peer >= slow_ms_.size()) slow_ms_.resize(peer + 1u, 1.0);
  double& slow = slow_ms_[peer];
  const double increment = std::max(slow, 1.0) * 0.002;
  slow += static_cast<double>(ms) > slow ? 99 * increment : -increment;
}

uint64_t PeerTimings::HedgeMs(Peer peer, const ClusterView& view) const {
  const double slow = peer < slow_ms_.size() ? slow_ms_[peer] : 0;
  const uint64_t away_ms = view.round_trip_ms(peer);
  return std::clamp(static_cast<uint64_t>(slow) + 1, away_ms + settings_.hedge_ms_min,
                    away_ms + settings_.hedge_ms_max);
}

}  // namespace kindred
