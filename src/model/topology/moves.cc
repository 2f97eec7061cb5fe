#include "topology/moves.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "topology/planner.h"
#include "topology/vacancy.h"

namespace kindred {
namespace {

enum class Of { kNow, kNext };

// Of each vnode in turn, by their places among these nodes, which have all of them.
std::vector<uint16_t> Replicas(const Topology& topology, Of which,
                               const std::vector<NodeInfo>& nodes) {
  std::vector<uint16_t> places;
  for (const NodeInfo& node : topology.nodes()) {
    const auto place = std::ranges::lower_bound(nodes, node.id, {}, &NodeInfo::id);
    places.push_back(static_cast<uint16_t>(place - nodes.begin()));
  }
  std::vector<uint16_t> replicas;
  for (uint32_t vnode = 0; vnode < topology.vnode_count(); ++vnode) {
    const auto of_vnode =
        which == Of::kNow ? topology.ReplicasOf(vnode) : topology.NextReplicasOf(vnode);
    for (uint16_t index : of_vnode) replicas.push_back(places[index]);
  }
  return replicas;
}

absl::StatusOr<uint32_t> NumberOf(const std::string& text) {
  uint32_t number = 0;
  if (absl::SimpleAtoi(text, &number)) return number;
  return absl::InvalidArgumentError(absl::StrCat("\"", text, "\" is not a number"));
}

absl::StatusOr<Topology> PlanLeaveOfAll(const Topology& topology,
                                        std::span<const std::string> named) {
  std::vector<NodeInfo> nodes = topology.nodes();
  for (const std::string& beginning : named) {
    const auto id = IdOfMember(topology, beginning);
    if (!id.ok()) return id.status();
    std::erase_if(nodes, [&](const NodeInfo& node) { return node.is_leaving || node.id == *id; });
  }
  if (nodes.empty()) return absl::FailedPreconditionError("the last node cannot leave");
  return PlanNodes(topology, std::move(nodes));
}

absl::StatusOr<Topology> PlanGiveUp(const Topology& topology, const std::string& id) {
  NodeInfo vacancy = topology.nodes()[*topology.IndexOf(id)];
  if (IsVacancy(vacancy)) return topology;
  if (topology.replicas_per_vnode() < 3) {
    return absl::FailedPreconditionError(
        "with fewer than 3 replicas its keys have no majority without it; replace it, or see "
        "kindred recover");
  }
  vacancy.id = VacancyIdOf(id);
  return PlanReplace(topology, id, std::move(vacancy));
}

}  // namespace

absl::StatusOr<std::string> IdOfMember(const Topology& topology, std::string_view beginning) {
  std::vector<std::string_view> ids;
  for (const NodeInfo& node : topology.nodes()) {
    if (!beginning.empty() && IsNamedBy(node, beginning)) ids.push_back(node.id);
  }
  if (ids.size() == 1) return std::string(ids.front());
  return absl::NotFoundError(absl::StrCat(
      ids.empty() ? "there is no node " : "there are several nodes whose ids begin with ",
      std::string(beginning)));
}

Topology PlanMoves(const Topology& topology, const Topology& target) {
  std::optional<MoveOrigin> origin = topology.origin();
  if (!topology.is_moving()) origin = OriginOf(topology);
  std::vector<NodeInfo> nodes = target.nodes();
  for (const NodeInfo& node : topology.nodes()) {
    if (target.IndexOf(node.id).has_value()) continue;
    const auto place = std::ranges::lower_bound(nodes, node.id, {}, &NodeInfo::id);
    nodes.insert(place, node)->is_leaving = true;
  }
  std::vector<uint16_t> now = Replicas(topology, Of::kNow, nodes);
  std::vector<uint16_t> next = Replicas(target, Of::kNow, nodes);
  return Topology(topology.epoch() + 1, target.replicas_wanted(), topology.vnode_count(),
                  std::move(nodes), std::move(now), 0, topology.colocation(), std::move(next), {},
                  topology.databases(), target.primary_zone(), std::move(origin));
}

bool IsSameButEpoch(const Topology& topology, const Topology& next) {
  const auto is_same = [&](uint32_t vnode) {
    return std::ranges::equal(topology.ReplicasOf(vnode), next.ReplicasOf(vnode)) &&
           std::ranges::equal(topology.NextReplicasOf(vnode), next.NextReplicasOf(vnode));
  };
  bool is_dealt_alike = topology.nodes() == next.nodes() &&
                        topology.replicas_wanted() == next.replicas_wanted() &&
                        topology.primary_zone() == next.primary_zone();
  for (uint32_t vnode = 0; is_dealt_alike && vnode < topology.vnode_count(); ++vnode) {
    is_dealt_alike = is_same(vnode);
  }
  return is_dealt_alike;
}

Topology PlanMoved(const Topology& topology) {
  CHECK(topology.is_moving());
  std::vector<NodeInfo> nodes = topology.nodes();
  std::erase_if(nodes, [](const NodeInfo& node) { return node.is_leaving; });
  std::vector<uint16_t> replicas = Replicas(topology, Of::kNext, nodes);
  return Topology(topology.epoch() + 1, topology.replicas_wanted(), topology.vnode_count(),
                  std::move(nodes), std::move(replicas), 0, topology.colocation(), {}, {},
                  topology.databases(), topology.primary_zone());
}

absl::StatusOr<Topology> PlanCancel(const Topology& topology) {
  const auto refusal = [](const char* why) { return absl::FailedPreconditionError(why); };
  if (!topology.is_moving()) {
    const auto fills = [](const NodeInfo& node) { return node.is_filling && !IsVacancy(node); };
    return refusal(std::ranges::any_of(topology.nodes(), fills)
                       ? "a replacement cannot be cancelled; let it fill, or replace it again"
                       : "no change is in progress");
  }
  if (topology.is_recovering()) return refusal("a forced recovery cannot be cancelled");
  if (!topology.origin().has_value()) {
    return refusal(
        "this change began before all nodes were upgraded; undo it with the opposite change");
  }
  const MoveOrigin& origin = *topology.origin();
  std::vector<NodeInfo> nodes;
  for (const MoveOrigin::Member& member : origin.members) {
    NodeInfo& node = nodes.emplace_back(topology.nodes()[*topology.IndexOf(member.id)]);
    node.zone = member.zone;
    node.weight = member.weight;
    node.is_leaving = false;
  }
  std::vector<uint16_t> replicas = Replicas(topology, Of::kNow, nodes);
  return Topology(topology.epoch() + 1, origin.replicas_wanted, topology.vnode_count(),
                  std::move(nodes), std::move(replicas), 0, topology.colocation(), {}, {},
                  topology.databases(), origin.primary_zone);
}

absl::StatusOr<Topology> PlanWanted(const Topology& topology, std::span<const std::string> words) {
  const std::string_view what = words.empty() ? std::string_view() : words[0];
  const auto is = [&](std::string_view name, size_t count) {
    return what == name && words.size() == count;
  };
  if (is("cancel", 1)) return PlanCancel(topology);
  if (is("rebalance", 1)) return PlanRebalance(topology);
  if (is("primary-zone", 2)) return PlanPrimaryZone(topology, words[1]);
  if (is("replicas", 2)) {
    const auto replicas = NumberOf(words[1]);
    return replicas.ok() ? PlanReplicas(topology, *replicas) : replicas.status();
  }
  if (what == "leave" && words.size() >= 2) return PlanLeaveOfAll(topology, words.subspan(1));
  if (!is("give-up", 2) && !is("weight", 3) && !is("zone", 3)) {
    return absl::InvalidArgumentError("this change of the cluster is not known");
  }
  const auto id = IdOfMember(topology, words[1]);
  if (!id.ok()) return id.status();
  if (what == "give-up") return PlanGiveUp(topology, *id);
  if (what == "zone") return PlanZone(topology, *id, words[2]);
  const auto weight = NumberOf(words[2]);
  return weight.ok() ? PlanWeight(topology, *id, *weight) : weight.status();
}

std::vector<NodeMoves> MovesBetween(const Topology& topology, const Topology& target) {
  std::map<std::string_view, NodeMoves> by_id;
  for (const NodeInfo& node : topology.nodes()) by_id[node.id].id = node.id;
  for (const NodeInfo& node : target.nodes()) by_id[node.id].id = node.id;
  for (uint32_t vnode = 0; vnode < topology.vnode_count(); ++vnode) {
    const auto now = topology.ReplicasOf(vnode);
    for (uint16_t index : now) ++by_id[topology.nodes()[index].id].before;
    for (uint16_t index : target.ReplicasOf(vnode)) {
      NodeMoves& node = by_id[target.nodes()[index].id];
      ++node.after;
      const auto before = topology.IndexOf(node.id);
      const bool has = before.has_value() && std::ranges::count(now, *before) > 0;
      node.gets += has ? 0 : 1;
    }
  }
  std::vector<NodeMoves> moves;
  moves.reserve(by_id.size());
  for (auto& [id, node] : by_id) moves.push_back(std::move(node));
  return moves;
}

}  // namespace kindred
