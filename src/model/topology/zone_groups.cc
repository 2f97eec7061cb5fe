#include "topology/zone_groups.h"

#include <algorithm>
#include <functional>
#include <map>
#include <utility>

namespace kindred {
namespace {

// One replica after the other goes to the next group that has a node left for it.
void ShareEvenly(uint32_t replicas, std::vector<ZoneGroup>* groups) {
  for (size_t turn = 0; replicas > 0; ++turn) {
    ZoneGroup& group = (*groups)[turn % groups->size()];
    if (group.replicas == group.nodes.size()) continue;
    ++group.replicas;
    --replicas;
  }
}

std::vector<ZoneGroup> HomeAndOthers(const std::vector<NodeInfo>& nodes, uint32_t replicas,
                                     std::string_view primary_zone) {
  std::vector<ZoneGroup> groups(2);
  ZoneGroup &home = groups[0], &others = groups[1];
  for (size_t i = 0; i < nodes.size(); ++i) {
    const bool is_home = !primary_zone.empty() && nodes[i].zone == primary_zone;
    (is_home ? home : others).nodes.push_back(static_cast<uint16_t>(i));
  }
  others.replicas =
      std::min(replicas - (home.nodes.empty() ? 0 : 1), static_cast<uint32_t>(others.nodes.size()));
  home.replicas = replicas - others.replicas;
  std::erase_if(groups, [](const ZoneGroup& group) { return group.replicas == 0; });
  return groups;
}

uint16_t FirstOf(const ZoneGroup& group, size_t vnode) {
  return group.nodes[group.dealt[vnode].front()];
}

// By vnode, the group that comes first. A vnode keeps its first replica until another candidate
// leads fewer vnodes for its weight. Each change lowers the sum of led * led / weight, so this
// ends.
std::vector<size_t> LeadingGroups(std::span<const ZoneGroup> groups,
                                  const std::vector<NodeInfo>& nodes, const Assignment& now) {
  std::vector<size_t> leading(now.size());
  std::vector<uint64_t> led(nodes.size());
  for (size_t vnode = 0; vnode < now.size(); ++vnode) {
    for (size_t i = 0; i < groups.size() && !now[vnode].empty(); ++i) {
      if (FirstOf(groups[i], vnode) == now[vnode].front()) leading[vnode] = i;
    }
    ++led[FirstOf(groups[leading[vnode]], vnode)];
  }
  for (bool has_changed = true; std::exchange(has_changed, false);) {
    for (size_t vnode = 0; vnode < now.size(); ++vnode) {
      for (size_t i = 0; i < groups.size(); ++i) {
        const uint16_t from = FirstOf(groups[leading[vnode]], vnode),
                       to = FirstOf(groups[i], vnode);
        if ((2 * led[to] + 1) * nodes[from].weight >= (2 * led[from] - 1) * nodes[to].weight)
          continue;
        --led[from];
        ++led[to];
        leading[vnode] = i;
        has_changed = true;
      }
    }
  }
  return leading;
}

}  // namespace

std::vector<ZoneGroup> GroupByZone(const std::vector<NodeInfo>& nodes, uint32_t replicas,
                                   std::string_view primary_zone,
                                   std::span<const uint16_t> holders) {
  std::map<std::string_view, ZoneGroup> zones;
  for (size_t i = 0; i < nodes.size(); ++i)
    zones[nodes[i].zone].nodes.push_back(static_cast<uint16_t>(i));
  if (zones.contains("") || zones.size() >= replicas)
    return HomeAndOthers(nodes, replicas, primary_zone);
  std::vector<ZoneGroup> groups;
  groups.reserve(zones.size());
  for (auto& [name, group] : zones) groups.push_back(std::move(group));
  // An odd replica goes to the primary zone, or to the heaviest. The zone that has it counts for
  // more, or a whole copy of the data would move back and forth as zones grow in turn.
  const auto claim = [&](const ZoneGroup& group) {
    uint64_t weight = 0, held = 0;
    for (uint16_t node : group.nodes) {
      weight += nodes[node].weight;
      held += static_cast<uint64_t>(std::ranges::count(holders, node));
    }
    return std::pair(nodes[group.nodes.front()].zone == primary_zone,
                     weight * std::max<uint64_t>(held, 1));
  };
  std::ranges::stable_sort(groups, std::greater(), claim);
  ShareEvenly(replicas, &groups);
  return groups;
}

std::vector<uint16_t> JoinGroups(std::span<const ZoneGroup> groups,
                                 const std::vector<NodeInfo>& nodes, std::string_view primary_zone,
                                 const Assignment& now) {
  const bool has_home = nodes[groups.front().nodes.front()].zone == primary_zone;
  const std::vector<size_t> leading =
      has_home ? std::vector<size_t>(now.size()) : LeadingGroups(groups, nodes, now);
  std::vector<uint16_t> replicas;
  for (size_t vnode = 0; vnode < now.size(); ++vnode) {
    for (size_t i = 0; i < groups.size(); ++i) {
      const ZoneGroup& group = groups[(leading[vnode] + i) % groups.size()];
      for (uint16_t member : group.dealt[vnode]) replicas.push_back(group.nodes[member]);
    }
  }
  return replicas;
}

}  // namespace kindred
