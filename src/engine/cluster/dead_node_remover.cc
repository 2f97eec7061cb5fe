#include "cluster/dead_node_remover.h"

#include <algorithm>
#include <optional>

namespace kindred {
namespace {

// A member that has not repeated its vote for so long has withdrawn it.
constexpr uint64_t kVoteLastsMs = 1500;

// The id of the only member that is down, if the cluster can do without it now.
std::optional<std::string> FindRemovable(const ClusterView& view) {
  const Topology& topology = view.topology();
  const bool is_changing = topology.is_moving() || topology.colocation_change().has_value();
  if (is_changing || topology.nodes().size() <= topology.replicas_wanted()) return std::nullopt;
  std::optional<std::string> down;
  for (size_t i = 0; i < topology.nodes().size(); ++i) {
    const Peer peer = view.PeerOfNode(i);
    const bool is_up = view.alive(peer) || view.IsRelayed(peer);
    if (is_up && !view.IsFilling(peer)) continue;
    if (is_up || peer == kSelf || down.has_value()) return std::nullopt;
    down = topology.nodes()[i].id;
  }
  return down;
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
  if (deps_.cluster.is_replaced()) return;
  const std::optional<std::string> down = FindRemovable(view);
  if (!down.has_value() || !IsOverdue(*down, turn.now_ms)) return;
  const RemovalVote vote{*down, view.epoch()};
  const Peer runner = Members::RunnerOf(view);
  runner == kSelf ? OnVote(kSelf, vote, turn) : turn.out->sends.push_back({runner, 0, vote});
}

void DeadNodeRemover::OnVote(Peer from, const RemovalVote& vote, const Turn& turn) {
  const ClusterView& view = *turn.view;
  if (turn.loop != 0 || !view.IsMember(from) || Members::RunnerOf(view) != kSelf) return;
  votes_[from] = {vote, turn.now_ms};
  std::erase_if(votes_, [&](const auto& each) {
    const Vote& its = each.second;
    return its.vote.epoch != view.epoch() || turn.now_ms >= its.at_ms + kVoteLastsMs;
  });
  const auto agrees = [&](const auto& each) { return each.second.vote.node == vote.node; };
  const auto votes = static_cast<size_t>(std::ranges::count_if(votes_, agrees));
  if (2 * votes > view.members().size() && FindRemovable(view) == vote.node) {
    deps_.members.Remove(vote.node, turn);
  }
}

}  // namespace kindred
