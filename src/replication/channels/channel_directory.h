#ifndef KINDRED_CHANNELS_CHANNEL_DIRECTORY_H_
#define KINDRED_CHANNELS_CHANNEL_DIRECTORY_H_

// Who listens to what, in the whole cluster: for each channel and pattern how many clients of which
// node, and what each node wants to hear of keys that change. So a message travels to the nodes
// that have subscribers for it, and to no others; and PUBSUB is answered without asking anybody.
// Every loop of every node tells the others of its own clients (channels/announcer.h).
//
// What a node has told stays until it tells otherwise, also while it is away: whoever asks says
// which nodes count.
//
// Any thread; one lock, which nobody takes to publish while nobody subscribes.

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/inlined_vector.h"
#include "base/hash.h"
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
  void Wish(uint32_t mask, uint32_t events);
  Wishes WishesOf(Peer peer) const;
  Wishes own_wishes() const { return WishesOf(kSelf); }
  // What any node wants; and those that want some of `events`.
  uint32_t wished() const { return wished_.load(std::memory_order_relaxed); }
  std::vector<Peer> PeersThatWish(uint32_t events) const;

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

  void SetLocked(const AtLoop& at, ChannelKind kind, std::string_view name);
  template <typename Voids>
  void ForgetLocked(const Voids& voids);
  void SetWishesLocked(Peer peer, const Wishes& wishes);
  static uint64_t Sum(const Where& where, const Counts& counts);
  const ByName<Where>& Of(ChannelKind kind) const { return names_[static_cast<size_t>(kind)]; }

  std::atomic<bool> empty_{true};
  std::atomic<uint32_t> wished_{0};
  mutable std::mutex mutex_;
  std::array<ByName<Where>, kChannelKinds> names_;  // by ChannelKind; guarded by mutex_, as below
  std::map<Peer, uint64_t> lives_;                  // in which each node has told what is here
  std::map<Peer, Wishes> wishes_;
};

}  // namespace kindred

#endif  // KINDRED_CHANNELS_CHANNEL_DIRECTORY_H_
