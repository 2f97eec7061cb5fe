// What the tests of this folder share.
#ifndef KINDRED_TESTS_UNIT_REPLICATION_CHANNELS_TWO_PEERS_H_
#define KINDRED_TESTS_UNIT_REPLICATION_CHANNELS_TWO_PEERS_H_

#include "message/outbox.h"

namespace kindred {

inline constexpr Peer kA = 1, kB = 2;
inline constexpr ChannelKind kChannel = ChannelKind::kChannel;

inline bool Alive(Peer) { return true; }

}  // namespace kindred

#endif  // KINDRED_TESTS_UNIT_REPLICATION_CHANNELS_TWO_PEERS_H_
