// Online reconfiguration: takes a cluster to its next epoch while clients read and write
// (topology/moves.h). The runner drives these steps:
//
//   0. Wait for cleanup. A member refuses an epoch that gives it vnodes until it has freed those
//      that it gave up before (maintenance/cleaner.h), and would accept no writes meanwhile.
//   1. Agree on the next topology, by a vote of the members (cluster/successor_vote.h). Of two
//      concurrent proposals one wins, and the loser installs it.
//   2. Pause new writes at all members and drain those in flight, so that none is refused for its
//      epoch. Safety does not depend on this, or on every member answering: a replica refuses
//      writes of another epoch.
//   3. Install the topology at all members, and resume. A member that misses this learns of it from
//      heartbeats.
//
// For SWAPDB, clients' commands are drained before step 2, and wait until all members have done
// step 3.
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
constexpr uint64_t kPausedMs = 300;         // then a member resumes by itself
constexpr uint64_t kFilledMs = 100;         // so often it is told
constexpr uint64_t kInstallAtAllMs = 3000;  // where each of them matters
constexpr uint64_t kDrainMs = 500;          // a swap waits so long for commands that have begun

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
  GoOnWithChange(turn);
}

void Members::BeginAgreeing(const Turn& turn) {
  running_->step = Running::Step::kAgrees;
  running_->install_at_ms = turn.now_ms;
  running_->is_for_all = running_->next.databases() != turn.view->topology().databases();
  if (running_->is_for_all) running_->deadline_ms = UINT64_MAX;  // it may stand, and come later
  if (!Sabotaged(deps_.settings.rules.clean_first)) {
    running_->unclean = PeersGainingVnodes(*turn.view, running_->next);
  }
}

bool Members::AskWhetherClean(const Turn& turn) {
  std::erase_if(running_->unclean, [&](Peer peer) { return turn.view->IsRelayed(peer); });
  for (Peer peer : running_->unclean) {
    turn.out->sends.push_back({peer, turn.loop, CleanAsk{running_->id}});
  }
  return !running_->unclean.empty();
}

void Members::OnMessage(Peer, LinkId link, CleanAsk message, const Turn& turn) {
  turn.out->answers.push_back({link, 0, CleanTell{message.id, deps_.cluster.clean_epoch()}});
}

void Members::OnMessage(Peer from, LinkId, CleanTell message, const Turn& turn) {
  const bool is_awaited = running_.has_value() && running_->id == message.id &&
                          running_->step == Running::Step::kAgrees;
  if (!is_awaited || message.clean_epoch < turn.view->epoch()) return;
  if (running_->unclean.erase(from) == 0 || !running_->unclean.empty()) return;
  running_->install_at_ms = turn.now_ms;
  GoOnWithChange(turn);
}

void Members::GoOnWithChange(const Turn& turn) {
  Running& change = *running_;
  if (change.step < Running::Step::kAgrees) return;
  if (change.step == Running::Step::kAgrees) {
    if (turn.now_ms < change.install_at_ms) return;
    const auto is_gone = [&](Peer peer) { return IsMemberGone(*turn.view, peer); };
    if (std::ranges::any_of(change.unclean, is_gone)) return TimeOut(turn);  // to be planned anew
    // Nor could this node install it (ClusterState::Install).
    if (AskWhetherClean(turn) || (change.gone.empty() && !deps_.cluster.is_clean())) {
      change.install_at_ms = turn.now_ms + kAskAgainMs;
      return;
    }
    if (turn.view->is_alone()) return BeginDrain(turn);
    change.install_at_ms = UINT64_MAX;  // OnAgreed goes on
    return Agree(turn);
  }
  const bool waits = turn.now_ms < change.install_at_ms;
  if (change.step == Running::Step::kDrains) {
    if (waits && (!change.open.empty() || !IsDrained())) return;
    BeginPause(turn);
    return GoOnWithChange(turn);
  }
  if (change.step == Running::Step::kPauses) {
    if (waits && (!change.open.empty() || !IsAtRest())) return;
    change.step = Running::Step::kInstalls;
    change.id = ++last_id_;
    change.install_at_ms = turn.now_ms + kInstallMs;
    change.open = TellMembers(Install{change.id, change.next.Encode()}, turn);
    // Usually this waits only if a member leaves, since the link to it is about to close. All
    // others hear of it in any case.
    const auto goes = [&](const NodeInfo& node) {
      return !change.next.IndexOf(node.id).has_value();
    };
    if (change.is_for_all) {
      change.open.insert(turn.view->members().begin(), turn.view->members().end());
      change.open.erase(kSelf);
      change.install_at_ms = turn.now_ms + kInstallAtAllMs;
    } else if (std::ranges::none_of(turn.view->topology().nodes(), goes)) {
      change.open.clear();
    }
    if (!change.open.empty()) return;
  }
  if ((!change.open.empty() && waits) || !Adopt(change.next, turn)) return;
  const Running done = *std::exchange(running_, std::nullopt);
  if (done.is_for_all) EndDrain(turn);
  if (done.is_for_all && !done.open.empty()) {
    return AnswerJoin(done.joiner,
                      {"the change is applied, so do not repeat it; a member has not answered, and "
                       "will apply it when it is back"},
                      turn);
  }
  const auto& colocation = done.next.colocation_change();
  if (!colocation.has_value() || !done.gone.empty()) return AnswerJoin(done.joiner, {}, turn);
  if (done.joiner.is_nobody) return;
  colocating_ = {done.joiner, colocation->other, done.next.epoch()};  // answered at the end
}

