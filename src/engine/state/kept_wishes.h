// Which keyspace events the other members have asked for, on this node's disk. A node that starts
// while such a member is down still sends the events of its keys.
//
// In the column `meta`: wishes/[node id] -> [1][events u64]
//
// Any loop.
#ifndef KINDRED_STATE_KEPT_WISHES_H_
#define KINDRED_STATE_KEPT_WISHES_H_

#include "channels/channel_directory.h"
#include "message/channel_messages.h"
#include "state/cluster_state.h"

namespace kindred {

// At the start. What is restored holds until the member tells its wishes itself.
void RestoreWishes(ChannelDirectory& channels, ClusterState& cluster, Store& store);

// Gives the news to the channel directory, and stores the peer's wishes if they have changed.
void TakeAudience(ChannelDirectory& channels, ClusterState& cluster, Store& store, Peer from,
                  const Audience& news);

}  // namespace kindred

#endif  // KINDRED_STATE_KEPT_WISHES_H_
