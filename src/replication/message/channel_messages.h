// The messages between the clients of different nodes (channels/channel_directory.h). Plain values.
#ifndef KINDRED_MESSAGE_CHANNEL_MESSAGES_H_
#define KINDRED_MESSAGE_CHANNEL_MESSAGES_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "message/message.h"

namespace kindred {

// What a client subscribes to. A pattern is a glob over channels. Shard channels are apart: neither
// a pattern nor a plain PUBLISH reaches them.
enum class ChannelKind : uint8_t { kChannel = 0, kPattern = 1, kShard = 2 };
inline constexpr size_t kChannelKinds = 3;

// What a node wants to hear of keys: bits of value/key_event.h. The latest version holds.
struct EventInterests {
  uint64_t version = 0;  // 0: it has never wanted anything
  uint64_t events = 0;
};

// How many clients of one of the teller's loops have subscribed to what, and the node's interests;
// answered unless that is nothing.
struct Audience {
  struct Item {
    ChannelKind kind = ChannelKind::kChannel;
    std::string name;
    uint64_t clients = 0;  // 0: none any more
  };
  uint64_t id = 0;
  uint64_t life = 0;  // the teller's clock when it started: what it told before that is void
  uint32_t loop = 0;
  bool anew = false;  // void is what this loop has told before
  std::vector<Item> items = {};
  EventInterests interests = {};

  bool IsNothing() const { return items.empty() && interests.version == 0; }
};
struct AudienceSeen {
  uint64_t id = 0;
};

// What a client has published, for the subscribers at the node that gets it; and how many these
// are.
struct Publish {
  uint64_t id = 0;
  bool shard = false;
  std::string channel;
  std::string message;
};
struct Published {
  uint64_t id = 0;
  uint64_t clients = 0;
};

// Of these keys clients at the node that gets it may keep copies, which are out of date.
struct KeysChanged {
  uint64_t writer = 0;  // whose command did it (Forward::writer)
  bool all = false;     // all keys, or nobody knows which
  std::vector<std::string> keys = {};
};

KINDRED_MESSAGE_TYPE(Audience, 39);
KINDRED_MESSAGE_TYPE(AudienceSeen, 40);
KINDRED_MESSAGE_TYPE(Publish, 41);
KINDRED_MESSAGE_TYPE(Published, 42);
KINDRED_MESSAGE_TYPE(KeysChanged, 45);

}  // namespace kindred

#endif  // KINDRED_MESSAGE_CHANNEL_MESSAGES_H_
