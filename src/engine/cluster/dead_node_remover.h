// Removes a member that stays dead (`remove-dead-after`), so that its keys get N copies again and
// tombstones can be collected.
//
// Once a second, each node votes to remove a member of which gossip has brought no news for as long
// as its own setting says. The runner (cluster/members.h) counts the votes. With a majority of all
// members it removes the dead one, as KINDRED LEAVE would. A node votes only if
//
//   - no other change of the cluster is under way, so that one node is removed at a time;
//   - all other members are up and hold their data, or the move could not end;
//   - as many nodes remain as a key has replicas.
//
// Owned by loop 0's Node.
#ifndef KINDRED_CLUSTER_DEAD_NODE_REMOVER_H_
#define KINDRED_CLUSTER_DEAD_NODE_REMOVER_H_

#include <cstdint>
#include <map>
#include <string>

#include "cluster/members.h"
#include "request/turn.h"
#include "state/cluster_state.h"
#include "state/known_nodes.h"

namespace kindred {

class DeadNodeRemover {
 public:
  // All of them outlive it.
  struct Deps {
    const ClusterState& cluster;
    const KnownNodes& known_nodes;
    Members& members;
  };
  explicit DeadNodeRemover(const Deps& deps);

  void OnSecond(const Turn& turn);
  void OnVote(Peer from, const RemovalVote& vote, const Turn& turn);

 private:
  struct Vote {
    RemovalVote vote;
    uint64_t at_ms = 0;
  };

  bool IsOverdue(const std::string& node_id, uint64_t now_ms) const;

  const Deps deps_;
  std::map<Peer, Vote> votes_;  // the last one of each member
};

}  // namespace kindred

#endif  // KINDRED_CLUSTER_DEAD_NODE_REMOVER_H_
