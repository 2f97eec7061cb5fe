// Cluster membership: heartbeats on every link, changes of the topology, and the spread of new
// topologies and rosters.
//
// The *runner* makes one change of the topology at a time. It is the reachable member with the
// lowest id, preferably one without a broken link. A joining node asks any member, which forwards
// the request to the runner. Data is then rebalanced while clients are served (members_change.cc).
// Leaves and an operator's other changes take the same path (members_requested.cc). A node that
// sees a later epoch or roster in a heartbeat fetches it.
//
// A joining node can also replace a member whose disk was lost, by naming it or by having its
// address. The members that are up confirm that they cannot reach the old node, and its leases must
// have expired. The next epoch gives its vnodes to the new node, which is filled afterwards
// (maintenance/bootstrapper.h). Writes continue meanwhile. A node that is given up is replaced in
// the same way, by a vacancy (topology/vacancy.h).
//
// Colocation patterns change only if no stored key would change its slot (members_colocation.cc). A
// move can be cancelled, and an operator can force a recovery from a lost majority
// (members_recovery.cc).
//
// Owned by its loop's Node; joins are run by loop 0's alone.
#ifndef KINDRED_CLUSTER_MEMBERS_H_
#define KINDRED_CLUSTER_MEMBERS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "cluster/displaced_keys.h"
#include "cluster/successor_vote.h"
#include "hold/barrier.h"
#include "hold/holder.h"
#include "loop/rounds.h"
#include "message/broadcast_messages.h"
#include "replica/hints.h"
#include "replica/leases.h"
#include "request/operation.h"
#include "request/request.h"
#include "request/settings.h"
#include "rollback/rollback_guard.h"
#include "roster/current_roster.h"
#include "state/cluster_state.h"
#include "state/cluster_time.h"
#include "state/decisions.h"
#include "state/dot_clock.h"
#include "state/flush_watermarks.h"
#include "state/requested_change.h"
#include "state/stripes.h"
#include "store/store.h"

namespace kindred {

class Members {
 public:
  enum class JoinState : uint8_t { kNone, kAsking, kMember, kRefused };

  // All of them outlive it.
  struct Deps {
    const Settings& settings;
    Store& store;
    Stripes& stripes;
    DotClock& clock;
    ClusterState& cluster;
    const ClusterTime& time;
    Leases& leases;
    Hints& hints;
    FlushWatermarks& flushes;
    Decisions& decisions;
    CurrentRoster& roster;
    RequestedChange& requested_change;
    RollbackGuard& guard;
    Rounds& rounds;
    Holder& holder;
  };
  Members(const Deps& deps, DisplacedKeys& displaced_keys, std::string_view stored_vote);

  // Asks the member when the link to it is up.
  void Join(Peer seed, const Turn& turn);
  // Asks it at once.
  void AskToJoin(Peer seed, const Turn& turn);
  // A node that is alone can join others only without keys.
  uint64_t KeysHere() const;
  // Whether users, functions or indexes have ever been defined here.
  bool HasRoster() const;
  static constexpr char kHoldsKeys[] =
      "this node holds keys of its own, which may be their only copy: start it without join to "
      "serve them, or give another dir to join as a new node";
  // Not while the users of a node that has started are unsettled (cluster/seeker.h).
  void set_takes_joiners(bool takes) { takes_joiners_ = takes; }
  JoinState join_state() const { return join_state_; }
  const ChangeFailure& join_failure() const { return join_failure_; }  // when kRefused

  void OnMessage(Peer from, LinkId link, Heartbeat message, const Turn& turn);
  void OnMessage(Peer from, LinkId link, HeartbeatSeen message, const Turn& turn);
  void OnMessage(Peer from, LinkId link, DecidedNews message, const Turn& turn);
  void OnMessage(Peer from, LinkId link, TopologyAsk message, const Turn& turn);
  void OnMessage(Peer from, LinkId link, TopologyTell message, const Turn& turn);
  void OnMessage(Peer from, LinkId link, RosterAsk message, const Turn& turn);
  void OnMessage(Peer from, LinkId link, RosterTell message, const Turn& turn);
  void OnMessage(Peer from, LinkId link, JoinAsk message, const Turn& turn);
  void OnMessage(Peer from, LinkId link, JoinTell message, const Turn& turn);
  void OnMessage(Peer from, LinkId link, ChangeFailed message, const Turn& turn);
  void OnMessage(Peer from, LinkId link, Freeze message, const Turn& turn);
  void OnMessage(Peer from, LinkId link, Install message, const Turn& turn);
  void OnMessage(Peer from, LinkId link, CleanAsk message, const Turn& turn);
  void OnMessage(Peer from, LinkId link, ChangeAsk message, const Turn& turn);
  void OnMessage(Peer from, LinkId link, Filled message, const Turn& turn);
  void OnMessage(Peer from, LinkId link, const SuccessorAsk& message, const Turn& turn) {
    vote_.OnAsk(from, link, message, turn);
  }
  void OnMessage(Peer from, LinkId, const SuccessorTell& message, const Turn& turn) {
    vote_.OnTell(from, message, turn);
  }
  void OnMessage(Peer from, LinkId link, const GiveUpAsk& message, const Turn& turn);
  void OnClusterVersion(Peer from, const ClusterVersion& message);
  void OnLinkUp(Peer peer, const Turn& turn);
  void OnLinkDown(Peer peer, const Turn& turn);
  void OnTick(const Turn& turn);
  void OnSecond(const Turn& turn);
  void SendHeartbeat(Peer peer, const Turn& turn);
  // The member that runs joins: of those that can be reached the one with the lowest id, and
  // without a broken link if there is such a one.
  static Peer RunnerOf(const ClusterView& view);
  // Has members leave, unless another change is running. REQUIRES: this node is the runner.
  void Remove(std::vector<std::string> node_ids, const Turn& turn);

