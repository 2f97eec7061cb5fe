// One decision on a topology, by Paxos (Lamport, "Paxos Made Simple"). So nodes that know only each
// other's addresses found one cluster, and never two, though each of them may be late, killed,
// started again or cut off. cluster/successor_vote.h has its other use.
//
//   asker                          each node of the list, the asker too
//     | FoundAsk ballot --------------> |  promises to take part in no lower ballot
//     | <-- FoundTell promised, accepted |
//     |  of a majority: their topology, or the one that one of them has accepted
//     | FoundAsk ballot, topology ----> |  accepts it, unless it has promised a higher ballot
//     | <--------- FoundTell accepted -- |
//     |  of a majority: this is the cluster
//
// Who is in a cluster says so instead, and is asked to take the asker in. So do those learn of the
// decision who were not there. tests/models/founding.py has the rules, and what comes of it if one
// is left out:
//
//   F1 a majority is one of the whole list, not of who answers;
//   F2 what a node has promised or accepted is durable before it says so;
//   F3 the asker accepts his topology first, durably, so that no ballot is used for two;
//   F4 who has promised a ballot takes part in no lower one;
//   F5 what one of the majority has accepted is proposed again: that of the highest ballot;
//   F6 who does not know yet that he is in the cluster takes nobody in (cluster/seeker.h).
//
// Plain state; its owner carries the messages and keeps the vote.
#ifndef KINDRED_MEMBERSHIP_TOPOLOGY_PAXOS_H_
#define KINDRED_MEMBERSHIP_TOPOLOGY_PAXOS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "message/topology_messages.h"
#include "topology/topology.h"

namespace kindred {

class TopologyPaxos {
 public:
  // What this node has promised and accepted.
  struct Vote {
    uint64_t promised = 0;
    uint64_t accepted = 0;  // the ballot of `topology`; 0: none
    std::string topology;   // Topology::Encode

    bool operator==(const Vote&) const = default;
    std::string Encode() const;
    static bool Decode(std::string_view bytes, Vote* vote);
  };

  // `alone`: the topology of this node by itself, whose replicas and vnodes hold if it founds.
  TopologyPaxos(const NodeInfo& self, const Topology& alone, Vote vote);

  const Vote& vote() const { return vote_; }

  // Somebody asks, this node itself among them. The vote has to be durable before the answer
  // leaves, or is given to OnTell here.
  FoundTell OnAsk(const FoundAsk& ask);

  // This node asks anew; what it had asked before is void.
  FoundAsk Begin();
  // The same for a given topology, to which nobody is added.
  FoundAsk Propose(const Topology& wanted);
  // One of `nodes` has answered: what is asked next, if that was the last one that it took.
  std::optional<FoundAsk> OnTell(const FoundTell& tell, size_t nodes);
  // What a majority has accepted. This node need not be in it.
  const std::optional<Topology>& chosen() const { return chosen_; }

 private:
  std::string Proposal() const;

  const NodeInfo self_;
  const Topology alone_;
  Vote vote_;
  std::string wanted_;                     // Topology::Encode; empty: a cluster is founded
  uint64_t highest_ = 0;                   // ballot that others have told of
  FoundAsk asked_;                         // ballot 0: nothing
  std::map<std::string, FoundTell> told_;  // by node: who has promised, or accepted, what is asked
  std::optional<Topology> chosen_;
};

}  // namespace kindred

#endif  // KINDRED_MEMBERSHIP_TOPOLOGY_PAXOS_H_