void Members::TimeOut(const Turn& turn) {
  const std::string ids =
      ShortIdsOf(*turn.view, running_->unclean.empty() ? running_->open : running_->unclean);
  std::string why =
      fmt::format("{} did not answer in time; {}", ids.empty() ? "the members" : ids,
                  running_->is_proposed ? "it may still change" : "nothing was changed");
  EndJoin({.why = std::move(why), .is_transient = true, .is_unknown = true}, turn);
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
  if (!stands.has_value()) {
    change.install_at_ms = turn.now_ms + kAskAgainMs;
    return;
  }
  if (*stands == change.next) return BeginDrain(turn);
  TellMembers(Install{++last_id_, stands->Encode()}, turn);
  Adopt(*stands, turn);
  // Another member may have finished this swap, and a second one would undo it.
  if (change.is_for_all && stands->databases() == change.next.databases())
    return EndJoin({.why = "the change is applied, so do not repeat it"}, turn);
  EndJoin(ChangeFailure::Transient("a concurrent change came first"), turn);
}

// A runner may have died after its change was agreed on, and before any node installed it. The next
// change would find that out, but databases are not to be swapped days after a client has asked.
void Members::OnSecond(const Turn& turn) {
  const ClusterView& view = *turn.view;
  if (view.is_alone() || running_.has_value() || view.topology().is_moving()) return;
  const std::optional<Topology> accepted = vote_.Accepted(view);
  if (accepted.has_value() && std::exchange(undecided_epoch_, view.epoch()) == view.epoch())
    FinishSwap(*accepted, turn);
}

void Members::FinishSwap(const Topology& next, const Turn& turn) {
  const bool is_swap =
      next.epoch() == turn.view->epoch() + 1 && next.databases() != turn.topology().databases();
  if (is_swap && !running_.has_value() && AwaitedVoters(*turn.view).empty())
    StartByItself(next, turn);
}

// A command that has begun would work on the other database after a swap, behind later commands.
void Members::BeginDrain(const Turn& turn) {
  Running& change = *running_;
  if (!change.is_for_all || turn.view->peer_version() < kVersionOfHolds) return BeginPause(turn);
  change.step = Running::Step::kDrains;
  change.install_at_ms = turn.DeadlineMs(kDrainMs);
  change.id = ++last_id_;
  OnDrain(0, {.drains = true}, turn);
  change.open = TellMembers(Freeze{.id = change.id, .drains = true}, turn);
}

void Members::EndDrain(const Turn& turn) {
  deps_.flushes.holds().EndDrain();
  if (turn.view->peer_version() >= kVersionOfHolds) TellMembers(Freeze{.resumes = true}, turn);
}

void Members::BeginPause(const Turn& turn) {
  Running& change = *running_;
  change.step = Running::Step::kPauses;
  change.deadline_ms = UINT64_MAX;
  change.install_at_ms = turn.now_ms + kAtRestMs + 3 * turn.view->longest_round_trip_ms();
  change.id = ++last_id_;
  Pause(turn);
  change.open = TellMembers(Freeze{change.id, {}, true}, turn);
}

// --- each member

void Members::OnDrain(LinkId link, const Freeze& message, const Turn& turn) {
  drained_for_ = {link, message.id};
  if (message.resumes) return deps_.flushes.holds().EndDrain();
  deps_.flushes.holds().BeginDrain(turn.now_ms + 2 * (kDrainMs + turn.view->extra_timeout_ms()));
}

bool Members::IsDrained() const {
  return deps_.flushes.holds().drained_loops() == deps_.settings.loops ||
         Sabotaged(deps_.settings.rules.drain_for_swap);
}

void Members::Pause(const Turn& turn) {
  paused_until_ms_ = turn.now_ms + kPausedMs + 4 * turn.view->longest_round_trip_ms();
  deps_.cluster.SetPaused(true);
}

void Members::OnPause(LinkId link, const Freeze& message, const Turn& turn) {
  if (running_.has_value()) return;  // one of two runners has to give way
  Pause(turn);
  paused_for_ = {link, message.id};
}

bool Members::IsAtRest() {
  for (uint32_t index = 0; index < deps_.stripes.size(); ++index) {
    Stripe& stripe = deps_.stripes[index];
    Primary& primary = deps_.primaries[index];
    std::lock_guard lock(stripe.mutex());
    if (!primary.IsAtRest()) return false;
  }
  return true;
}

void Members::TickPause(const Turn& turn) {
  if (drained_for_.ask_id != 0 && IsDrained()) {
    turn.out->answers.push_back(
        {drained_for_.link, 0, Frozen{std::exchange(drained_for_.ask_id, 0), turn.view->epoch()}});
  }
  if (paused_until_ms_ == 0) return;
  if (paused_for_.ask_id != 0 && IsAtRest()) {
    turn.out->answers.push_back(
        {paused_for_.link, 0, Frozen{std::exchange(paused_for_.ask_id, 0), turn.view->epoch()}});
  }
  if (turn.now_ms < paused_until_ms_) return;
  paused_until_ms_ = 0;
  deps_.cluster.SetPaused(false);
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
