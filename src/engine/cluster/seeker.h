// Seed discovery and cluster bootstrap. A node without a cluster polls the seeds in its option
// `join`. If a seed belongs to a cluster, the node asks to join it. Otherwise the seeds found a new
// cluster by Paxos (membership/topology_paxos.h). A busy seed is asked again later.
//
// A standalone node, started without that option, is joined only by nodes that list no other seed.
// Nodes with a longer list wait until it is restarted with that list; otherwise they could join
// different standalone nodes. The only survivor of a forced recovery counts as a cluster.
//
// A node admits no joiner until its users have been set up after the start. The joiner would get a
// roster without access control.
//
// Owned by its loop's Node; only that of loop 0 is active.
#ifndef KINDRED_CLUSTER_SEEKER_H_
#define KINDRED_CLUSTER_SEEKER_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "base/random.h"
#include "cluster/members.h"
#include "membership/topology_paxos.h"
#include "request/operation.h"
#include "state/cluster_state.h"
#include "store/store.h"

namespace kindred {

class Seeker {
 public:
  enum class State : uint8_t {
    kNone,  // it is in its cluster, or one by itself
    kSeeking,
    kFounded,  // with others, or alone if the list names nobody else
    kJoined,
    kRefused,
  };

  // All of them outlive it.
  struct Deps {
    Store& store;
    ClusterState& cluster;
    const RollbackGuard& guard;
    Members& members;
  };
  Seeker(const Deps& deps, uint64_t seed);
  ~Seeker();

  // This node has just started; `seeks`: it is alone, and is not to stay so. Before the loop runs,
  // as it reads from the disk.
  void Begin(bool seeks);
  // How many nodes are meant to found the cluster, this one included; 0: not known yet.
  void SetNodes(size_t nodes) { nodes_ = nodes; }
  // The users are settled: others may be taken in.
  void Open() { deps_.members.set_takes_joiners(true); }

  State state() const { return state_; }
  // It has asked to be taken in, and nobody has said for sure that it is not: others may count on
  // it already.
  bool may_be_member() const { return may_be_member_; }
  // One sentence: why it is refused, or was the last time.
  const std::string& trouble() const { return trouble_; }

  void OnSeedUp(Peer peer, const Turn& turn);
  // Of the cluster that this node is in, though it may not have been told so yet.
  void OnMemberUp(Peer peer, const Turn& turn);
  void OnLinkDown(Peer peer);
  void OnMessage(Peer from, LinkId link, const FoundAsk& ask, const Turn& turn);
  void OnMessage(Peer from, const FoundTell& tell, const Turn& turn);
  void OnTick(const Turn& turn);

 private:
  // This node's own answer, which counts, and lets others be asked, when it is durable.
  struct Own {
    uint64_t after = 0;  // sequence
    FoundAsk ask;
    FoundTell tell;
  };

  bool MayVote(const Turn& turn) const;
  void KeepVote(const TopologyPaxos::Vote& before);
  void Ask(const FoundAsk& ask);
  bool IsToWaitFor(const FoundTell& member, const Turn& turn);
  void Count(const FoundTell& tell, const Turn& turn);
  void LookAtJoin(const Turn& turn);
  void TryAgain(const Turn& turn);

  const Deps deps_;
  Random random_;
  State state_ = State::kNone;
  std::string trouble_;
  std::optional<TopologyPaxos> founding_;  // of a node that seeks
  size_t nodes_ = 0;
  std::set<Peer> seeds_;   // that are linked,
  std::set<Peer> voters_;  // and of them those that look for a cluster as well
  std::optional<Own> own_;
  bool may_be_member_ = false;
  Peer joins_ = kSelf;          // the seed that was asked to admit this node,
  uint64_t join_until_ms_ = 0;  // and how long it is waited for
  uint64_t found_at_ms_ = 0;    // not sooner, unless all nodes of the list vote
  uint64_t try_at_ms_ = 0;
  uint64_t pause_ms_ = 100;
};

}  // namespace kindred

#endif  // KINDRED_CLUSTER_SEEKER_H_
