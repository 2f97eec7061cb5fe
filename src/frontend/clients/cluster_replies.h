#ifndef KINDRED_CLIENTS_CLUSTER_REPLIES_H_
#define KINDRED_CLIENTS_CLUSTER_REPLIES_H_

// How the ring looks to clients that know Redis Cluster. Every vnode's primary is published as the
// master of its slots, so that such clients send each command to where it runs. The other replicas
// are not: clients take a replica to hold exactly its master's keys, and scan either of the two.
//
// Nodes that see the same view give the same map, but for the word "myself", and for the ports: a
// client that speaks TLS is sent to ports that do. A node without such a port is told with a port
// of 0, as in Redis. How a client learns that its map is out of date: clients/cluster_client.h.
//
// Pure functions; any thread.

#include <cstdint>
#include <string>
#include <vector>

#include "request/cluster_view.h"
#include "resp/reply_writer.h"
#include "state/cluster_state.h"

namespace kindred {

// The published master, as an index into topology().nodes(): the primary, or else the first live
// replica, if any lives.
uint16_t MasterOf(const ClusterView& view, uint32_t vnode);
// The same in the *delayed* map, where another replica stands for a master that has just returned.
uint16_t DelayedMasterOf(const ClusterView& view, uint32_t vnode);

// A view without nodes, of a node that is not a member of anything, gives empty replies. `tls`: for
// a client that speaks TLS; shards have both ports. `repeats_masters`: each as its own replica.
void WriteClusterSlots(const ClusterView& view, bool tls, ReplyWriter& reply,
                       bool repeats_masters = false);
void WriteClusterShards(const ClusterView& view, ReplyWriter& reply);
std::string ClusterNodesText(const ClusterView& view, bool tls, uint64_t now_ms,
                             bool is_delayed = false);
// Further lines for that, which repeat each live node as its own replica under the id of its shard.
// Lettuce fails reads with ReadFrom.REPLICA if a master has none.
std::string OwnReplicasText(const ClusterView& view, bool tls, uint64_t now_ms);
// Our own links to the members that can be reached.
void WriteClusterLinks(const ClusterView& view, const std::vector<ClusterState::PeerLink>& links,
                       ReplyWriter& reply);
// `takeovers` (clients/slot_maps.h) is added to the node's own epoch.
std::string ClusterInfoText(const ClusterView& view, uint64_t takeovers = 0);
// KINDRED PLACEMENT: the form of CLUSTER SHARDS, with a shard for each list of replicas.
void WritePlacement(const ClusterView& view, ReplyWriter& reply);

// The id of the shard whose master the node is: 40 hex digits made from the node's id.
std::string ShardIdOf(const std::string& node_id);

// OWNERS: slot, vnode, and the replicas in preference order, with the ports of the face that the
// client is at.
struct ClientPort {
  bool cluster_face = false;
  bool tls = false;
};
void WriteOwners(const ClusterView& view, std::string_view key, ClientPort at, ReplyWriter& reply);

}  // namespace kindred

#endif  // KINDRED_CLIENTS_CLUSTER_REPLIES_H_
