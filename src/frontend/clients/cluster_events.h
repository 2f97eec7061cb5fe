#ifndef KINDRED_CLIENTS_CLUSTER_EVENTS_H_
#define KINDRED_CLIENTS_CLUSTER_EVENTS_H_

// Which node tells a keyspace event on its cluster port. In a Redis Cluster each node tells of its
// own keys, so clients subscribe at all masters and expect each event once. Here, too, the key's
// primary tells it. If nobody there has the same subscription, the first node that has it relays
// the event: a client that subscribes at one node, or at the masters of an old map, misses nothing.
//
// Any thread.

#include <algorithm>
#include <bit>
#include <string_view>

#include "channels/announcer.h"
#include "channels/channel_directory.h"
#include "request/cluster_view.h"

namespace kindred {

// What a client publishes on such a channel has the id of its request, and is a message like any
// other.
inline bool IsKeyspaceEvent(const Publish& publish) {
  return std::bit_floor(publish.id) != kChannelRequestBit &&
         (publish.channel.starts_with("__keyspace@") || publish.channel.starts_with("__keyevent@"));
}

// Whether this node's subscribers of `name` get the events of `primary`, which is another node.
inline bool RelaysEvents(const ChannelDirectory& directory, const ClusterView& view, Peer primary,
                         ChannelKind kind, std::string_view name) {
  const auto members = view.members();
  const auto self = std::ranges::find(members, kSelf);
  return directory.ClientsOf(kind, name, [&](Peer peer) {
    return peer == primary || (view.alive(peer) && std::find(members.begin(), self, peer) != self);
  }) == 0;
}

}  // namespace kindred

#endif  // KINDRED_CLIENTS_CLUSTER_EVENTS_H_
