// Persists the other members' *interests*: the keyspace events that they have asked for. A node
// that starts while such a member is down still sends the events of its keys.
//
// In the column `meta`: wishes/[node id] -> [1][events u64]
//
// Any loop.
#ifndef KINDRED_STATE_STORED_INTERESTS_H_
#define KINDRED_STATE_STORED_INTERESTS_H_

#include "channels/channel_directory.h"
#include "message/channel_messages.h"
#include "state/cluster_state.h"

namespace kindred {

// At the start. What is restored holds until the member tells its interests itself.
void RestoreInterests(ChannelDirectory& channels, ClusterState& cluster, Store& store);

// Gives the news to the channel directory, and stores the peer's interests if they have changed.
void TakeAudience(ChannelDirectory& channels, ClusterState& cluster, Store& store, Peer from,
                  const Audience& news);

}  // namespace kindred

#endif  // KINDRED_STATE_STORED_INTERESTS_H_
