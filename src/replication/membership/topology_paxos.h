// Single-decree Paxos on a topology (Lamport, "Paxos Made Simple"). Nodes that know only each
// other's addresses use it to bootstrap exactly one cluster, despite delays, crashes and
// partitions. cluster/successor_vote.h has its other use.
//
//   proposer                         each acceptor: the listed nodes, the proposer too
//     |--- FoundAsk ballot ------------->|  prepare: it promises to refuse lower ballots
//     |<-- FoundTell promised, accepted -|
//     |  with a majority: propose a topology of these nodes, unless one was accepted before
//     |--- FoundAsk ballot, topology --->|  accept, unless it has promised a higher ballot
//     |<-- FoundTell accepted -----------|
//     |  with a majority: the topology is chosen
//
// A node that is already in a cluster says so instead, and the proposer asks to join. That is how
// absent nodes learn the outcome. tests/models/founding.py shows what goes wrong without each rule:
//
//   F1 a majority is counted over the whole list, not over the nodes that answer;
//   F2 an acceptor makes its promise or acceptance durable before it answers;
//   F3 the proposer accepts its own topology first, durably, so that no ballot has two values;
//   F4 an acceptor refuses ballots below the one that it has promised;
//   F5 if any of the majority has accepted a topology, that of the highest ballot is proposed;
//   F6 a node that does not yet know that it is a member admits no joiner (cluster/seeker.h).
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

  // The acceptor, also for this node's own proposals. The vote has to be durable before the answer
  // is sent, or passed to OnTell here.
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
  std::map<std::string, FoundTell> told_;  // by node: its promise, or its acceptance
  std::optional<Topology> chosen_;
};

}  // namespace kindred

#endif  // KINDRED_MEMBERSHIP_TOPOLOGY_PAXOS_H_
