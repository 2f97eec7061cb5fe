#include "topology/node_pools.h"

#include <algorithm>
#include <functional>
#include <map>
#include <utility>

namespace kindred {
namespace {

// One replica after the other goes to the next pool that has a node left for it.
void ShareEvenly(uint32_t replicas, std::vector<NodePool>* pools) {
  for (size_t turn = 0; replicas > 0; ++turn) {
    NodePool& pool = (*pools)[turn % pools->size()];
    if (pool.replicas == pool.nodes.size()) continue;
    ++pool.replicas;
    --replicas;
  }
}

std::vector<NodePool> HomeAndOthers(const std::vector<NodeInfo>& nodes, uint32_t replicas,
                                    std::string_view primary_zone) {
  std::vector<NodePool> pools(2);
  NodePool &home = pools[0], &others = pools[1];
  for (size_t i = 0; i < nodes.size(); ++i) {
    const bool is_home = !primary_zone.empty() && nodes[i].zone == primary_zone;
    (is_home ? home : others).nodes.push_back(static_cast<uint16_t>(i));
  }
  others.replicas =
      std::min(replicas - (home.nodes.empty() ? 0 : 1), static_cast<uint32_t>(others.nodes.size()));
  home.replicas = replicas - others.replicas;
  std::erase_if(pools, [](const NodePool& pool) { return pool.replicas == 0; });
  return pools;
}

uint16_t FirstOf(const NodePool& pool, size_t vnode) {
  return pool.nodes[pool.dealt[vnode].front()];
}

// By vnode, the pool that comes first. A vnode keeps its first replica until another candidate
// leads fewer vnodes for its weight. Each change lowers the sum of led * led / weight, so this
// ends.
std::vector<size_t> LeadingPools(std::span<const NodePool> pools,
                                 const std::vector<NodeInfo>& nodes, const Assignment& now) {
  std::vector<size_t> leading(now.size());
  std::vector<uint64_t> led(nodes.size());
  for (size_t vnode = 0; vnode < now.size(); ++vnode) {
    for (size_t i = 0; i < pools.size() && !now[vnode].empty(); ++i) {
      if (FirstOf(pools[i], vnode) == now[vnode].front()) leading[vnode] = i;
    }
    ++led[FirstOf(pools[leading[vnode]], vnode)];
  }
  for (bool has_changed = true; std::exchange(has_changed, false);) {
    for (size_t vnode = 0; vnode < now.size(); ++vnode) {
      for (size_t i = 0; i < pools.size(); ++i) {
        const uint16_t from = FirstOf(pools[leading[vnode]], vnode), to = FirstOf(pools[i], vnode);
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

std::vector<NodePool> PoolsByZone(const std::vector<NodeInfo>& nodes, uint32_t replicas,
                                  std::string_view primary_zone,
                                  std::span<const uint16_t> holders) {
  std::map<std::string_view, NodePool> zones;
  for (size_t i = 0; i < nodes.size(); ++i)
    zones[nodes[i].zone].nodes.push_back(static_cast<uint16_t>(i));
  if (zones.contains("") || zones.size() >= replicas)
    return HomeAndOthers(nodes, replicas, primary_zone);
  std::vector<NodePool> pools;
  pools.reserve(zones.size());
  for (auto& [name, pool] : zones) pools.push_back(std::move(pool));
  // An odd replica goes to the primary zone, or to the heaviest. The zone that has it counts for
  // more, or a whole copy of the data would move back and forth as zones grow in turn.
  const auto claim = [&](const NodePool& pool) {
    uint64_t weight = 0, held = 0;
    for (uint16_t node : pool.nodes) {
      weight += nodes[node].weight;
      held += static_cast<uint64_t>(std::ranges::count(holders, node));
    }
    return std::pair(nodes[pool.nodes.front()].zone == primary_zone,
                     weight * std::max<uint64_t>(held, 1));
  };
  std::ranges::stable_sort(pools, std::greater(), claim);
  ShareEvenly(replicas, &pools);
  return pools;
}

std::vector<uint16_t> JoinPools(std::span<const NodePool> pools, const std::vector<NodeInfo>& nodes,
                                std::string_view primary_zone, const Assignment& now) {
  const bool has_home = nodes[pools.front().nodes.front()].zone == primary_zone;
  const std::vector<size_t> leading =
      has_home ? std::vector<size_t>(now.size()) : LeadingPools(pools, nodes, now);
  std::vector<uint16_t> replicas;
  for (size_t vnode = 0; vnode < now.size(); ++vnode) {
    for (size_t i = 0; i < pools.size(); ++i) {
      const NodePool& pool = pools[(leading[vnode] + i) % pools.size()];
      for (uint16_t member : pool.dealt[vnode]) replicas.push_back(pool.nodes[member]);
    }
  }
  return replicas;
}

}  // namespace kindred
