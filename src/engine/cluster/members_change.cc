// Online reconfiguration: takes a cluster to its next epoch while clients read and write
// (topology/moves.h). The runner drives these steps:
//
//   0. Wait for cleanup. A member refuses an epoch that gives it vnodes until it has freed those
//      that it gave up before (maintenance/cleaner.h), and would accept no writes meanwhile.
//   1. Agree on the next topology, by a vote of the members (cluster/successor_vote.h). Of two
//      concurrent proposals one wins, and the loser installs it.
//   2. Freeze: hold new writes at all members and drain those in flight (hold/holder.h), so that
//      none is refused for its epoch. Safety does not depend on this, or on every member answering:
//      a replica refuses writes of another epoch.
//   3. Install the topology at all members, and resume. A member that misses this learns of it from
//      heartbeats.
//
// A node that gains vnodes fetches their data (maintenance/bootstrapper.h), and then reports to the
// runner. When all have reported, the second epoch is installed in the same way. By then all leases
// from before the first epoch have expired.
#include <algorithm>
#include <utility>

#include "cluster/members.h"
#include "fmt/format.h"
#include "request/awaited_members.h"
#include "request/redundancy.h"
#include "topology/moves.h"

namespace kindred {
namespace {

constexpr uint64_t kAgreeMs = 5000;         // so long they may take to agree,
constexpr uint64_t kAskAgainMs = 50;        // and so soon it is tried again
constexpr uint64_t kAtRestMs = 100;         // so long it is waited for writes that have begun,
constexpr uint64_t kInstallMs = 500;        // and for members that do not answer
constexpr uint64_t kFilledMs = 100;         // so often it is told
constexpr uint64_t kInstallAtAllMs = 3000;  // where each of them matters

// The other members that hold a vnode by `next` and do not hold it now.
std::set<Peer> PeersGainingVnodes(const ClusterView& view, const Topology& next) {
  std::set<Peer> getting;
  for (uint32_t vnode = 0; next.is_moving() && vnode < next.vnode_count(); ++vnode) {
    for (uint16_t node : next.NextReplicasOf(vnode)) {
      const auto index = view.topology().IndexOf(next.nodes()[node].id);
      if (!index.has_value()) continue;  // it joins
      const Peer peer = view.PeerOfNode(*index);
      if (peer != kSelf && !view.gone(peer) && !view.ReplicasOf(vnode).Has(peer))
        getting.insert(peer);
    }
  }
  return getting;
}

}  // namespace

void Members::StartChange(const Joiner& asker, Topology next, const Turn& turn) {
  running_ = {asker, std::move(next), ++last_id_, turn.now_ms + kAgreeMs, turn.view->epoch()};
  BeginAgreeing(turn);
}

void Members::BeginAgreeing(const Turn& turn) {
  running_->stage = Running::Stage::kAgrees;
  if (running_->barrier != nullptr) running_->deadline_ms = turn.now_ms + kAgreeMs;
  if (!Sabotaged(deps_.settings.rules.clean_first))
    running_->awaited = PeersGainingVnodes(*turn.view, running_->next);
  AwaitClean(turn);
}

// If one of them is gone, the change has to be planned anew.
void Members::AwaitClean(const Turn& turn) {
  std::set<Peer>& unclean = running_->awaited;
  const auto is_gone = [&](Peer peer) { return IsMemberGone(*turn.view, peer); };
  if (std::ranges::any_of(unclean, is_gone)) return TimeOut(turn);
  std::erase_if(unclean, [&](Peer peer) { return turn.view->IsRelayed(peer); });
  Round<CleanTell> round{TermsOfRunning(unclean, UINT64_MAX), Asking(CleanAsk())};
  round.terms.patience_ms = 0;
  round.terms.again_ms = kAskAgainMs;
  round.counts = [&unclean](Peer peer, const CleanTell& tell, const Turn& then) {
    return tell.clean_epoch >= then.view->epoch() && unclean.erase(peer) != 0;
  };
  round.then = [this](Tally<CleanTell>&& tally, const Turn& then) {
    // Nor could this node install it (ClusterState::Install).
    if (!tally.missing.empty() || (running_->gone.empty() && !deps_.cluster.is_clean()))
      return Later(&Members::AwaitClean, then.now_ms + kAskAgainMs);
    then.view->is_alone() ? FreezeWrites(then) : Agree(then);
  };
  deps_.rounds.Begin(std::move(round), turn);
}

void Members::OnMessage(Peer, LinkId link, CleanAsk message, const Turn& turn) {
  turn.out->answers.push_back({link, 0, CleanTell{message.id, deps_.cluster.clean_epoch()}});
}

// A second swap would undo the first.
void Members::TimeOut(const Turn& turn) {
  const std::string ids = ShortIdsOf(*turn.view, running_->awaited);
  std::string why =
      fmt::format("{} did not answer in time; {}", ids.empty() ? "the members" : ids,
                  running_->is_proposed ? "it may still change" : "nothing was changed");
  const bool may_repeat = running_->barrier == nullptr || !running_->is_proposed;
  EndJoin({.why = std::move(why), .is_transient = may_repeat, .is_unknown = true}, turn);
}

SuccessorVote::Voters Members::VotersOfRunning(const ClusterView& view) const {
  if (!running_->survivors.empty()) return {running_->survivors, running_->survivors.size()};
  std::set<Peer> voters = TopologyVoters(view);
  // One of two replaces the other by itself. It has been part of every majority.
  if (const auto gone = view.topology().IndexOf(running_->gone);
      gone.has_value() && voters.size() <= 2)
    voters.erase(view.PeerOfNode(*gone));
  if (Sabotaged(deps_.settings.rules.member_majority))
    std::erase_if(voters, [&](Peer peer) { return !view.alive(peer); });
  return {voters, voters.size() / 2 + 1};
}

void Members::Agree(const Turn& turn) {
  running_->is_proposed = true;
  const Topology& next = running_->next;
  if (turn.view->epoch() != running_->from_epoch) return OnAgreed(turn.topology(), turn);
  const bool cancels = running_->survivors.empty() && turn.topology().is_moving() &&
                       !next.is_moving() && PlanMoved(turn.topology()) != next;
  SuccessorVote::Voters voters = VotersOfRunning(*turn.view);
  if (voters.peers.empty() || (cancels && Sabotaged(deps_.settings.rules.vote_on_cancel)))
    return OnAgreed(next, turn);
  const auto hear = [this, id = running_->id](const auto& chosen, const Turn& then) {
    if (running_.has_value() && running_->id == id) OnAgreed(chosen, then);
  };
  vote_.Propose(next, std::move(voters), hear, turn);
}

// `stands`: what the nodes have agreed on; nothing: that is not known.
void Members::OnAgreed(const std::optional<Topology>& stands, const Turn& turn) {
  Running& change = *running_;
  if (!stands.has_value()) return Later(&Members::Agree, turn.now_ms + kAskAgainMs);
  if (*stands == change.next) return FreezeWrites(turn);
  TellMembers(Install{0, stands->Encode()}, turn);
  Adopt(*stands, turn);
  // Another member may have finished this swap, and have gone on to a later epoch.
  if (change.barrier != nullptr && stands->databases() == change.next.databases())
    return EndJoin({.why = "the change is applied, so do not repeat it"}, turn);
  change.is_proposed = stands->epoch() > change.next.epoch();
  if (change.barrier != nullptr && change.is_proposed) return TimeOut(turn);
  EndJoin(ChangeFailure::Transient("a concurrent change came first"), turn);
}

// A swap changes no quorum, and its clients wait already.
void Members::FreezeWrites(const Turn& turn) {
  running_->stage = Running::Stage::kInstalls;
  running_->deadline_ms = UINT64_MAX;
  if (running_->barrier != nullptr) return InstallNext(turn);
  const uint64_t until_ms = Sabotaged(deps_.settings.rules.freeze_briefly)
                                ? UINT64_MAX
                                : turn.now_ms + kAtRestMs + 3 * turn.view->longest_round_trip_ms();
  deps_.holder.Ask(FreezeOf(*turn.view),
                   {.terms = TermsOfRunning(AllMembers(*turn.view), until_ms),
                    .then = [this](auto&&, const Turn& then) { InstallNext(then); }},
                   turn);
}

// It waits for a swap, and if a member leaves, since the link to that is about to close. All others
// hear of it in any case.
void Members::InstallNext(const Turn& turn) {
  const Topology& next = running_->next;
  const bool is_swap = running_->barrier != nullptr;
  const auto goes = [&next](const NodeInfo& node) { return !next.IndexOf(node.id).has_value(); };
  if (!is_swap && std::ranges::none_of(turn.topology().nodes(), goes)) {
    TellMembers(Install{0, next.Encode()}, turn);
    return Complete(turn);
  }
  const uint64_t until_ms = turn.now_ms + (is_swap ? kInstallAtAllMs : kInstallMs);
  Round<Installed> round{TermsOfRunning(OtherMembers(*turn.view), until_ms),
                         Asking(Install{0, next.Encode()})};
  round.counts = [this, is_swap](Peer, const Installed& installed, const Turn& then) {
    Adopt(running_->next, then);
    return !is_swap || installed.epoch >= running_->next.epoch();
  };
  round.then = [this](Tally<Installed>&& tally, const Turn& then) {
    running_->awaited = std::move(tally.missing);
    Complete(then);
  };
  deps_.rounds.Begin(std::move(round), turn);
}

void Members::Complete(const Turn& turn) {
  if (!Adopt(running_->next, turn)) return Later(&Members::Complete, turn.now_ms);
  const Running done = *std::exchange(running_, std::nullopt);
  if (done.barrier != nullptr) return EndSwap(done, turn);
  const auto& colocation = done.next.colocation_change();
  if (!colocation.has_value() || !done.gone.empty()) return AnswerJoin(done.joiner, {}, turn);
  if (done.joiner.is_nobody) return;
  colocating_ = {done.joiner, colocation->other, done.next.epoch()};  // answered at the end
}

// --- the second epoch

void Members::OnMessage(Peer from, LinkId, Filled message, const Turn&) {
  filled_[from] = std::move(message);
}

// Whether all new replicas are filled, and each leaving node has delivered its hints or is gone.
bool Members::AreAllFilled(const ClusterView& view) const {
  for (Peer peer : view.members()) {
    if (view.IsLeaving(peer) && !view.gone(peer) && !HasLooked(peer, view)) return false;
  }
  for (uint32_t vnode = 0; vnode < view.topology().vnode_count(); ++vnode) {
    for (Peer peer : view.ReplicasOf(vnode)) {
      if (MoveAwaits(view, vnode, peer) && !HasLooked(peer, view)) return false;
    }
  }
  return true;
}

void Members::TickMoves(const Turn& turn) {
  const ClusterView& view = *turn.view;
  const bool is_due = view.topology().is_moving() && turn.now_ms >= look_at_moves_ms_;
  if (turn.loop != 0 || !is_due || running_.has_value()) return;
  if (deps_.cluster.is_replaced()) return;  // its view stays the last one that it was a member of
  look_at_moves_ms_ = turn.now_ms + kFilledMs;
  const bool leaves = view.IsLeaving(kSelf);
  const bool has_all =
      deps_.cluster.filled_epoch() == view.epoch() || (leaves && !view.has_to_fill());
  const bool is_filled = has_all && (!leaves || deps_.hints.IsEmpty());
  const Peer runner = RunnerOf(view);
  if (is_filled && runner != kSelf) {
    turn.out->sends.push_back({runner, turn.loop, Filled{view.epoch()}});
  }
  if (is_filled) filled_[kSelf] = {view.epoch()};
  if (runner != kSelf) blocked_.reset();
  if (runner == kSelf && CancelIfBlocking(turn)) return;
  // A vote that cannot end would keep the runner from a recovery.
  if (runner != kSelf || !AwaitedVoters(view).empty() || !AreAllFilled(view)) {
    moved_ms_ = 0;
    return;
  }
  StartWhenLeasesHaveEnded(PlanMoved(view.topology()), turn);
}

// Those that were given by an older epoch than the present one. REQUIRES: it is called again
void Members::StartWhenLeasesHaveEnded(Topology next, const Turn& turn) {
  if (moved_ms_ == 0) moved_ms_ = turn.now_ms + Leases::AllEndedMs(turn.topology().HasSites());
  if (turn.now_ms >= moved_ms_) StartByItself(std::move(next), turn);
}

void Members::StartByItself(Topology next, const Turn& turn) {
  Joiner nobody;
  nobody.is_nobody = true;
  StartChange(nobody, std::move(next), turn);
}

}  // namespace kindred
