// Runs the gossip protocol (membership/gossip.h): spreads this node's status, and learns which
// members are dead.
//
// Owned by loop 0's Node.
#ifndef KINDRED_CLUSTER_GOSSIPER_H_
#define KINDRED_CLUSTER_GOSSIPER_H_

#include <cstdint>

#include "base/random.h"
#include "membership/gossip.h"
#include "replica/changes.h"
#include "replica/hints.h"
#include "request/operation.h"
#include "state/cluster_state.h"
#include "state/disk_health.h"
#include "state/floors.h"
#include "state/known_nodes.h"
#include "state/stripes.h"

namespace kindred {

class Gossiper {
 public:
  // All of them outlive it.
  struct Deps {
    Stripes& stripes;
    ClusterState& cluster;
    const DiskHealth& disk;
    Changes& changes;
    Hints& hints;
    Floors& floors;
    KnownNodes& known_nodes;
  };
  Gossiper(const Deps& deps, uint64_t seed);

  void OnSecond(const Turn& turn);
  void OnMessage(Peer from, LinkId link, const GossipAsk& ask, const Turn& turn);
  void OnMessage(Peer from, const GossipTell& tell, const Turn& turn);

 private:
  NodeDigest OwnDigest(const Turn& turn) const;
  void AskSome(const Turn& turn);
  void Publish(const Turn& turn);

  const Deps deps_;
  Random random_;
  Gossip gossip_;
};

}  // namespace kindred

#endif  // KINDRED_CLUSTER_GOSSIPER_H_
