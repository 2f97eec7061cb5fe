#include "topology/planner.h"

#include <algorithm>
#include <map>
#include <numeric>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/hash.h"
#include "topology/assignment.h"
#include "topology/node_pools.h"
#include "topology/shares.h"

namespace kindred {

namespace {

// Zones if there are enough of them for the replicas of a vnode, else each node by itself.
std::vector<uint16_t> Domains(const std::vector<NodeInfo>& nodes, size_t replicas_per_vnode) {
  std::map<std::string, uint16_t> zones;
  for (const NodeInfo& node : nodes) zones.emplace(node.zone, static_cast<uint16_t>(zones.size()));
  std::vector<uint16_t> domains(nodes.size());
  std::iota(domains.begin(), domains.end(), uint16_t{0});
  if (zones.size() < replicas_per_vnode) return domains;
  for (size_t i = 0; i < nodes.size(); ++i) domains[i] = zones[nodes[i].zone];
  return domains;
}

// All vnodes, as if shuffled: what a node gets should be spread over the ring, so that the
// stand-ins of its vnodes are many different nodes.
std::vector<uint32_t> ShuffledVnodes(uint32_t count, uint64_t epoch) {
  std::vector<std::pair<uint64_t, uint32_t>> keyed;
  for (uint32_t vnode = 0; vnode < count; ++vnode) {
    keyed.emplace_back(Hash64(std::to_string(vnode), epoch), vnode);
  }
  std::ranges::sort(keyed);
  std::vector<uint32_t> order;
  for (auto [hash, vnode] : keyed) order.push_back(vnode);
  return order;
}

// Puts the replicas after the first in an order that differs from vnode to vnode but not from
// epoch to epoch: when a node fails, what it was first for falls to all the others alike.
void OrderTheOthers(uint32_t vnode, const std::vector<NodeInfo>& nodes,
                    std::vector<uint16_t>* replicas) {
  auto key = [&](uint16_t node) { return std::pair(Hash64(nodes[node].id, vnode), node); };
  std::sort(replicas->begin() + 1, replicas->end(),
            [&](uint16_t a, uint16_t b) { return key(a) < key(b); });
}

// The old replicas that stay, named by indexes into the new nodes. Where data moves already what
// was planned for it goes on.
Assignment Renumbered(const Topology& topology, const std::vector<NodeInfo>& nodes) {
  std::vector<std::optional<uint16_t>> new_index;
  for (const NodeInfo& node : topology.nodes()) {
    auto found = std::ranges::lower_bound(nodes, node.id, {}, &NodeInfo::id);
    const bool stays = found != nodes.end() && found->id == node.id;
    new_index.push_back(stays ? std::optional(static_cast<uint16_t>(found - nodes.begin()))
                              : std::nullopt);
  }
  Assignment assignment(topology.vnode_count());
  for (uint32_t vnode = 0; vnode < topology.vnode_count(); ++vnode) {
    for (uint16_t index : topology.NextReplicasOf(vnode)) {
      if (new_index[index].has_value()) assignment[vnode].push_back(*new_index[index]);
    }
  }
  return assignment;
}

std::vector<NodeInfo> NodesThatStay(const Topology& topology) {
  std::vector<NodeInfo> nodes = topology.nodes();
  std::erase_if(nodes, [](const NodeInfo& node) { return node.is_leaving; });
  return nodes;
}

// So many replicas of each vnode on these nodes, by their indexes. REQUIRES: they are sorted by id
Assignment Deal(const Topology& topology, const std::vector<NodeInfo>& nodes,
                uint32_t replicas_per_vnode) {
  uint32_t vnodes = topology.vnode_count();
  uint64_t epoch = topology.epoch() + 1;
  AssignmentInput input;
  input.replicas_per_vnode = replicas_per_vnode;
  input.domains = Domains(nodes, input.replicas_per_vnode);
  input.now = Renumbered(topology, nodes);
  input.order = ShuffledVnodes(vnodes, epoch);

  SharesInput shares{.vnodes = vnodes,
                     .replicas_per_vnode = input.replicas_per_vnode,
                     .weights = {},
                     .domains = input.domains,
                     .replicas_now = std::vector<uint32_t>(nodes.size()),
                     .firsts_now = std::vector<uint32_t>(nodes.size())};
  for (const NodeInfo& node : nodes) shares.weights.push_back(node.weight);
  for (const std::vector<uint16_t>& replicas : input.now) {
    for (uint16_t index : replicas) ++shares.replicas_now[index];
    if (!replicas.empty()) ++shares.firsts_now[replicas.front()];
  }
  input.shares = ComputeShares(shares);

  Assignment assignment = Assign(input);
  for (uint32_t vnode = 0; vnode < vnodes; ++vnode)
    OrderTheOthers(vnode, nodes, &assignment[vnode]);
  return assignment;
}

// The next epoch, with these nodes. REQUIRES: they are sorted by id; none is leaving
Topology Plan(const Topology& topology, std::vector<NodeInfo> nodes, uint32_t replicas_wanted,
              const std::string& primary_zone) {
  const uint32_t replicas = std::min(replicas_wanted, static_cast<uint32_t>(nodes.size()));
  const Assignment now = Renumbered(topology, nodes);
  std::vector<NodePool> pools = PoolsByZone(nodes, replicas, primary_zone, now.front());
  for (NodePool& pool : pools) {
    std::vector<NodeInfo> members;
    members.reserve(pool.nodes.size());
    for (uint16_t index : pool.nodes) members.push_back(nodes[index]);
    pool.dealt = Deal(topology, members, pool.replicas);
  }
  std::vector<uint16_t> flat = JoinPools(pools, nodes, primary_zone, now);
  const uint64_t epoch = topology.epoch() + 1;
  return Topology(epoch, replicas_wanted, topology.vnode_count(), std::move(nodes), std::move(flat),
                  epoch, topology.colocation(), {}, {}, topology.databases(), primary_zone);
}

Topology Plan(const Topology& topology, std::vector<NodeInfo> nodes, uint32_t replicas_wanted) {
  return Plan(topology, std::move(nodes), replicas_wanted, topology.primary_zone());
}

// With another one in the place of this member.
template <typename Change>
absl::StatusOr<Topology> PlanWith(const Topology& topology, std::string_view id, Change change) {
  std::vector<NodeInfo> nodes = NodesThatStay(topology);
  const auto member = std::ranges::find(nodes, id, &NodeInfo::id);
  if (member == nodes.end()) {
    return absl::NotFoundError(absl::StrCat("there is no node ", std::string(id)));
  }
  change(*member);
  return Plan(topology, std::move(nodes), topology.replicas_wanted());
}

void MoveTo(const NodeInfo& address, NodeInfo* member) {
  std::string zone = std::move(member->zone);
  const uint32_t weight = member->weight;
  const bool is_filling = member->is_filling, is_leaving = member->is_leaving;
  *member = address;
  member->zone = std::move(zone);
  member->weight = weight;
  member->is_filling = is_filling;
  member->is_leaving = is_leaving;
}

std::vector<uint16_t> AllReplicas(const Topology& topology) {
  std::vector<uint16_t> replicas;
  for (uint32_t vnode = 0; vnode < topology.vnode_count(); ++vnode) {
    std::ranges::copy(topology.ReplicasOf(vnode), std::back_inserter(replicas));
    replicas.resize(size_t{vnode + 1} * topology.replicas_per_vnode(), kNoNode);
  }
  return replicas;
}

// None if nothing moves.
std::vector<uint16_t> AllNextReplicas(const Topology& topology) {
  std::vector<uint16_t> replicas;
  for (uint32_t vnode = 0; topology.is_moving() && vnode < topology.vnode_count(); ++vnode) {
    std::ranges::copy(topology.NextReplicasOf(vnode), std::back_inserter(replicas));
  }
  return replicas;
}

// The same epoch, where the same nodes have told something else of themselves.
Topology WithNodes(const Topology& topology, std::vector<NodeInfo> nodes) {
  return Topology(topology.epoch(), topology.replicas_wanted(), topology.vnode_count(),
                  std::move(nodes), AllReplicas(topology), topology.dealt_epoch(),
                  topology.colocation(), AllNextReplicas(topology), topology.colocation_change(),
                  topology.databases(), topology.primary_zone(), topology.origin());
}

// The next epoch, where other keys may share a slot.
Topology WithColocation(const Topology& topology, Colocation colocation,
                        std::optional<ColocationChange> change) {
  CHECK(!topology.is_moving());
  const uint64_t epoch = topology.epoch() + 1;
  return Topology(epoch, topology.replicas_wanted(), topology.vnode_count(), topology.nodes(),
                  AllReplicas(topology), epoch, std::move(colocation), {}, std::move(change),
                  topology.databases(), topology.primary_zone());
}

size_t PlaceOf(const std::vector<NodeInfo>& nodes, std::string_view id) {
  return static_cast<size_t>(std::ranges::lower_bound(nodes, id, {}, &NodeInfo::id) -
                             nodes.begin());
}

}  // namespace

Topology PlanFirst(NodeInfo self, uint32_t replicas, uint32_t vnodes, Colocation colocation) {
  CHECK(replicas >= 1);
  return Topology(1, replicas, vnodes, {std::move(self)}, std::vector<uint16_t>(vnodes, 0), 1,
                  std::move(colocation));
}

Topology PlanColocation(const Topology& topology, Colocation colocation) {
  return WithColocation(topology, topology.colocation(),
                        ColocationChange{std::move(colocation), false});
}

Topology PlanColocated(const Topology& topology) {
  CHECK(topology.colocation_change().has_value());
  return WithColocation(topology, topology.colocation_change()->other,
                        ColocationChange{topology.colocation(), true});
}

Topology PlanColocationEnd(const Topology& topology) {
  CHECK(topology.colocation_change().has_value());
  return WithColocation(topology, topology.colocation(), std::nullopt);
}

absl::StatusOr<Topology> PlanJoin(const Topology& topology, NodeInfo joiner) {
  if (topology.IndexOf(joiner.id)) {
    return absl::AlreadyExistsError(absl::StrCat("node ", joiner.id, " is a member already"));
  }
  if (joiner.weight < 1 || joiner.weight > kWeightMax) {
    return absl::InvalidArgumentError(absl::StrCat("a node's weight is 1 to ", kWeightMax));
  }
  std::vector<NodeInfo> nodes = NodesThatStay(topology);
  if (nodes.size() >= kNodesMax) {
    return absl::ResourceExhaustedError(
        absl::StrCat("a cluster has at most ", kNodesMax, " nodes"));
  }
  auto place = std::ranges::lower_bound(nodes, joiner.id, {}, &NodeInfo::id);
  nodes.insert(place, std::move(joiner));
  return Plan(topology, std::move(nodes), topology.replicas_wanted());
}

absl::StatusOr<Topology> PlanLeave(const Topology& topology, std::string_view id) {
  if (!topology.IndexOf(id).has_value()) {
    return absl::NotFoundError(absl::StrCat("there is no node ", std::string(id)));
  }
  std::vector<NodeInfo> nodes = NodesThatStay(topology);
  std::erase_if(nodes, [&](const NodeInfo& node) { return node.id == id; });
  if (nodes.empty()) return absl::FailedPreconditionError("the last node cannot leave");
  return Plan(topology, std::move(nodes), topology.replicas_wanted());
}

absl::StatusOr<Topology> PlanWeight(const Topology& topology, std::string_view id,
                                    uint32_t weight) {
  if (weight < 1 || weight > kWeightMax) {
    return absl::InvalidArgumentError(absl::StrCat("a node's weight is 1 to ", kWeightMax));
  }
  return PlanWith(topology, id, [&](NodeInfo& node) { node.weight = weight; });
}

absl::StatusOr<Topology> PlanZone(const Topology& topology, std::string_view id, std::string zone) {
  return PlanWith(topology, id, [&](NodeInfo& node) { node.zone = std::move(zone); });
}

absl::StatusOr<Topology> PlanReplicas(const Topology& topology, uint32_t replicas) {
  if (replicas < 1 || replicas > kReplicasMax) {
    return absl::InvalidArgumentError(absl::StrCat("a key has 1 to ", kReplicasMax, " replicas"));
  }
  return Plan(topology, NodesThatStay(topology), replicas);
}

absl::StatusOr<Topology> PlanPrimaryZone(const Topology& topology, const std::string& zone) {
  std::vector<NodeInfo> nodes = NodesThatStay(topology);
  if (!zone.empty() && std::ranges::count(nodes, zone, &NodeInfo::zone) == 0) {
    return absl::NotFoundError("no node is in that zone");
  }
  return Plan(topology, std::move(nodes), topology.replicas_wanted(), zone);
}

Topology PlanNodes(const Topology& topology, std::vector<NodeInfo> nodes) {
  return Plan(topology, std::move(nodes), topology.replicas_wanted());
}

Topology PlanRebalance(const Topology& topology) {
  return Plan(topology, NodesThatStay(topology), topology.replicas_wanted());
}

absl::StatusOr<Topology> PlanReplace(const Topology& topology, std::string_view gone, NodeInfo node,
                                     Rule redeals) {
  const std::optional<size_t> index = topology.IndexOf(gone);
  if (!index) return absl::NotFoundError(absl::StrCat("there is no node ", std::string(gone)));
  if (topology.IndexOf(node.id)) {
    return absl::AlreadyExistsError(absl::StrCat("node ", node.id, " is a member already"));
  }
  if (topology.is_recovering())
    return absl::FailedPreconditionError("a forced recovery is under way; try again");
  std::vector<NodeInfo> nodes = topology.nodes();
  node.zone = nodes[*index].zone;
  node.weight = nodes[*index].weight;
  node.is_leaving = nodes[*index].is_leaving;  // what moves is dealt without it
  node.is_filling = true;
  std::optional<MoveOrigin> origin = topology.origin();
  if (origin.has_value()) {
    for (MoveOrigin::Member& member : origin->members) {
      if (member.id == gone) member.id = node.id;
    }
    std::ranges::sort(origin->members, {}, &MoveOrigin::Member::id);
  }
  nodes.erase(nodes.begin() + static_cast<ptrdiff_t>(*index));
  const size_t place = PlaceOf(nodes, node.id);
  nodes.insert(nodes.begin() + static_cast<ptrdiff_t>(place), std::move(node));
  std::vector<uint16_t> replicas = AllReplicas(topology), next = AllNextReplicas(topology);
  const auto rename = [&](uint16_t& replica) {
    const size_t now = replica == *index ? place : PlaceOf(nodes, topology.nodes()[replica].id);
    replica = static_cast<uint16_t>(now);
  };
  std::ranges::for_each(replicas, rename);
  std::ranges::for_each(next, rename);
  return Topology(topology.epoch() + 1, topology.replicas_wanted(), topology.vnode_count(),
                  std::move(nodes), std::move(replicas),
                  Sabotaged(redeals) ? topology.dealt_epoch() : 0, topology.colocation(),
                  std::move(next), topology.colocation_change(), topology.databases(),
                  topology.primary_zone(), std::move(origin));
}

Topology PlanFilled(const Topology& topology, std::string_view id) {
  const std::optional<size_t> index = topology.IndexOf(id);
  if (!index) return topology;
  std::vector<NodeInfo> nodes = topology.nodes();
  nodes[*index].is_filling = false;
  return WithNodes(topology, std::move(nodes));
}

Topology PlanAddress(const Topology& topology, const NodeInfo& node) {
  const std::optional<size_t> index = topology.IndexOf(node.id);
  if (!index || node.address_ms < topology.nodes()[*index].address_ms) return topology;
  std::vector<NodeInfo> nodes = topology.nodes();
  MoveTo(node, &nodes[*index]);
  return WithNodes(topology, std::move(nodes));
}

Topology PlanLaterAddresses(const Topology& topology, const Topology& other) {
  std::vector<NodeInfo> nodes = topology.nodes();
  // Before it took another's place a node was alone, and had nothing to be filled with.
  const bool knows_filled = other.nodes().size() > 1;
  for (NodeInfo& member : nodes) {
    const std::optional<size_t> index = other.IndexOf(member.id);
    if (!index) continue;
    const NodeInfo& told = other.nodes()[*index];
    if (told.address_ms > member.address_ms) MoveTo(told, &member);
    if (knows_filled && !told.is_filling) member.is_filling = false;
  }
  return WithNodes(topology, std::move(nodes));
}

Topology PlanSwap(const Topology& topology, uint8_t one, uint8_t other) {
  DatabaseMap databases = topology.databases();
  databases.Swap(one, other);
  return Topology(topology.epoch() + 1, topology.replicas_wanted(), topology.vnode_count(),
                  topology.nodes(), AllReplicas(topology), topology.dealt_epoch(),
                  topology.colocation(), AllNextReplicas(topology), topology.colocation_change(),
                  databases, topology.primary_zone(), topology.origin());
}

}  // namespace kindred
