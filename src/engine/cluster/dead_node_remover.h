// Removes members that stay dead (`remove-dead-after`), so that their keys get N copies again and
// tombstones can be collected.
//
// Once a second, each node votes to remove every member of which gossip has brought no news for as
// long as its own setting says. The runner (cluster/members.h) counts the votes. It removes those
// that have a majority of all members in one change, as KINDRED LEAVE would. A node votes only if
//
//   - the other replicas of the dead one's vnodes can restore them (request/awaited_members.h);
//   - as many nodes are up, and stay, as a key has replicas.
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
  bool IsOverdue(const std::string& node_id, uint64_t now_ms) const;

  const Deps deps_;
  std::map<std::string, std::map<Peer, uint64_t>> votes_;  // by dead node and voter: when last
};

}  // namespace kindred

#endif  // KINDRED_CLUSTER_DEAD_NODE_REMOVER_H_
