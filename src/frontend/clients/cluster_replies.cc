#include "clients/cluster_replies.h"

#include <algorithm>
#include <map>
#include <set>

#include "base/bytes.h"
#include "base/hash.h"
#include "base/hex.h"
#include "fmt/format.h"

namespace kindred {
namespace {

// Neighbouring slots with the same nodes in the same roles.
struct SlotRange {
  uint16_t first = 0;
  uint16_t last = 0;            // Included.
  std::vector<uint16_t> nodes;  // Indexes into topology().nodes(). The master is the first.
};

bool Alive(const ClusterView& view, size_t node) { return view.alive(view.members()[node]); }

std::vector<uint16_t> RolesOf(const ClusterView& view, uint32_t vnode) {
  const std::span<const uint16_t> replicas =
      view.has_left() ? view.topology().NextReplicasOf(vnode) : view.topology().ReplicasOf(vnode);
  std::vector<uint16_t> nodes(replicas.begin(), replicas.end());
  const auto master = std::ranges::min_element(nodes, {}, [&](uint16_t node) {
    const bool is_primary = !view.has_left() && view.PeerOfNode(node) == view.PrimaryOf(vnode);
    return !Alive(view, node) ? 2 : is_primary ? 0 : 1;
  });
  if (master != nodes.end()) std::rotate(nodes.begin(), master, master + 1);
  return nodes;
}

std::vector<uint16_t> OnlyMasterOf(const ClusterView& view, uint32_t vnode) {
  return {MasterOf(view, vnode)};
}

std::vector<uint16_t> OnlyDelayedMasterOf(const ClusterView& view, uint32_t vnode) {
  return {DelayedMasterOf(view, vnode)};
}

using NodesOfVnode = std::vector<uint16_t> (*)(const ClusterView& view, uint32_t vnode);

std::vector<SlotRange> RangesWith(NodesOfVnode nodes_of, const ClusterView& view) {
  std::vector<SlotRange> ranges;
  if (view.topology().nodes().empty()) return ranges;
  for (uint32_t vnode = 0; vnode < view.topology().vnode_count(); ++vnode) {
    auto [first, last] = view.topology().SlotsOf(vnode);
    std::vector<uint16_t> nodes = nodes_of(view, vnode);
    if (!ranges.empty() && ranges.back().nodes == nodes) {
      ranges.back().last = last;
    } else {
      ranges.push_back({first, last, std::move(nodes)});
    }
  }
  return ranges;
}

uint16_t PortFor(ClientPort at, const NodeInfo& node) {
  if (at.tls) return at.cluster_face ? node.tls_cluster_port : node.tls_port;
  return at.cluster_face ? node.cluster_port : node.port;
}

uint16_t ClusterPortFor(bool tls, const NodeInfo& node) { return PortFor({true, tls}, node); }

void WriteEndpoint(const NodeInfo& node, bool tls, ReplyWriter& reply) {
  reply.Array(4);
  reply.Bulk(node.host);
  reply.Integer(ClusterPortFor(tls, node));
  reply.Bulk(node.id);
  reply.Map(0);  // No further endpoints.
}

void WriteShardNode(const ClusterView& view, size_t index, bool master, ReplyWriter& reply) {
  const NodeInfo& node = view.topology().nodes()[index];
  auto field = [&reply](std::string_view name, std::string_view value) {
    reply.Bulk(name);
    reply.Bulk(value);
  };
  auto port = [&reply](std::string_view name, uint16_t number) {
    if (number == 0) return;
    reply.Bulk(name);
    reply.Integer(number);
  };
  reply.Map(6u + (node.cluster_port != 0 ? 1 : 0) + (node.tls_cluster_port != 0 ? 1 : 0));
  field("id", node.id);
  port("port", node.cluster_port);
  port("tls-port", node.tls_cluster_port);
  field("ip", node.host);
  field("endpoint", node.host);
  field("role", master ? "master" : "replica");
  reply.Bulk("replication-offset");
  reply.Integer(0);
  field("health", Alive(view, index) ? "online" : "fail");
}

void WriteShardsWith(NodesOfVnode nodes_of, const ClusterView& view, ReplyWriter& reply) {
  // A shard is what has the same nodes in the same roles.
  std::map<std::vector<uint16_t>, std::vector<SlotRange>> shards;
  for (SlotRange& range : RangesWith(nodes_of, view))
    shards[range.nodes].push_back(std::move(range));
  reply.Array(shards.size());
  for (const auto& [nodes, ranges] : shards) {
    reply.Map(2);
    reply.Bulk("slots");
    reply.Array(2 * ranges.size());
    for (const SlotRange& range : ranges) {
      reply.Integer(range.first);
      reply.Integer(range.last);
    }
    reply.Bulk("nodes");
    reply.Array(nodes.size());
    for (size_t i = 0; i < nodes.size(); ++i) WriteShardNode(view, nodes[i], i == 0, reply);
  }
}

// Of each node the slots that it is the master of, as CLUSTER NODES writes them.
std::vector<std::string> SlotsOfMasters(NodesOfVnode nodes_of, const ClusterView& view) {
  std::vector<std::string> slots(view.topology().nodes().size());
  for (const auto& [first, last, nodes] : RangesWith(nodes_of, view)) {
    slots[nodes[0]] +=
        first == last ? fmt::format(" {}", first) : fmt::format(" {}-{}", first, last);
  }
  return slots;
}

}  // namespace

uint16_t MasterOf(const ClusterView& view, uint32_t vnode) { return RolesOf(view, vnode).front(); }

uint16_t DelayedMasterOf(const ClusterView& view, uint32_t vnode) {
  const std::vector<uint16_t> nodes = RolesOf(view, vnode);
  for (uint16_t node : nodes) {
    const Peer peer = view.PeerOfNode(node);
    const bool serves = node == nodes.front() || (view.alive(peer) && !view.refuses_writes(peer));
    if (serves && !view.sync_state(peer).awaits_clients) return node;
  }
  return nodes.front();
}

void WriteClusterSlots(const ClusterView& view, bool tls, ReplyWriter& reply,
                       bool repeats_masters) {
  const std::vector<SlotRange> ranges = RangesWith(OnlyMasterOf, view);
  reply.Array(ranges.size());
  for (const SlotRange& range : ranges) {
    const NodeInfo& master = view.topology().nodes()[range.nodes[0]];
    reply.Array(repeats_masters ? 4 : 3);
    reply.Integer(range.first);
    reply.Integer(range.last);
    WriteEndpoint(master, tls, reply);
    if (repeats_masters) WriteEndpoint(master, tls, reply);
  }
}

void WriteClusterShards(const ClusterView& view, ReplyWriter& reply) {
  WriteShardsWith(OnlyMasterOf, view, reply);
}

void WritePlacement(const ClusterView& view, ReplyWriter& reply) {
  WriteShardsWith(RolesOf, view, reply);
}

std::string ClusterNodesText(const ClusterView& view, bool tls, uint64_t now_ms, bool is_delayed) {
  const std::vector<NodeInfo>& nodes = view.topology().nodes();
  const std::vector<std::string> slots =
      SlotsOfMasters(is_delayed ? OnlyDelayedMasterOf : OnlyMasterOf, view);
  std::string text;
  for (size_t i = 0; i < nodes.size(); ++i) {
    bool myself = view.members()[i] == kSelf;
    bool alive = Alive(view, i);
    text += fmt::format("{} {}:{}@{} {}master{} - 0 {} {} {}{}\n", nodes[i].id, nodes[i].host,
                        ClusterPortFor(tls, nodes[i]), nodes[i].peer_port, myself ? "myself," : "",
                        alive ? "" : ",fail", myself ? 0 : now_ms, view.epoch(),
                        alive ? "connected" : "disconnected", slots[i]);
  }
  return text;
}

std::string OwnReplicasText(const ClusterView& view, bool tls, uint64_t now_ms) {
  const std::vector<NodeInfo>& nodes = view.topology().nodes();
  std::string text;
  for (size_t i = 0; i < nodes.size(); ++i) {
    if (!Alive(view, i)) continue;
    text += fmt::format("{} {}:{}@{} slave {} 0 {} {} connected\n", ShardIdOf(nodes[i].id),
                        nodes[i].host, ClusterPortFor(tls, nodes[i]), nodes[i].peer_port,
                        nodes[i].id, now_ms, view.epoch());
  }
  return text;
}

void WriteClusterLinks(const ClusterView& view, const std::vector<ClusterState::PeerLink>& links,
                       ReplyWriter& reply) {
  reply.Array(links.size());
  for (const ClusterState::PeerLink& link : links) {
    const auto member = std::find(view.members().begin(), view.members().end(), link.peer);
    const auto index = static_cast<size_t>(member - view.members().begin());
    reply.Map(6);
    reply.Bulk("direction");
    reply.Bulk("to");
    reply.Bulk("node");
    reply.Bulk(member == view.members().end() ? "" : view.topology().nodes()[index].id);
    reply.Bulk("create-time");
    reply.Integer(static_cast<int64_t>(link.since_ms));
    reply.Bulk("events");
    reply.Bulk("rw");
    reply.Bulk("send-buffer-allocated");
    reply.Integer(0);
    reply.Bulk("send-buffer-used");
    reply.Integer(0);
  }
}

std::string ClusterInfoText(const ClusterView& view, uint64_t takeovers) {
  uint32_t slots = 0;
  uint32_t ok = 0;
  std::set<uint16_t> masters;
  for (const SlotRange& range : RangesWith(RolesOf, view)) {
    uint32_t size = range.last - range.first + 1u;
    slots += size;
    const ReplicaSet& replicas = view.ReplicasOf(view.topology().VnodeOf(range.first));
    if (replicas.IsMajority(view.AliveOf(replicas))) ok += size;
    masters.insert(range.nodes[0]);
  }
  return fmt::format(
      "cluster_state:{}\r\n"
      "cluster_slots_assigned:{}\r\n"
      "cluster_slots_ok:{}\r\n"
      "cluster_slots_pfail:0\r\n"
      "cluster_slots_fail:{}\r\n"
      "cluster_known_nodes:{}\r\n"
      "cluster_size:{}\r\n"
      "cluster_current_epoch:{}\r\n"
      "cluster_my_epoch:{}\r\n"
      "cluster_stats_messages_sent:0\r\n"
      "cluster_stats_messages_received:0\r\n"
      "total_cluster_links_buffer_limit_exceeded:0\r\n",
      ok == kSlots ? "ok" : "fail", slots, ok, slots - ok, view.topology().nodes().size(),
      masters.size(), view.epoch(), view.epoch() + takeovers);
}

std::string ShardIdOf(const std::string& node_id) {
  std::string bytes;
  ByteWriter writer(&bytes);
  for (uint64_t seed = 1; seed <= 3; ++seed) writer.U64(Hash64(node_id, seed));
  return HexEncode(std::string_view(bytes).substr(0, 20));
}

void WriteOwners(const ClusterView& view, std::string_view key, ClientPort at, ReplyWriter& reply) {
  uint16_t slot = view.topology().SlotOf(key);
  uint32_t vnode = view.topology().VnodeOf(slot);
  std::span<const uint16_t> replicas;
  if (!view.topology().nodes().empty()) replicas = view.topology().ReplicasOf(vnode);
  reply.Map(3);
  reply.Bulk("slot");
  reply.Integer(slot);
  reply.Bulk("vnode");
  reply.Integer(vnode);
  reply.Bulk("replicas");
  reply.Array(replicas.size());
  for (uint16_t index : replicas) {
    const NodeInfo& node = view.topology().nodes()[index];
    reply.Map(4);
    reply.Bulk("id");
    reply.Bulk(node.id);
    reply.Bulk("host");
    reply.Bulk(node.host);
    reply.Bulk("port");
    reply.Integer(PortFor(at, node));
    reply.Bulk("state");
    reply.Bulk(Alive(view, index) ? "alive" : "suspect");
  }
}

}  // namespace kindred
