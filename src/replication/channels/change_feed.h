// Tells of what has become of keys: one stream, from the primary of each key, to all nodes whose
// clients want to hear of it.
//
//   - As Redis's keyspace notifications, which are messages on channels that their names tell:
//     __keyspace@0__:KEY says "set", and __keyevent@0__:set says KEY.
//   - As KeysChanged, to nodes of whose clients some keep copies of what they have read, or are
//   blocked.
//
// Nodes say what they want with what their clients subscribe to (channels/announcer.h). Where
// nobody wants anything, commands write nothing down.
#ifndef KINDRED_CHANNELS_CHANGE_FEED_H_
#define KINDRED_CHANNELS_CHANGE_FEED_H_

#include <cstdint>

#include "channels/channel_directory.h"
#include "channels/event_delivery.h"
#include "message/outbox.h"
#include "topology/database_map.h"
#include "value/key_event.h"

namespace kindred {

// On links of `lane`. All events of a key take the same, and so keep their order. Those that
// name a version go through `delivery`, if there is one.
void TellNotifications(const ChannelDirectory& directory, const KeyEvents& events,
                       const DatabaseMap& databases, uint32_t lane, Outbox* out,
                       EventDelivery* delivery = nullptr);
// `writer`: see KeysChanged.
void TellChangedKeys(const ChannelDirectory& directory, const KeyEvents& events, uint64_t writer,
                     uint32_t lane, Outbox* out);

}  // namespace kindred

#endif  // KINDRED_CHANNELS_CHANGE_FEED_H_
