// Chooses the successor of one topology, by single-decree Paxos among named members
// (membership/topology_paxos.h).
//
// A majority of the members decides. While data moves, only the members from before the move vote,
// so that a dead joiner cannot block its cancellation. A forced recovery takes all survivors.
//
//   meta  successor-vote -> [epoch u64] TopologyPaxos::Vote
//
// Owned by loop 0's Members.
#ifndef KINDRED_CLUSTER_SUCCESSOR_VOTE_H_
#define KINDRED_CLUSTER_SUCCESSOR_VOTE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>

#include "membership/topology_paxos.h"
#include "request/turn.h"
#include "state/cluster_state.h"
#include "store/store.h"

namespace kindred {

class SuccessorVote {
 public:
  struct Voters {
    std::set<Peer> peers;
    size_t needed = 0;
  };
  // What has been chosen, which may be another's proposal; nothing: that is not known.
  using Then = std::function<void(const std::optional<Topology>& chosen, const Turn& turn)>;

  // Both outlive it. `stored`: the entry, as it was at the start.
  SuccessorVote(Store& store, const ClusterState& cluster, std::string_view stored);

  // For the view's epoch. An earlier proposal is void, and hears nothing.
  void Propose(const Topology& next, Voters voters, Then then, const Turn& turn);

  // What this node has accepted as the successor of the view's topology. It may have been chosen.
  std::optional<Topology> Accepted(const ClusterView& view) const;

  void OnAsk(Peer from, LinkId link, const SuccessorAsk& ask, const Turn& turn);
  void OnTell(Peer from, const SuccessorTell& tell, const Turn& turn);
  void OnTick(const Turn& turn);

 private:
  struct Round {
    Voters voters;
    Then then;
    uint64_t deadline_ms = 0;
    // This node answers first. The others are asked when that is durable, so that it uses no
    // ballot twice.
    FoundAsk ask = {};
    std::optional<FoundTell> own = {};
    uint64_t own_after = 0;
  };

  TopologyPaxos& PaxosOf(const ClusterView& view);
  FoundTell Answer(const FoundAsk& ask, const ClusterView& view);
  void Ask(const FoundAsk& ask, const Turn& turn);
  void Count(Peer from, const FoundTell& tell, const Turn& turn);
  void End(const std::optional<Topology>& chosen, const Turn& turn);

  Store& store_;
  NodeInfo self_;  // only its id
  uint64_t epoch_ = 0;
  std::optional<TopologyPaxos> paxos_;  // of that epoch
  std::optional<Round> round_;
};

}  // namespace kindred

#endif  // KINDRED_CLUSTER_SUCCESSOR_VOTE_H_