  // CONFIG SET colocate PATTERNS, KINDRED LEAVE and the like.
  static bool Runs(const CommandRow& row);
  Submitted SubmitChange(const Request& request, std::string* reply, const Turn& turn);
  bool has_clients() const { return !changing_.empty(); }

 private:
  // Where the answer to a JoinAsk or a ChangeAsk goes, and the ask's number there.
  struct Joiner {
    LinkId link = 0;
    uint64_t ask_id = 0;
    Peer passed_to = kSelf;  // the runner of the join
    bool is_own = false;     // none: a client of this node wants it,
    bool is_nobody = false;  // or nobody has asked
  };
  // The change that this node runs.
  struct Running {
    using Next = void (Members::*)(const Turn&);
    enum class Stage : uint8_t { kPrepares, kAgrees, kInstalls };

    Joiner joiner;
    Topology next;
    uint64_t id = 0;
    uint64_t deadline_ms = 0;
    uint64_t from_epoch = 0;  // of which it is the successor
    Stage stage = Stage::kPrepares;
    uint64_t round = 0;    // the latest
    Next later = nullptr;  // the step that follows at `later_ms`
    uint64_t later_ms = 0;
    std::set<Peer> awaited = {};            // have not answered, or not as they have to
    bool is_proposed = false;               // so it may be chosen, whatever becomes of this run
    std::shared_ptr<Barrier> barrier = {};  // of a swap
    std::string gone = {};                  // of a replacement
    // Of a forced recovery.
    std::vector<std::string> lost = {};
    std::set<Peer> survivors = {};
  };

  SyncState SyncStateToTell(const Turn& turn) const;
  void ReviewRoster(const Turn& turn);
  template <typename AnyHeartbeat>
  AnyHeartbeat HeartbeatOf(uint64_t id, uint64_t asked_ms, const Turn& turn);
  template <typename AnyHeartbeat>
  void Learn(Peer from, const AnyHeartbeat& heartbeat, const Turn& turn);
  void TellMembers(const Message& message, const Turn& turn);
  void AnswerJoin(const Joiner& joiner, ChangeFailure failure, const Turn& turn);
  void StartJoin(const Joiner& joiner, const JoinAsk& ask, const Turn& turn);
  void StartReplacement(const Joiner& asker, const std::string& gone, Topology next,
                        const Turn& turn);
  // Installs a topology. False: that has to wait for a lease, and happens by itself.
  bool Adopt(const Topology& topology, const Turn& turn);
  void SuspendLeases(const Turn& turn);
  void OnFrozen(Tally<Frozen>&& tally, const Turn& turn);
  bool EndIfReached(bool is_reached, const Turn& turn);
  void OnLeasesEnded(const Turn& turn);
  // For a round of the running change, which ends with it.
  RoundTerms TermsOfRunning(std::set<Peer> peers, uint64_t deadline_ms);
  void Later(Running::Next next, uint64_t at_ms);
  void EndJoin(ChangeFailure failure, const Turn& turn);
  void TimeOut(const Turn& turn);

  // --- what clients want (members_requested.cc)
  void TickRequested(const Turn& turn);
  void AskToChange(std::vector<std::string> words, const Turn& turn);
  void EndOwnChange(std::string error);
  void StartWanted(const Joiner& asker, const std::vector<std::string>& words, const Turn& turn);
  // The first epoch of the move to `target`, as far as the members that are up allow.
  absl::StatusOr<Topology> PlanMovesTo(const Topology& target, const ClusterView& view) const;
  // Why no change can begin that takes all members, in one sentence; empty: it can.
  std::string WhyNotWithAll(const ClusterView& view) const;

