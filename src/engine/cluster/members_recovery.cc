// The ways out of a change that is stuck, and of a lost majority. tests/models/disasters.py has
// their rules as a model that runs.
//
// While data moves, every write has a majority of the old replicas. So these can take the move
// back (cluster/successor_vote.h). The runner does that by itself if the move costs a vnode its
// majority.
//
// Only an operator overrules a majority:
//
//   1. The runner asks all members that it reaches, the survivors, whether they reach a lost one.
//   2. If none does, each refuses the lost ones from now on, durably (rollback/rollback_guard.h).
//   3. The leases that these held run out. Their grants end as any do: a primary that takes over a
//      vnode names later dots than the survivors have granted.
//   4. All survivors agree on a topology without them (topology/recovery_plan.h), which is
//      installed like any other.
//
// Each step may be repeated, so after any interruption the operator just asks again.
#include <algorithm>
#include <functional>
#include <utility>

#include "base/quoted.h"
#include "cluster/members.h"
#include "fmt/format.h"
#include "request/awaited_members.h"
#include "request/redundancy.h"
#include "topology/moves.h"
#include "topology/recovery_plan.h"
#include "topology/vacancy.h"

namespace kindred {
namespace {

// Beyond the time after which a node is gone. A node that just restarts does not undo a long move.
constexpr uint64_t kCancelAfterMs = 3000;
constexpr uint64_t kGiveUpMs = 7000;

// Empty: the operator has named just the lost members, or nobody.
std::string WhyOthersAreLost(const Topology& topology, std::span<const std::string> named,
                             const std::vector<std::string>& lost) {
  if (named.empty()) return {};
  std::set<std::string> open(lost.begin(), lost.end());
  for (const std::string& beginning : named) {
    const auto is_meant = [&](const NodeInfo& node) { return IsNamedBy(node, beginning); };
    const auto node = std::ranges::find_if(topology.nodes(), is_meant);
    if (node == topology.nodes().end() && lost.empty()) continue;  // it has been given up
    if (std::ranges::count_if(topology.nodes(), is_meant) != 1)
      return fmt::format("{} is not the beginning of one member's id", Quoted(beginning));
    if (std::ranges::count(lost, node->id) == 0)
      return fmt::format("node {} is reachable, so it is not given up", node->id.substr(0, 8));
    open.erase(node->id);
  }
  if (open.empty()) return {};
  return fmt::format("node {} is unreachable, too, and was not named", open.begin()->substr(0, 8));
}

}  // namespace

// --- cancelling

void Members::StartCancel(const Joiner& asker, Topology before, const Turn& turn) {
  if (!AwaitedVoters(*turn.view).empty()) {
    return AnswerJoin(asker,
                      {"cancelling needs a majority of the members from before the change; start "
                       "them, or see kindred recover if they are lost for good"},
                      turn);
  }
  StartChange(asker, std::move(before), turn);
}

// REQUIRES: data moves, and this node is the runner
bool Members::CancelIfBlocking(const Turn& turn) {
  const ClusterView& view = *turn.view;
  const bool may_cancel = view.topology().origin().has_value() && !view.topology().is_recovering();
  const bool blocks = may_cancel && !view.are_all_alive() && AwaitedVoters(view).empty() &&
                      LastingRedundancyOf(view).blocked_by_move > 0;
  if (!blocks || Sabotaged(deps_.settings.rules.cancel_blocking)) {
    blocked_.reset();
    return false;
  }
  if (!blocked_.has_value() || blocked_->epoch != view.epoch())
    blocked_ = {view.epoch(), turn.now_ms};
  if (turn.now_ms < blocked_->since_ms + kCancelAfterMs) return false;
  StartByItself(*PlanCancel(view.topology()), turn);
  return true;
}

// --- forced recovery: the runner

void Members::StartRecovery(const Joiner& asker, std::span<const std::string> named,
                            const Turn& turn) {
  const ClusterView& view = *turn.view;
  const auto refuse = [&](std::string why) { AnswerJoin(asker, {std::move(why)}, turn); };
  const auto put_off = [&](std::string why) {
    AnswerJoin(asker, ChangeFailure::Transient(std::move(why)), turn);
  };
  if (const auto refusal = deps_.guard.refusal()) {
    return refuse(fmt::format(
        "this node is outdated: recover at one that is not, such as that with the peer port {}",
        refusal->by));
  }
  std::vector<std::string> lost = UnreachedMembers(view);
  if (std::string why = WhyOthersAreLost(view.topology(), named, lost); !why.empty())
    return refuse(std::move(why));
  if (lost.empty() && LossOfRecovery(view.topology(), lost).without_majority.empty())
    return AnswerJoin(asker, {}, turn);
  std::set<Peer> survivors;
  for (Peer peer : view.members()) {
    if (view.link_up(peer)) {
      survivors.insert(peer);
    } else if (!IsMemberGone(view, peer)) {
      return put_off("a link is broken, or has only just gone down");
    }
  }
  const bool is_stuck = running_.has_value() && running_->survivors.empty() &&
                        running_->stage == Running::Stage::kAgrees;
  if (is_stuck)
    EndJoin({.why = "a forced recovery has begun; it may still change", .is_unknown = true}, turn);
  if (running_.has_value()) return put_off("the cluster is being changed at this moment");
  running_ = {asker, PlanRecovery(view.topology(), lost, deps_.settings.rules.recover_from_all),
              ++last_id_, turn.now_ms + kGiveUpMs, view.epoch()};
  running_->lost = std::move(lost);
  running_->survivors = std::move(survivors);
  AskToGiveUp(/*commits=*/false, turn);
}

void Members::AskToGiveUp(bool commits, const Turn& turn) {
  running_->is_proposed = commits;
  running_->awaited = running_->survivors;
  deps_.rounds.Begin<GiveUpTell>(
      {.terms = TermsOfRunning(running_->survivors, UINT64_MAX),
       .question = Asking(GiveUpAsk{0, running_->lost, commits}),
       .counts = [this](Peer peer, const GiveUpTell&,
                        const Turn&) { return running_->awaited.erase(peer) != 0; },
       .is_enough = kUntilOneIsMissing,
       .then = std::bind_front(&Members::OnGivenUp, this, commits)},
      turn);
}

void Members::OnGivenUp(bool commits, Tally<GiveUpTell>&& tally, const Turn& turn) {
  for (const auto& [peer, tell] : tally.answers) {
    if (tell.reached.empty()) continue;
    return EndJoin(
        {fmt::format(
            "node {} still reaches node {}, so that is not given up; stop it, and try again",
            deps_.cluster.IdOf(peer).value_or("").substr(0, 8), tell.reached.substr(0, 8))},
        turn);
  }
  if (!tally.missing.empty()) return TimeOut(turn);
  if (!commits) return AskToGiveUp(/*commits=*/true, turn);
  Later(&Members::BeginAgreeing, turn.now_ms + Leases::AllEndedMs(turn.topology().HasSites()));
}

// --- each survivor

GiveUpTell Members::GiveUp(const GiveUpAsk& ask, const Turn& turn) {
  const uint64_t silent_ms = 2 * deps_.settings.suspect_after_ms;
  std::vector<std::string> members;
  for (const std::string& id : ask.nodes) {
    const auto index = turn.topology().IndexOf(id);
    const Peer peer = index.has_value() ? turn.view->PeerOfNode(*index) : kSelf;
    // It may be able to dial this node, though not the other way round.
    const auto heard = heartbeat_ms_.find(peer);
    const bool has_called = heard != heartbeat_ms_.end() && turn.now_ms < heard->second + silent_ms;
    if (index.has_value() && (turn.view->link_up(peer) || has_called)) return {ask.id, id};
    if (id.size() == deps_.cluster.self_id().size()) members.push_back(id);
  }
  if (ask.commits) deps_.guard.GiveUp(members);
  return {ask.id, {}};
}

void Members::OnMessage(Peer from, LinkId link, const GiveUpAsk& message, const Turn& turn) {
  if (!turn.view->IsMember(from)) return;
  GiveUpTell tell = GiveUp(message, turn);
  turn.out->answers.push_back({link, deps_.store.last_sequence(), std::move(tell)});
}

}  // namespace kindred
