#include "topology/recovery_plan.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "topology/planner.h"

namespace kindred {
namespace {

// What is left of a vnode, by indexes into the nodes of the old topology.
struct Remains {
  std::vector<uint16_t> whole;    // replicas that count
  std::vector<uint16_t> partial;  // were being filled, and have taken writes meanwhile
  uint32_t seats = 0;
  uint32_t filling_seats = 0;

  uint32_t majority() const { return seats / 2 + 1; }
};

Remains RemainsOf(const Topology& topology, uint32_t vnode, const std::vector<bool>& is_lost) {
  Remains remains;
  remains.seats = topology.SeatsOf(vnode);
  const auto holders = topology.ReplicasOf(vnode);
  for (uint16_t node : holders) {
    if (is_lost[node]) continue;
    const bool is_filling = topology.nodes()[node].is_filling;
    (is_filling ? remains.partial : remains.whole).push_back(node);
    remains.filling_seats += is_filling ? 1 : 0;
  }
  for (uint16_t node : topology.NextReplicasOf(vnode)) {
    if (!is_lost[node] && std::ranges::count(holders, node) == 0) remains.partial.push_back(node);
  }
  return remains;
}

std::vector<bool> LostNodesOf(const Topology& topology, std::span<const std::string> lost) {
  std::vector<bool> is_lost;
  is_lost.reserve(topology.nodes().size());
  for (const NodeInfo& node : topology.nodes())
    is_lost.push_back(std::ranges::find(lost, node.id) != lost.end());
  return is_lost;
}

// The nodes that hold the vnode until it has moved, and in how many seats. Without the seat of a
// node that was filling, a majority of the rest still meets every majority that there was.
std::pair<std::vector<uint16_t>, uint32_t> HoldersOf(Remains remains, Rule asks_all) {
  std::vector<uint16_t> holders = std::move(remains.whole);
  if (holders.size() >= remains.majority()) return {holders, remains.seats - remains.filling_seats};
  holders.insert(holders.end(), remains.partial.begin(), remains.partial.end());
  holders.resize(std::min<size_t>(holders.size(), kReplicasMax));
  const auto count = static_cast<uint32_t>(holders.size());
  return {holders, count > 0 && !Sabotaged(asks_all) ? 2 * count - 1 : count};
}

}  // namespace

RecoveryLoss LossOfRecovery(const Topology& topology, std::span<const std::string> lost) {
  const std::vector<bool> is_lost = LostNodesOf(topology, lost);
  RecoveryLoss loss;
  for (uint32_t vnode = 0; vnode < topology.vnode_count(); ++vnode) {
    const Remains remains = RemainsOf(topology, vnode, is_lost);
    const size_t whole = remains.whole.size();
    if (whole < remains.majority()) loss.without_majority.push_back(vnode);
    if (remains.seats - whole >= remains.majority()) loss.at_risk.push_back(vnode);
    if (whole == 0) loss.without_copy.push_back(vnode);
  }
  return loss;
}

Topology PlanRecovery(const Topology& topology, std::span<const std::string> lost, Rule asks_all) {
  const std::vector<bool> is_lost = LostNodesOf(topology, lost);
  std::vector<NodeInfo> nodes;
  std::vector<uint16_t> place_of;  // by old index
  for (size_t i = 0; i < is_lost.size(); ++i) {
    place_of.push_back(static_cast<uint16_t>(nodes.size()));
    if (is_lost[i]) continue;
    NodeInfo& node = nodes.emplace_back(topology.nodes()[i]);
    node.is_filling = node.is_leaving = false;
  }
  const Topology target = PlanNodes(topology, nodes);
  MoveOrigin origin = OriginOf(target);
  std::vector<uint16_t> now, next;
  for (uint32_t vnode = 0; vnode < topology.vnode_count(); ++vnode) {
    auto [holders, seats] = HoldersOf(RemainsOf(topology, vnode, is_lost), asks_all);
    for (uint16_t& node : holders) node = place_of[node];
    const auto dealt = target.ReplicasOf(vnode);
    if (holders.empty()) {
      holders.assign(dealt.begin(), dealt.end());
      seats = static_cast<uint32_t>(dealt.size());
    }
    holders.resize(kReplicasMax, kNoNode);
    now.insert(now.end(), holders.begin(), holders.end());
    next.insert(next.end(), dealt.begin(), dealt.end());
    origin.seats.push_back(static_cast<uint8_t>(seats));
  }
  const bool moves = nodes.size() > 1;
  if (!moves) now = std::exchange(next, {});
  return {topology.epoch() + kRecoverySkippedEpochs,
          topology.replicas_wanted(),
          topology.vnode_count(),
          std::move(nodes),
          std::move(now),
          0,
          topology.colocation(),
          std::move(next),
          {},
          topology.databases(),
          topology.primary_zone(),
          moves ? std::optional(std::move(origin)) : std::nullopt};
}

}  // namespace kindred
