#include "cluster/dead_node_remover.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "request/awaited_members.h"
#include "request/redundancy.h"

namespace kindred {
namespace {

// A member that has not repeated its vote for so long has withdrawn it.
constexpr uint64_t kVoteLastsMs = 1500;

bool IsRemovable(const ClusterView& view, Peer dead) {
  const auto is_up = [&](Peer peer) { return peer == kSelf || IsMemberUp(view, peer); };
  if (is_up(dead) || view.IsLeaving(dead)) return false;
  const auto stays = [&](Peer peer) { return is_up(peer) && !view.IsLeaving(peer); };
  return std::ranges::count_if(view.members(), stays) >= view.topology().replicas_wanted() &&
         AwaitedToReplace(view, dead, is_up).empty();
}

}  // namespace

DeadNodeRemover::DeadNodeRemover(const Deps& deps) : deps_(deps) {}

bool DeadNodeRemover::IsOverdue(const std::string& node_id, uint64_t now_ms) const {
  const uint64_t after_ms = deps_.known_nodes.remove_after_ms();
  return after_ms != 0 && std::ranges::any_of(deps_.known_nodes.all(), [&](const KnownNode& node) {
           return node.id == node_id && node.is_dead && now_ms >= node.heard_ms + after_ms;
         });
}

void DeadNodeRemover::OnSecond(const Turn& turn) {
  const ClusterView& view = *turn.view;
  if (deps_.cluster.is_replaced() || view.are_all_alive()) return votes_.clear();
  const Peer runner = Members::RunnerOf(view);
  const auto is_fresh = [&](const auto& vote) { return turn.now_ms < vote.second + kVoteLastsMs; };
  std::vector<std::string> outvoted;
  for (size_t i = 0; i < view.members().size(); ++i) {
    if (view.alive(view.PeerOfNode(i))) continue;
    const RemovalVote vote{view.topology().nodes()[i].id, view.epoch()};
    const bool is_overdue = IsOverdue(vote.node, turn.now_ms);
    if ((!is_overdue && !votes_.contains(vote.node)) || !IsRemovable(view, view.PeerOfNode(i)))
      continue;
    if (is_overdue)
      runner == kSelf ? OnVote(kSelf, vote, turn) : turn.out->sends.push_back({runner, 0, vote});
    if (2 * std::ranges::count_if(votes_[vote.node], is_fresh) > std::ssize(view.members()))
      outvoted.push_back(vote.node);
  }
  if (runner == kSelf && !outvoted.empty()) deps_.members.Remove(std::move(outvoted), turn);
}

void DeadNodeRemover::OnVote(Peer from, const RemovalVote& vote, const Turn& turn) {
  const ClusterView& view = *turn.view;
  if (turn.loop == 0 && view.IsMember(from) && vote.epoch == view.epoch() &&
      view.topology().IndexOf(vote.node).has_value())
    votes_[vote.node][from] = turn.now_ms;
}

}  // namespace kindred
