#ifndef KINDRED_CHANNELS_CHANNEL_DIRECTORY_H_
#define KINDRED_CHANNELS_CHANNEL_DIRECTORY_H_

// The cluster's pub/sub routing table: the number of subscribers of each channel and pattern at
// each node, and each node's interest in key events. A message is sent only to nodes with
// subscribers, and PUBSUB is answered locally. Each loop of each node announces its own clients
// (channels/announcer.h).
//
// A node's entries stay until it updates them, even while it is down. The caller says which nodes
// count.
//
// Any thread; one lock, which publishing does not take while there are no subscribers.

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/inlined_vector.h"
#include "base/hash.h"
#include "base/mutex.h"
#include "message/outbox.h"

namespace kindred {

// A table by channels or patterns, in which nothing is allocated to look one up.
struct NameHash {
  using is_transparent = void;
  size_t operator()(std::string_view name) const { return Hash64(name, 0); }
};
template <typename T>
using ByName = absl::flat_hash_map<std::string, T, NameHash, std::equal_to<>>;

class ChannelDirectory {
 public:
  using Counts = std::function<bool(Peer)>;  // whether a node's clients count

  bool empty() const { return empty_.load(std::memory_order_relaxed); }

  // So many clients of this node's `loop` subscribe to it.
  void SetOwn(uint32_t loop, ChannelKind kind, std::string_view name, uint64_t clients);
  void OnNews(Peer from, const Audience& news);
  // The life in which a peer has last told of its clients (see Audience); 0: it has not told.
  uint64_t LifeOf(Peer peer) const;

  // What this node wants to hear of keys, of what is in `mask`; the rest stays as it is.
  void SetInterests(uint32_t mask, uint32_t events);
  EventInterests InterestsOf(Peer peer) const;
  EventInterests own_interests() const { return InterestsOf(kSelf); }
  // What any node wants; and those that want some of `events`.
  uint32_t wanted_events() const { return wanted_events_.load(std::memory_order_relaxed); }
  std::vector<Peer> PeersInterestedIn(uint32_t events) const;

  // The nodes whose clients a message reaches, in their order, and how many these are. One that
  // subscribes to the channel and to a pattern that fits is reached twice.
  std::map<Peer, uint64_t> Reached(bool shard, std::string_view channel) const;

  // For PUBSUB: the names that fit `pattern`, sorted; how many names there are; and how many
  // clients have subscribed to one.
  std::vector<std::string> NamesOf(ChannelKind kind, std::string_view pattern,
                                   const Counts& counts) const;
  uint64_t CountNames(ChannelKind kind, const Counts& counts) const;
  uint64_t ClientsOf(ChannelKind kind, std::string_view name, const Counts& counts) const;

 private:
  struct AtLoop {
    Peer peer = kSelf;
    uint32_t loop = 0;
    uint64_t clients = 0;
  };
  using Where = absl::InlinedVector<AtLoop, 1>;  // in no order; none with 0 clients

  void SetLocked(const AtLoop& at, ChannelKind kind, std::string_view name) REQUIRES(mutex_);
  template <typename Voids>
  void ForgetLocked(const Voids& voids) REQUIRES(mutex_);
  void SetInterestsLocked(Peer peer, const EventInterests& interests) REQUIRES(mutex_);
  static uint64_t Sum(const Where& where, const Counts& counts);
  const ByName<Where>& Of(ChannelKind kind) const REQUIRES(mutex_) {
    return names_[static_cast<size_t>(kind)];
  }

  std::atomic<bool> empty_{true};
  std::atomic<uint32_t> wanted_events_{0};
  mutable Mutex mutex_;
  std::array<ByName<Where>, kChannelKinds> names_ GUARDED_BY(mutex_);  // by ChannelKind
  std::map<Peer, uint64_t> lives_ GUARDED_BY(mutex_);  // in which each node has told what is here
  std::map<Peer, EventInterests> interests_ GUARDED_BY(mutex_);
};

}  // namespace kindred

#endif  // KINDRED_CHANNELS_CHANNEL_DIRECTORY_H_
