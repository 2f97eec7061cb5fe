// A node that looks for its cluster, through the addresses of the option join. Now and then it asks
// every node that is linked there: one that is in a cluster is asked to take this node in; if there
// is none, those who look for one as well found it (membership/topology_paxos.h). What others are
// busy with passes, and they are asked again.
//
// One that was started without the option, and serves alone, is joined by who names nobody else. If
// there are more in the list it is waited for until it is started with that list, too: or some
// would join one such node, and some another. The only survivor of a forced recovery is a
// cluster, though.
//
// Until the edge has settled the users of a node that has started, it takes nobody in: a joiner
// would get a roster that lets everybody in.
//
// Owned by its loop's Node; loop 0's alone has work.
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
  struct Parts {
    Store& store;
    ClusterState& cluster;
    const RollbackGuard& guard;
    Members& members;
  };
  Seeker(const Parts& parts, uint64_t seed);
  ~Seeker();

  // This node has just started; `seeks`: it is alone, and is not to stay so. Before the loop runs,
  // as it reads from the disk.
  void Begin(bool seeks);
  // How many nodes are meant to found the cluster, this one included; 0: not known yet.
  void SetNodes(size_t nodes) { nodes_ = nodes; }
  // The users are settled: others may be taken in.
  void Open() { parts_.members.set_takes_joiners(true); }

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

  const Parts parts_;
  Random random_;
  State state_ = State::kNone;
  std::string trouble_;
  std::optional<TopologyPaxos> founding_;  // of a node that seeks
  size_t nodes_ = 0;
  std::set<Peer> seeds_;   // that are linked,
  std::set<Peer> voters_;  // and of them those that look for a cluster as well
  std::optional<Own> own_;
  bool may_be_member_ = false;
  Peer joins_ = kSelf;          // who was asked to take this node in,
  uint64_t join_until_ms_ = 0;  // and how long it is waited for
  uint64_t found_at_ms_ = 0;    // not sooner, unless all nodes of the list vote
  uint64_t try_at_ms_ = 0;
  uint64_t pause_ms_ = 100;
};

}  // namespace kindred

#endif  // KINDRED_CLUSTER_SEEKER_H_
