// Delivers `expired` and `evicted` notifications at most once to each node that has subscribers.
//
// No client is answered for these events, so nobody would notice a lost one. A notification is a
// Publish whose id is a hash of the channel and of the version that has ended. The sender keeps it
// until Published comes back, and sends it again meanwhile. The receiver remembers the ids and
// drops repeats, also those of another sender: a primary that does not know whether its write has
// taken effect tells the event, and so may the next primary.
//
// Each loop of a member tells its subscriptions when its own link is up. So a member that this node
// has only just met gets all notifications, whether or not it is known to have subscribers.
//
// All of it is in memory. What is kept for a node is dropped when that node restarts, as its
// subscribers are gone, and from the oldest on beyond kKeptBytesMax.
//
// Any thread; one lock, which may be taken under a stripe's.
#ifndef KINDRED_CHANNELS_EVENT_DELIVERY_H_
#define KINDRED_CHANNELS_EVENT_DELIVERY_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "base/mutex.h"
#include "base/rule.h"
#include "channels/channel_directory.h"
#include "message/outbox.h"
#include "value/key_event.h"

namespace kindred {

class EventDelivery {
 public:
  static constexpr uint64_t kResendMs = 250;
  static constexpr uint64_t kMeetingMs = 5000;  // so long a member is one that was just met
  static constexpr size_t kKeptBytesMax = size_t{64} << 20;  // for each node
  static constexpr size_t kRememberedMin = 400'000;          // ids; up to twice as many are

  // Both are rules that the simulator leaves out. `directory` outlives it.
  EventDelivery(const ChannelDirectory& directory, Rule resends, Rule drops_repeats);

  // Whether a Publish, or its answer, is one of these.
  static bool Owns(uint64_t id) { return (id & kIdBit) != 0; }

  // `version`: see KeyEvent.
  void Send(std::string channel, std::string message, uint64_t version, uint32_t lane, Outbox* out);
  // Whether this node has got it before. From now on it has.
  bool IsRepeat(uint64_t id);
  void OnPublished(Peer from, uint64_t id);

  using PeerTest = std::function<bool(Peer)>;
  void OnTick(uint64_t now_ms, std::span<const Peer> members, const PeerTest& is_alive,
              Outbox* out);
  // Whether a node that is alive has not answered something yet.
  bool IsWaiting(const PeerTest& is_alive) const;

  // Events that are true only if a write of unknown outcome has taken effect, until the sweeper
  // finds that out.
  void AddDoubted(const KeyEvent& event);
  KeyEvents TakeDoubted();

 private:
  static constexpr uint64_t kIdBit = uint64_t{1} << 63;
  static constexpr size_t kResentMax = 20'000;   // to one node at a time; the rest waits
  static constexpr size_t kDoubtedMax = 10'000;  // more are dropped

  struct Kept {
    uint32_t lane = 0;
    uint64_t round = 0;  // in which it was sent
    Publish publish;

    size_t bytes() const { return sizeof(Kept) + publish.channel.size() + publish.message.size(); }
  };
  struct Queue {
    uint64_t life = 0;                   // of the node; 0: not known yet
    std::deque<Kept> kept;               // in the order of sending; the first one is open
    absl::flat_hash_set<uint64_t> open;  // ids that are not answered
    size_t bytes = 0;

    void Trim();
    // Forgets what was kept for an earlier life.
    void Follow(uint64_t its_life);
  };

  bool IsRepeatLocked(uint64_t id) REQUIRES(mutex_);
  void MeetLocked(std::span<const Peer> members, uint64_t now_ms) REQUIRES(mutex_);

  const ChannelDirectory& directory_;
  const Rule resends_;
  const Rule drops_repeats_;
  mutable Mutex mutex_;
  std::map<Peer, Queue> queues_ GUARDED_BY(mutex_);
  absl::flat_hash_set<uint64_t> recent_ GUARDED_BY(mutex_);
  absl::flat_hash_set<uint64_t> older_ GUARDED_BY(mutex_);
  std::map<Peer, uint64_t> met_ms_ GUARDED_BY(mutex_);  // of the other members
  std::vector<Peer> just_met_ GUARDED_BY(mutex_);
  KeyEvents doubted_ GUARDED_BY(mutex_);
  uint64_t round_ GUARDED_BY(mutex_) = 0;  // of resending
  uint64_t next_round_ms_ GUARDED_BY(mutex_) = 0;
};

}  // namespace kindred

#endif  // KINDRED_CHANNELS_EVENT_DELIVERY_H_
