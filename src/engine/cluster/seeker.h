// Seed discovery and cluster bootstrap. A node without a cluster polls the seeds in its option
// `join`. If a seed belongs to a cluster, the node asks to join it. Otherwise the seeds found a new
// cluster by Paxos (membership/topology_paxos.h). A busy seed is asked again later.
//
// Seeds that have lost their disks must not found a second cluster. The remaining members keep
// dialing their addresses, so a new node listens for such *callers* before it votes. It dials a
// caller back, and joins its cluster if that has a member at this node's address. Until then it
// tells the other seeds to wait, with a member's FoundTell that has no topology. Only
// SeedList::needs_all protects a cluster of which no member is heard.
//
// A node that is alone and holds keys is a cluster already, and never votes or joins. It resumes
// if the list names it, unless a seed belongs to another cluster.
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
#include <utility>

#include "base/random.h"
#include "cluster/members.h"
#include "membership/topology_paxos.h"
#include "request/operation.h"
#include "request/rules.h"
#include "state/cluster_state.h"
#include "store/store.h"

namespace kindred {

// What the option `join` stands for at the moment.
struct SeedList {
  size_t nodes = 0;  // this one included; 0: not known yet
  bool names_self = false;
  bool needs_all = false;       // every node has to say that it has no cluster
  std::set<Peer> callers = {};  // dialed like seeds, but not listed
};

class Seeker {
 public:
  enum class State : uint8_t {
    kNone,  // it is in its cluster, or one by itself
    kSeeking,
    kFounded,  // with others, or alone if the list names nobody else
    kResumed,  // alone, with the keys that it had
    kJoined,
    kRefused,
  };

  // All of them outlive it.
  struct Deps {
    Store& store;
    ClusterState& cluster;
    const RollbackGuard& guard;
    Members& members;
    const Rules& rules;
  };
  Seeker(const Deps& deps, uint64_t seed);
  ~Seeker();

  // This node has just started; `seeks`: it is alone, and is not to stay so. Before the loop runs,
  // as it reads from the disk. It listens for callers for `listen_ms`.
  void Begin(bool seeks, uint64_t listen_ms);
  void SetList(SeedList list) { list_ = std::move(list); }
  // The users are settled: others may be taken in.
  void Open() { deps_.members.set_takes_joiners(true); }

  State state() const { return state_; }
  // It has asked to be taken in, and nobody has said for sure that it is not: others may count on
  // it already.
  bool may_be_member() const { return may_be_member_; }
  // One sentence: why it is refused, or was the last time.
  const std::string& trouble() const { return trouble_; }

  // A node has dialed this address, and expected another node here. It has proven nothing yet.
  void OnCalled(const std::string& caller_id, uint64_t now_ms);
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
  bool AwaitsSeeds(const Turn& turn) const;
  bool WantsToBeFounder(const Turn& turn) const;
  bool IsToFollow(Peer caller, const FoundTell& tell, const Turn& turn);
  void RefuseIfForeign(const FoundTell& member, const Turn& turn);
  void TryToResume(const Turn& turn);
  void KeepVote(const TopologyPaxos::Vote& before);
  void Ask(const FoundAsk& ask);
  bool IsToWaitFor(const FoundTell& member, const Turn& turn);
  void Count(const FoundTell& tell, const Turn& turn);
  void CheckJoin(const Turn& turn);
  void TryAgain(const Turn& turn);

  const Deps deps_;
  Random random_;
  State state_ = State::kNone;
  std::string trouble_;
  std::optional<TopologyPaxos> founding_;  // of a node that seeks
  SeedList list_;
  bool is_standalone_ = true;  // it has started alone, and without a list
  bool holds_keys_ = false;
  uint64_t listen_ms_ = 0;
  std::optional<uint64_t> listen_until_ms_;  // for callers; set by the first tick
  uint64_t called_until_ms_ = 0;             // a caller keeps this node from voting
  std::set<std::string> strangers_;          // callers that have no member at this address
  std::set<Peer> member_seeds_;              // linked seeds that are in a cluster
  std::set<Peer> seeds_;                     // that are linked,
  std::set<Peer> voters_;                    // and of them those that look for a cluster as well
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
