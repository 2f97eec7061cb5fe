// Push-pull gossip, by which each node learns the status of all members, including those that it
// cannot reach. Every second a node updates its own digest, and reconciles all digests with a few
// random peers:
//
//   one                                   another
//    | GossipAsk: which digests I have ----> |
//    | <- GossipTell: later ones, and which  |
//    |    of yours are later than mine       |
//    | GossipTell: these --------------------> |
//
// The later digest of a node wins (Demers and others, "Epidemic Algorithms for Replicated Database
// Maintenance", 1987). An update reaches n nodes in about log n rounds, even if some fail. A node
// is marked dead when its digest stops advancing (membership/arrival_times.h). Direct heartbeats
// detect an unreachable peer sooner (membership/liveness.h).
//
// Plain state; its owner carries the messages and picks the others.
#ifndef KINDRED_MEMBERSHIP_GOSSIP_H_
#define KINDRED_MEMBERSHIP_GOSSIP_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string_view>
#include <vector>

#include "membership/arrival_times.h"
#include "message/gossip_messages.h"

namespace kindred {

// How a node is called in digests.
uint64_t NumberOfNode(std::string_view id);

class Gossip {
 public:
  static constexpr uint64_t kRoundMs = 1000;
  static constexpr size_t kPeers = 3;  // that are asked in a round
  // So surprising is the silence of a node that is taken for dead.
  static constexpr double kDeadPhi = 8;

  struct Known {
    NodeDigest digest;  // heartbeat 0: nobody has told anything of it yet
    ArrivalTimes heartbeats;

    bool is_dead(uint64_t now_ms) const { return heartbeats.Phi(now_ms) >= kDeadPhi; }
  };

  // `self`: NumberOfNode of this one; `generation`: as in NodeVersion.
  Gossip(uint64_t self, uint64_t generation);

  // A round begins: this node's own digest, whose version is filled in here, and the current
  // members, sorted. What was known of others goes.
  void Tell(NodeDigest own, std::span<const uint64_t> members, uint64_t now_ms);

  GossipAsk Ask() const;
  GossipTell OnAsk(const GossipAsk& ask) const;
  // What the other is to be told in turn; that may be nothing.
  GossipTell OnTell(const GossipTell& tell, uint64_t now_ms);

  const std::map<uint64_t, Known>& nodes() const { return nodes_; }  // this one, too

 private:
  void Learn(const NodeDigest& digest, uint64_t now_ms);

  const uint64_t self_;
  const uint64_t generation_;
  uint64_t heartbeat_ = 0;
  std::map<uint64_t, Known> nodes_;  // the members
};

}  // namespace kindred

#endif  // KINDRED_MEMBERSHIP_GOSSIP_H_