  // --- while there are keys (members_change.cc)
  void StartChange(const Joiner& asker, Topology next, const Turn& turn);
  void BeginAgreeing(const Turn& turn);
  void AwaitClean(const Turn& turn);
  // Has all nodes agree on the successor of their topology. OnAgreed hears which one stands, maybe
  // at once.
  void Agree(const Turn& turn);
  SuccessorVote::Voters VotersOfRunning(const ClusterView& view) const;
  void OnAgreed(const std::optional<Topology>& stands, const Turn& turn);
  void FreezeWrites(const Turn& turn);
  void InstallNext(const Turn& turn);
  void Complete(const Turn& turn);
  bool AreAllFilled(const ClusterView& view) const;
  void TickMoves(const Turn& turn);
  void StartWhenLeasesHaveEnded(Topology next, const Turn& turn);
  void StartByItself(Topology next, const Turn& turn);

  // --- SWAPDB (members_swap.cc)
  void StartSwap(const Joiner& asker, const std::vector<std::string>& words, const Turn& turn);
  void EndSwap(const Running& swap, const Turn& turn);
  void LearnOutcomeOfSwap(const Turn& turn);
  void VoteOnSwap(const Turn& turn);

  // --- cancelling and forced recovery (members_recovery.cc)
  void StartCancel(const Joiner& asker, Topology before, const Turn& turn);
  bool CancelIfBlocking(const Turn& turn);
  // `named`: beginnings of the ids of the lost members; none: all that are unreachable.
  void StartRecovery(const Joiner& asker, std::span<const std::string> named, const Turn& turn);
  void AskToGiveUp(bool commits, const Turn& turn);
  void OnGivenUp(bool commits, Tally<GiveUpTell>&& tally, const Turn& turn);
  GiveUpTell GiveUp(const GiveUpAsk& ask, const Turn& turn);

  // --- finalizing an upgrade (members_finalize.cc)
  std::string Finalize(const Turn& turn);  // returns why not; empty: done
  std::string WhyNotToFinalize(const ClusterView& view) const;
  ClusterVersion VersionToTell(const ClusterView& view) const;

  // --- which keys share a slot (members_colocation.cc)
  void StartColocation(const Joiner& asker, Colocation colocation, const Turn& turn);
  void TickColocation(const Turn& turn);
  bool HasLooked(Peer peer, const ClusterView& view) const;
  void GoOnWithColocation(const Turn& turn);
  void EndColocation(const Turn& turn);
  void AnswerColocation(const Turn& turn);

  static constexpr std::string_view kMemberIsDown =
      "a member is down, and all of them have to be up for this";

  const Deps deps_;
  DisplacedKeys& displaced_keys_;
  SuccessorVote vote_;
  std::optional<Topology> deferred_;       // by Adopt
  std::map<Peer, uint64_t> heartbeat_ms_;  // when each has last sent one
  struct Blocked {
    uint64_t epoch = 0;
    uint64_t since_ms = 0;
  };
  std::optional<Blocked> blocked_;  // a move costs some vnode its majority
  bool takes_joiners_ = true;
  uint64_t last_id_ = 0;
  uint64_t next_heartbeat_ms_ = 0;
  bool told_refuses_writes_ = false;
  SyncState told_sync_state_;
  JoinState join_state_ = JoinState::kNone;
  ChangeFailure join_failure_;
  Peer seed_ = kSelf;
  std::optional<Running> running_;
  std::map<uint64_t, Joiner> passed_on_;  // to the runner, by the id of the request there
  std::map<Peer, Filled> filled_;         // what each has told last
  uint64_t undecided_epoch_ = 0;          // whose successor this node had accepted a second ago
  bool spreads_swap_ = false;             // before it ends the hold of a swap that has lapsed
  uint64_t look_at_moves_ms_ = 0;
  uint64_t moved_ms_ = 0;  // the next epoch may come; 0: not all have done what this one asks
  // The requester of new colocation patterns, when these are known to all, from that epoch on.
  struct Colocating {
    Joiner asker;
    Colocation wanted;
    uint64_t epoch = 0;
    ChangeFailure failure = {};
  };
  std::optional<Colocating> colocating_;
  struct Changing {
    uint64_t number = 0;  // in RequestedChange
    int protocol = 2;
    bool colocates = false;
  };
  std::map<uint64_t, Changing> changing_;  // clients of this loop that wait, by request
  uint64_t last_request_ = 0;
  uint64_t answer_until_ms_ = 0;  // deadline for the runner's answer to a local client; 0: none
};

}  // namespace kindred

#endif  // KINDRED_CLUSTER_MEMBERS_H_
