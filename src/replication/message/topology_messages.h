// The messages that bootstrap a cluster and change its topology (cluster/members.h). Plain values;
// message/message.h has the conventions.
#ifndef KINDRED_MESSAGE_TOPOLOGY_MESSAGES_H_
#define KINDRED_MESSAGE_TOPOLOGY_MESSAGES_H_

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "message/message.h"
#include "topology/topology.h"

namespace kindred {

struct TopologyAsk {
  uint64_t id = 0;
};
struct TopologyTell {
  uint64_t id = 0;
  std::string topology;  // Topology::Encode
};
// A node that wants to become a member asks any member.
struct JoinAsk {
  uint64_t id = 0;
  NodeInfo node;
  std::string replaces = {};  // whose place it wants: the beginning of an id; empty: see members.h
  uint8_t version = 0;        // extension: of the joiner's peer protocol
};
// The answer to it, and to a ChangeAsk.
struct JoinTell {
  uint64_t id = 0;
  std::string unused;  // only keeps its byte in the message
  std::string topology;
  std::string roster;  // the cluster's, which takes the place of the node's own
};
// Why a join, or another change of the topology, has failed.
struct ChangeFailure {
  std::string why = {};       // empty: it has not
  bool is_transient = false;  // it may be tried again
  bool is_unknown = false;    // it may take effect all the same

  static ChangeFailure Transient(std::string why) { return {std::move(why), true}; }
  std::string Text() const { return is_transient ? why + "; try again" : why; }
};
// In the place of a JoinTell.
struct ChangeFailed {
  uint64_t id = 0;
  ChangeFailure failure;
};
// A client wants the whole cluster to be otherwise; asks the member that runs joins.
struct ChangeAsk {
  uint64_t id = 0;
  std::vector<std::string> words;  // state/requested_change.h
};
// The sender has done what the epoch asks of it: it has got all that it is to hold when data has
// moved, or has looked for keys that a change of patterns displaces (cluster/displaced_keys.h).
struct Filled {
  uint64_t epoch = 0;
  std::string displaced = {};  // the record key of the first one that it has; empty: it has none
};
// Nodes that look for a cluster found one (membership/topology_paxos.h). It asks for a promise; or,
// with a topology, to accept that as the first one.
struct FoundAsk {
  uint64_t ballot = 0;
  std::string topology;  // Topology::Encode
};
struct FoundTell {
  uint64_t ballot = 0;  // of the ask
  // It looks for none: `topology` is its own. The rest is nothing, but `accepted` is 1 if the
  // node is a cluster even when alone: by its option `join`, or after a forced recovery.
  bool is_member = false;
  uint64_t promised = 0;  // the highest ballot that the node has promised, or accepted
  uint64_t accepted = 0;  // the ballot of the topology that it has accepted; 0: none
  std::string topology;
  NodeInfo node;
};
// The same for the successor of a topology (cluster/successor_vote.h).
struct SuccessorAsk {
  FoundAsk ask;
  uint64_t at_epoch = 0;
};
struct SuccessorTell {
  FoundTell tell;
  uint64_t at_epoch = 0;
};
// Before a member is replaced, the receiver suspends its leases and reports whether it reaches that
// member. The flags are holds in the form of the previous release (hold/previous_release.h).
struct Freeze {
  uint64_t id = 0;
  std::string gone = {};  // the id of the one who is replaced
  bool pauses = false;
  bool drains = false;   // extension
  bool resumes = false;  // likewise
};
struct Frozen {
  uint64_t id = 0;
  uint64_t epoch = 0;
  bool reaches = false;  // the one who is said to be gone
};
struct Install {
  uint64_t id = 0;
  std::string topology;
};
struct Installed {
  uint64_t id = 0;
  uint64_t epoch = 0;  // the epoch that the node has now
};

// Before a change by which the node gets vnodes: whether it has freed those that it gave up earlier
// (maintenance/cleaner.h).
struct CleanAsk {
  uint64_t id = 0;
};
struct CleanTell {
  uint64_t id = 0;
  uint64_t clean_epoch = 0;  // it has nothing of vnodes that it does not hold by this one
};

// By the sender's `remove-dead-after` this member is to be removed (cluster/dead_node_remover.h).
struct RemovalVote {
  std::string node;  // its id
  uint64_t epoch = 0;
};

KINDRED_MESSAGE_TYPE(TopologyAsk, 19);
KINDRED_MESSAGE_TYPE(TopologyTell, 20);
KINDRED_MESSAGE_TYPE(JoinAsk, 21);
KINDRED_MESSAGE_TYPE(JoinTell, 22);
KINDRED_MESSAGE_TYPE(Freeze, 23);
KINDRED_MESSAGE_TYPE(Frozen, 24);
KINDRED_MESSAGE_TYPE(Install, 25);
KINDRED_MESSAGE_TYPE(Installed, 26);
KINDRED_MESSAGE_TYPE(FoundAsk, 48);
KINDRED_MESSAGE_TYPE(FoundTell, 49);
KINDRED_MESSAGE_TYPE(ChangeAsk, 51);
KINDRED_MESSAGE_TYPE(Filled, 52);
KINDRED_MESSAGE_TYPE(CleanAsk, 56);
KINDRED_MESSAGE_TYPE(CleanTell, 57);
KINDRED_MESSAGE_TYPE(RemovalVote, 62);
KINDRED_MESSAGE_TYPE(SuccessorAsk, 81);
KINDRED_MESSAGE_TYPE(SuccessorTell, 82);
KINDRED_MESSAGE_TYPE(ChangeFailed, 86);

}  // namespace kindred

#endif  // KINDRED_MESSAGE_TOPOLOGY_MESSAGES_H_
