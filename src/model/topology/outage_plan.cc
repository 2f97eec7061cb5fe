#include "topology/outage_plan.h"

#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

namespace kindred {

namespace {

// Nodes are named by their indexes in the target.
class OutagePlanner {
 public:
  OutagePlanner(const Topology& topology, const Topology& target, const std::set<std::string>& down)
      : topology_(topology), target_(target), down_(down), load_(target.nodes().size()) {
    for (uint32_t vnode = 0; vnode < target.vnode_count(); ++vnode) {
      for (uint16_t node : target.ReplicasOf(vnode)) ++load_[node];
    }
  }

  bool HasMajority(uint32_t vnode) const {
    const auto counts = [this](uint16_t index) {
      const NodeInfo& node = topology_.nodes()[index];
      return !node.is_filling && !down_.contains(node.id);
    };
    const auto replicas = topology_.ReplicasOf(vnode);
    return 2 * std::ranges::count_if(replicas, counts) > std::ssize(replicas);
  }

  // Nothing: the change needs the vnode to move, or would wait for a node that is filled with it.
  std::optional<std::vector<uint16_t>> Unmoved(uint32_t vnode) const {
    std::vector<uint16_t> holders = HoldersOf(vnode);
    const auto fills = [this](uint16_t n) { return target_.nodes()[n].is_filling && !IsDown(n); };
    const bool may_stay = holders.size() == topology_.replicas_per_vnode() &&
                          holders.size() == target_.replicas_per_vnode() &&
                          std::ranges::none_of(holders, fills);
    return may_stay ? std::optional(std::move(holders)) : std::nullopt;
  }

  // Nothing: too few nodes are up.
  std::optional<std::vector<uint16_t>> Moved(uint32_t vnode) {
    const std::vector<uint16_t> holders = HoldersOf(vnode);
    const auto planned = target_.ReplicasOf(vnode);
    std::vector<uint16_t> replicas(planned.begin(), planned.end());
    std::erase_if(replicas, [&](uint16_t node) { return !MayHold(node, holders); });
    while (replicas.size() < planned.size()) {
      const auto substitute = FindSubstitute(replicas, holders);
      if (!substitute.has_value()) return std::nullopt;
      replicas.push_back(*substitute);
      ++load_[*substitute];
    }
    return replicas;
  }

 private:
  bool IsDown(uint16_t node) const { return down_.contains(target_.nodes()[node].id); }

  bool MayHold(uint16_t node, const std::vector<uint16_t>& holders) const {
    return !IsDown(node) || std::ranges::count(holders, node) > 0;
  }

  // The present replicas, but for those that leave.
  std::vector<uint16_t> HoldersOf(uint32_t vnode) const {
    std::vector<uint16_t> holders;
    for (uint16_t node : topology_.ReplicasOf(vnode)) {
      if (const auto index = target_.IndexOf(topology_.nodes()[node].id))
        holders.push_back(static_cast<uint16_t>(*index));
    }
    return holders;
  }

  std::optional<uint16_t> FindSubstitute(const std::vector<uint16_t>& replicas,
                                         const std::vector<uint16_t>& holders) const {
    const std::vector<NodeInfo>& nodes = target_.nodes();
    const auto drawbacks = [&](uint16_t node) {
      const auto shares_zone = [&](uint16_t other) {
        return nodes[other].zone == nodes[node].zone;
      };
      return std::tuple(std::ranges::count_if(replicas, shares_zone),
                        std::ranges::count(holders, node) == 0,
                        (load_[node] + 1) * kWeightMax / nodes[node].weight);
    };
    std::optional<uint16_t> best;
    for (size_t i = 0; i < nodes.size(); ++i) {
      const auto node = static_cast<uint16_t>(i);
      if (std::ranges::count(replicas, node) > 0 || !MayHold(node, holders)) continue;
      if (!best.has_value() || drawbacks(node) < drawbacks(*best)) best = node;
    }
    return best;
  }

  const Topology& topology_;
  const Topology& target_;
  const std::set<std::string>& down_;
  std::vector<uint64_t> load_;  // vnodes
};

std::string AdviceToStart(const std::set<std::string>& down) {
  if (down.empty()) return "Nothing was changed: wait for the nodes that are filling";
  std::string ids;
  for (const std::string& id : down)
    absl::StrAppend(&ids, ids.empty() ? "" : ", ", id.substr(0, 8));
  return absl::StrCat("Nothing was changed: start the nodes that are down (", ids, ")");
}

}  // namespace

absl::StatusOr<Topology> PlanAround(const Topology& topology, const Topology& target,
                                    const std::set<std::string>& down) {
  if (down.empty() && std::ranges::none_of(topology.nodes(), &NodeInfo::is_filling)) return target;
  OutagePlanner planner(topology, target, down);
  std::vector<uint16_t> all;
  uint32_t without_majority = 0, without_target = 0;
  for (uint32_t vnode = 0; vnode < target.vnode_count(); ++vnode) {
    const bool may_move = planner.HasMajority(vnode);
    if (const auto replicas = may_move ? planner.Moved(vnode) : planner.Unmoved(vnode)) {
      all.insert(all.end(), replicas->begin(), replicas->end());
    } else {
      ++(may_move ? without_target : without_majority);
    }
  }
  if (without_majority > 0) {
    return absl::FailedPreconditionError(
        absl::StrCat("a change of the cluster needs a majority of the replicas, but ",
                     without_majority, " vnodes have none. ", AdviceToStart(down),
                     ", or see kindred recover if they are lost for good"));
  }
  if (without_target > 0) {
    return absl::FailedPreconditionError(
        absl::StrCat(without_target, " vnodes could only move to a node that is down. ",
                     AdviceToStart(down), ", replace them, or have them leave together"));
  }
  return Topology(target.epoch(), target.replicas_wanted(), target.vnode_count(), target.nodes(),
                  std::move(all), 0, target.colocation(), {}, {}, target.databases(),
                  target.primary_zone());
}

}  // namespace kindred
