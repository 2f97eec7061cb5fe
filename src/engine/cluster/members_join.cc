// How the members of a cluster take a new one, or one in the place of another.
#include <algorithm>
#include <functional>
#include <utility>

#include "absl/status/statusor.h"
#include "cluster/members.h"
#include "fmt/format.h"
#include "request/awaited_members.h"
#include "topology/moves.h"
#include "topology/planner.h"
#include "topology/vacancy.h"

namespace kindred {
namespace {

constexpr uint64_t kVoteOnReplacementMs = 4000;

// A replacement that takes longer is given up. With sites it waits for longer leases.
uint64_t ReplaceMs(const Topology& topology) { return topology.HasSites() ? 4000 : 1000; }

constexpr char kRunnerUnreachable[] = "the member that runs joins could not be reached";

ChangeFailure Unreachable(std::string why) {
  return {.why = std::move(why), .is_transient = true, .is_unknown = true};
}

bool HasAddressOf(const NodeInfo& node, const NodeInfo& member) {
  return node.host == member.host && node.peer_port == member.peer_port;
}

std::string SaidOfNode(const NodeInfo& node, std::string_view what) {
  return fmt::format("node {} at {}:{} {}", node.id, node.host, node.peer_port, what);
}

// The member that the joiner replaces: the one that it names, or else the one at its address.
// Nothing: it joins as a further node. Only a member that is gone can be replaced.
absl::StatusOr<std::optional<size_t>> FindReplaced(const JoinAsk& ask, const ClusterView& view) {
  const std::vector<NodeInfo>& nodes = view.topology().nodes();
  const auto is_meant = [&](const NodeInfo& node) {
    return ask.replaces.empty() ? HasAddressOf(ask.node, node) : IsNamedBy(node, ask.replaces);
  };
  const auto found = std::ranges::find_if(nodes, is_meant);
  if (found == nodes.end()) {
    if (ask.replaces.empty()) return std::nullopt;
    return absl::NotFoundError(fmt::format("it has no node {}", ask.replaces));
  }
  if (!ask.replaces.empty() && std::ranges::count_if(nodes, is_meant) > 1) {
    return absl::InvalidArgumentError(
        fmt::format("it has several nodes whose ids begin with {}", ask.replaces));
  }
  const auto index = static_cast<size_t>(found - nodes.begin());
  const Peer peer = view.PeerOfNode(index);
  if (!ask.replaces.empty() && view.alive(peer)) {
    return absl::FailedPreconditionError(
        SaidOfNode(*found, "is alive, and only a node that is gone can be replaced"));
  }
  if (view.link_up(peer)) return absl::UnavailableError(SaidOfNode(*found, "may not be gone yet"));
  return index;
}

}  // namespace

// Nodes are sorted by id.
Peer Members::RunnerOf(const ClusterView& view) {
  for (Peer peer : view.members()) {
    if (view.link_up(peer) && !view.IsEndOfCut(peer)) return peer;
  }
  return *std::ranges::find_if(view.members(), [&](Peer peer) { return view.link_up(peer); });
}

// Without a failure the node is a member now.
void Members::AnswerJoin(const Joiner& joiner, ChangeFailure failure, const Turn& turn) {
  if (joiner.is_nobody) return;
  if (joiner.is_own) return EndOwnChange(failure.Text());
  if (!failure.why.empty()) {
    return turn.out->answers.push_back({joiner.link, deps_.store.last_sequence(),
                                        ChangeFailed{joiner.ask_id, std::move(failure)}});
  }
  JoinTell tell{joiner.ask_id,
                {},
                deps_.cluster.view()->topology().Encode(),
                deps_.roster.snapshot().roster->Encode()};
  turn.out->answers.push_back({joiner.link, deps_.store.last_sequence(), std::move(tell)});
}

void Members::OnMessage(Peer from, LinkId link, JoinAsk message, const Turn& turn) {
  const Peer runner = RunnerOf(*turn.view);
  const Joiner joiner{.link = link, .ask_id = message.id, .passed_to = runner};
  // A node to which others forward a join belongs to their cluster, though it may not know that
  // yet. It must not admit the joiner to a cluster of its own.
  const bool is_joiner = deps_.cluster.IdOf(from) == message.node.id;
  if (!takes_joiners_ || (!is_joiner && !turn.view->IsMember(from))) {
    return AnswerJoin(joiner, ChangeFailure::Transient("a member is still starting"), turn);
  }
  // It may have died, or lost its link, before it was told.
  if (turn.view->topology().IndexOf(message.node.id).has_value()) {
    return AnswerJoin(joiner, {}, turn);
  }
  if (runner == kSelf) return StartJoin(joiner, message, turn);
  if (turn.view->IsMember(from)) {
    return AnswerJoin(joiner, Unreachable(kRunnerUnreachable), turn);
  }
  message.id = ++last_id_;
  passed_on_[message.id] = joiner;
  turn.out->sends.push_back({runner, turn.loop, std::move(message)});
}

void Members::StartJoin(const Joiner& joiner, const JoinAsk& ask, const Turn& turn) {
  const ClusterView& view = *turn.view;
  const NodeInfo& node = ask.node;
  const auto refuse = [&](std::string why) { AnswerJoin(joiner, {std::move(why)}, turn); };
  const auto put_off = [&](std::string why) {
    AnswerJoin(joiner, ChangeFailure::Transient(std::move(why)), turn);
  };
  if (node.id.size() != 40 || IsVacancy(node))
    return refuse("the joining node did not identify itself");
  if (ask.version != 0) {
    if (std::string why = deps_.cluster.WhyTooOld(ask.version); !why.empty())
      return refuse(std::move(why));
  }
  if (running_.has_value())
    return put_off("another node is joining at this moment, so this one waits for its turn");
  const auto replaced = FindReplaced(ask, view);
  if (absl::IsUnavailable(replaced.status()))
    return put_off(std::string(replaced.status().message()));
  if (!replaced.ok()) return refuse(std::string(replaced.status().message()));
  const std::string gone = replaced->has_value() ? view.topology().nodes()[**replaced].id : "";
  if (gone.empty()) {  // it gets its data while the others go on
    if (view.topology().colocation_change().has_value()) {
      return put_off("colocate is being changed");
    }
    const auto target = PlanJoin(view.topology(), node);
    if (!target.ok()) return refuse(std::string(target.status().message()));
    const auto next = PlanMovesTo(*target, view);
    if (!next.ok()) return put_off(std::string(next.status().message()));
    deps_.cluster.NoteFounding();
    return StartChange(joiner, *next, turn);
  }
  if (view.topology().is_recovering()) return put_off("a forced recovery is under way");
  const auto next = PlanReplace(view.topology(), gone, node, deps_.settings.rules.redeal_replaced);
  if (!next.ok()) return refuse(std::string(next.status().message()));
  StartReplacement(joiner, gone, *next, turn);
}

void Members::StartReplacement(const Joiner& asker, const std::string& gone, Topology next,
                               const Turn& turn) {
  const ClusterView& view = *turn.view;
  std::string why = WhyNotToReplace(view, deps_.cluster.PeerOf(gone));
  if (!why.empty() && !Sabotaged(deps_.settings.rules.await_sources)) {
    // A newcomer waits for them, but an operator is refused at once.
    return AnswerJoin(asker, {.why = std::move(why), .is_transient = !HasVacancyOf(next, gone)},
                      turn);
  }
  running_ = {asker, std::move(next), ++last_id_, turn.now_ms + ReplaceMs(turn.topology()),
              view.epoch()};
  running_->gone = gone;
  SuspendLeases(turn);
  running_->awaited = OtherMembers(view);
  std::erase_if(running_->awaited, [&view](Peer peer) { return !view.link_up(peer); });
  deps_.rounds.Begin<Frozen>(
      {.terms = TermsOfRunning(running_->awaited, UINT64_MAX),
       .question = Asking(Freeze{.gone = gone}),
       .counts = [this](Peer peer, const Frozen&,
                        const Turn&) { return running_->awaited.erase(peer) != 0; },
       .is_enough = kUntilOneIsMissing,
       .then = std::bind_front(&Members::OnFrozen, this)},
      turn);
}

// The node that is replaced may have been alive a moment ago, and read under a lease.
void Members::SuspendLeases(const Turn& turn) {
  const uint64_t suspended_ms =
      ReplaceMs(turn.topology()) + Leases::AllEndedMs(turn.topology().HasSites());
  deps_.leases.Suspend(turn.steady_us + suspended_ms * 1000);
}

void Members::OnMessage(Peer from, LinkId link, Freeze message, const Turn& turn) {
  if (message.pauses || message.drains || message.resumes)
    return deps_.holder.OnPreviousForm(from, link, message, turn);
  SuspendLeases(turn);
  const bool reaches = turn.view->link_up(deps_.cluster.PeerOf(message.gone));
  turn.out->answers.push_back({link, 0, Frozen{message.id, turn.view->epoch(), reaches}});
}

void Members::OnFrozen(Tally<Frozen>&& tally, const Turn& turn) {
  if (!tally.missing.empty()) return EndJoin(Unreachable("a member could not be reached"), turn);
  const auto reaches = [](const auto& each) { return each.second.reaches; };
  if (EndIfReached(std::ranges::any_of(tally.answers, reaches), turn)) return;
  Later(&Members::OnLeasesEnded, turn.now_ms + Leases::AllEndedMs(turn.topology().HasSites()));
}

// Only a node that nobody reaches is replaced.
bool Members::EndIfReached(bool is_reached, const Turn& turn) {
  const std::string gone = running_->gone;
  if (!is_reached && !turn.view->link_up(deps_.cluster.PeerOf(gone))) return false;
  EndJoin(ChangeFailure::Transient(fmt::format("node {} may not be gone yet", gone)), turn);
  return true;
}

void Members::OnLeasesEnded(const Turn& turn) {
  if (EndIfReached(false, turn)) return;
  running_->deadline_ms += kVoteOnReplacementMs;
  BeginAgreeing(turn);
}

// Members that are suspected are waited for all the same.
RoundTerms Members::TermsOfRunning(std::set<Peer> peers, uint64_t deadline_ms) {
  running_->round = deps_.rounds.NewId();
  return {std::move(peers), deadline_ms, deadline_ms, 0, running_->round};
}

void Members::Later(Running::Next next, uint64_t at_ms) {
  running_->later = next;
  running_->later_ms = at_ms;
}

// The holds of a swap that may have been chosen stay until their nodes know the outcome.
void Members::EndJoin(ChangeFailure failure, const Turn& turn) {
  const Running ended = *std::exchange(running_, std::nullopt);
  deps_.rounds.Cancel(ended.round);
  if (ended.barrier != nullptr)
    ended.is_proposed ? ended.barrier->Leave() : ended.barrier->Release(turn);
  AnswerJoin(ended.joiner, std::move(failure), turn);
}

void Members::OnLinkDown(Peer peer, const Turn& turn) {
  if (running_.has_value() && running_->survivors.contains(peer) &&
      running_->stage != Running::Stage::kInstalls)
    EndJoin(Unreachable("a survivor could not be reached"), turn);
  std::erase_if(passed_on_, [&](const auto& each) {
    const bool is_lost = each.second.passed_to == peer;
    // A join can be repeated, but a second SWAPDB would undo the first.
    const ChangeFailure unanswered{
        .why = "the member that runs it has not answered; it may still change", .is_unknown = true};
    if (is_lost)
      AnswerJoin(each.second, each.second.is_own ? unanswered : Unreachable(kRunnerUnreachable),
                 turn);
    return is_lost;
  });
}

}  // namespace kindred
