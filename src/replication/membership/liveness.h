// Who is alive, as this process sees it: a peer is suspect when one of our links to it is down, or
// has been silent for longer than a heartbeat may be late. membership/gossip.h: what others do.
//
// Plain state, fed by every loop; the caller holds a lock.
#ifndef KINDRED_MEMBERSHIP_LIVENESS_H_
#define KINDRED_MEMBERSHIP_LIVENESS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "membership/round_trip.h"
#include "message/outbox.h"

namespace kindred {

class Liveness {
 public:
  Liveness(uint32_t lanes, uint64_t suspect_after_ms);

  // Each says whether who is alive, or whose links are up, has changed.
  bool OnUp(Peer peer, uint32_t lane, uint64_t now_ms);
  bool OnDown(Peer peer, uint32_t lane);
  bool OnHeard(Peer peer, uint32_t lane, uint64_t now_ms);
  // Each loop looks at its own lane, as nothing is heard there while that loop is busy.
  bool OnTick(uint64_t now_ms, std::optional<uint32_t> lane = {});
  // A peer of another site may be silent for a round trip longer. Whether that has changed.
  bool OnRoundTrip(Peer peer, uint64_t ms, uint64_t now_ms);
  uint64_t round_trip_ms(Peer peer) const;
  // Links to all of them are wanted from now on.
  void Expect(size_t peers) {
    if (links_.size() < peers * lanes_) links_.resize(peers * lanes_);
  }

  bool alive(Peer peer) const;                 // all links up, and none silent for too long
  bool link_up(Peer peer) const;               // all links up: what is sent may still arrive
  bool gone(Peer peer) const;                  // some link has been down for longer than that
  uint64_t link_up_since_ms(Peer peer) const;  // REQUIRES: link_up(peer)
  uint64_t heard_ms(Peer peer) const;          // on any link; 0: never

 private:
  struct Link {
    bool up = false;
    bool silent = false;
    uint64_t up_ms = 0;
    uint64_t heard_ms = 0;
    uint64_t missed_ms = 0;  // since when it is known to be down; 0: it is up, or was a moment ago
    bool gone = false;
  };
  Link& LinkTo(Peer peer, uint32_t lane);

  const uint32_t lanes_;
  const uint64_t suspect_after_ms_;
  std::vector<Link> links_;  // peer after peer, `lanes_` each
  std::map<Peer, RoundTrip> round_trips_;
};

}  // namespace kindred

#endif  // KINDRED_MEMBERSHIP_LIVENESS_H_
