#ifndef KINDRED_CHANNELS_PUBLISHER_H_
#define KINDRED_CHANNELS_PUBLISHER_H_

// Fans out what one loop's clients publish: once to every node with subscribers, and to local
// subscribers. PUBLISH returns the number of receivers when those nodes have acknowledged it. So
// subscribers see two messages in order if the second was published after the reply to the first,
// on any connection. Messages of one connection share a link, and are always in order. The wait
// also gives backpressure from the slowest node.
//
// Owned by its loop's Node.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "channels/channel_directory.h"
#include "message/outbox.h"

namespace kindred {

class Publisher {
 public:
  // `directory` outlives it.
  Publisher(const ChannelDirectory& directory, uint32_t loop);

  struct What {
    bool shard = false;
    std::string_view channel;
    std::string_view message;
    bool counts_all = true;  // the answer speaks of the whole cluster, else of this node
    uint64_t deadline_ms = 0;
  };
  // Either `request` is 0, and `clients` is the answer, or it comes later.
  struct Begun {
    uint64_t request = 0;
    uint64_t clients = 0;
  };
  using Alive = std::function<bool(Peer)>;
  Begun Begin(const What& what, const Alive& alive, Outbox* out);
  void Abandon(uint64_t request);

  // Nobody waits for how many it reaches.
  static void Send(const ChannelDirectory& directory, uint32_t loop, Publish publish, Outbox* out);

  // Another node's client has published something; it is to be answered.
  Published OnPublish(Peer from, Publish publish, Outbox* out);

  void OnPublished(Peer from, const Published& published, Outbox* out);
  void OnLinkDown(Peer peer, Outbox* out);
  void OnTick(uint64_t now_ms, const Alive& alive, Outbox* out);

 private:
  struct Open {
    uint64_t clients = 0;  // that it has reached
    bool counts_all = true;
    uint64_t deadline_ms = 0;
    absl::InlinedVector<Peer, 4> waits_for = {};
  };
  using Requests = std::map<uint64_t, Open>;

  // Peers of which `is_over` says so are not waited for any more. True: that was the last.
  template <typename IsOver>
  static bool Close(Requests::value_type& request, const IsOver& is_over, Outbox* out);
  template <typename IsOver>
  void CloseAll(const IsOver& is_over, Outbox* out);

  const ChannelDirectory& directory_;
  const uint32_t loop_;
  uint64_t last_request_ = 0;
  Requests open_;
};

}  // namespace kindred

#endif  // KINDRED_CHANNELS_PUBLISHER_H_
