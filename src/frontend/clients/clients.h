#ifndef KINDRED_CLIENTS_CLIENTS_H_
#define KINDRED_CLIENTS_CLIENTS_H_

// The connected clients, for CLIENT LIST, CLIENT KILL and INFO and for the limit on connections. A
// session owns its Client and keeps it registered while it lives; the others see it through the
// registry.

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "command/row.h"
#include "message/channel_messages.h"

namespace kindred {

enum class Face : uint8_t { kPlain, kCluster, kSentinel };
// As HELLO and INFO name it.
constexpr std::string_view ModeOf(Face face) {
  return face == Face::kPlain ? "standalone" : face == Face::kCluster ? "cluster" : "sentinel";
}

// Redis's classes of clients. There are no replicas here, and no masters: all that are connected
// are normal ones, or have subscribed to something.
enum class ClientType : uint8_t { kNormal, kMaster, kReplica, kPubsub };
// In any case; "slave" is a replica, and "primary" a master.
std::optional<ClientType> ParseClientType(std::string_view word);

// The words that a client says about itself, and its user's name.
struct ClientWords {
  std::string name;
  std::string library_name;
  std::string library_version;
  std::string user = "default";
  bool follows_redirects = false;  // CLIENT CAPA
};

struct Client {
  // Constant.
  uint64_t id = 0;
  Face face = Face::kPlain;
  std::string address;        // "127.0.0.1:50312"
  std::string local_address;  // "127.0.0.1:7001"
  int fd = -1;
  bool tls = false;
  bool is_internal = false;  // A thread of this process (process/internal_client.h).
  uint64_t connected_ms = 0;
  // Has the client's loop look at it soon. Any thread, while the client is registered; may be null.
  std::function<void()> wake;

  // Written by the session's loop, read by any thread.
  std::atomic<uint64_t> active_ms{0};
  std::atomic<uint64_t> buffered_bytes{0};     // Not yet run.
  std::atomic<uint64_t> buffer_free_bytes{0};  // What the input could take without growing.
  std::atomic<uint64_t> output_bytes{0};       // Known, but not taken.
  std::atomic<uint64_t> replies_waiting{0};    // In their order behind one that is not known.
  std::atomic<uint64_t> unsent_bytes{0};       // Taken, but not yet by the client's system.
  std::atomic<const CommandRow*> command{nullptr};
  std::atomic<int32_t> queued{-1};  // Commands between MULTI and the end of EXEC; -1: elsewhere.
  std::atomic<uint64_t> queued_bytes{0};       // Their arguments.
  std::atomic<uint64_t> transaction_bytes{0};  // All that MULTI and WATCH hold.
  std::atomic<bool> is_watching{false};
  std::atomic<uint8_t> db{0};
  std::atomic<uint8_t> protocol{2};
  std::atomic<bool> blocked{false};  // A command waits for the end of a pause, or for an element.
  std::atomic<bool> awaits_element{false};
  std::atomic<bool> monitor{false};
  // It waits for a change of the users, which may delete its own: it still hears the answer.
  std::atomic<bool> changes_users{false};
  std::atomic<bool> no_evict{false};  // CLIENT NO-EVICT and NO-TOUCH.
  std::atomic<bool> no_touch{false};
  // CLIENT TRACKING: 0 if it is off, 't', 'B' (BCAST) or 'R' (its redirect target is gone).
  std::atomic<char> tracking{0};
  std::atomic<int64_t> redirect{-1};

  // Written by whoever holds the lock of Subscribers: to how many channels, patterns and shard
  // channels it has subscribed, and what was published for it and lies there.
  std::array<std::atomic<uint32_t>, kChannelKinds> subscriptions{};
  std::atomic<uint64_t> message_bytes{0};
  uint32_t subscribed_to(ChannelKind kind) const {
    return subscriptions[static_cast<size_t>(kind)].load(std::memory_order_relaxed);
  }
  bool is_subscriber() const {
    return subscribed_to(ChannelKind::kChannel) + subscribed_to(ChannelKind::kPattern) +
               subscribed_to(ChannelKind::kShard) >
           0;
  }
  ClientType type() const { return is_subscriber() ? ClientType::kPubsub : ClientType::kNormal; }

  // Written by any thread: the session closes when it next looks. `evicted`: it held most.
  std::atomic<bool> kill{false};
  std::atomic<bool> evicted{false};
  std::atomic<bool> is_over_output_limit{false};
  // Likewise, but it first sends the messages and replies that are due.
  std::atomic<bool> closes_after_messages{false};
  // Written by any thread, for a client that awaits an element: it is to try again.
  std::atomic<bool> is_woken{false};
  // CLIENT UNBLOCK, on any thread, and the client's next try race to leave kIdle. So a client that
  // has been told to give up takes no element.
  enum class Wait : uint8_t { kNone, kIdle, kTrying, kEndsAsTimeout, kEndsAsError };
  std::atomic<Wait> wait{Wait::kNone};
  // Its replies and commands wait for the clients that it has unblocked (Waiters::Hold).
  std::atomic<bool> is_held{false};

 private:
  friend class Clients;
  std::atomic<uint64_t> counted_bytes_{0};  // Included in Clients::memory_bytes_.
  ClientWords words_;                       // Guarded by the registry's lock.
};

// As CLIENT LIST shows them.
std::string FlagsOf(const Client& client);

// Which clients CLIENT KILL and CLIENT LIST mean: those that pass all tests.
struct ClientFilter {
  using Test = std::function<bool(const Client&, const ClientWords&)>;

  static ClientFilter OfType(std::optional<ClientType> type);  // Nothing: any.
  bool Fits(const Client& client, const ClientWords& words) const;

  std::vector<Test> tests;
};

// Each start of a node counts its client ids up from a random one of 2^52 numbers, so nodes need no
// agreement to keep them apart. Ids stay below 2^53, where a double holds them exactly.
constexpr uint64_t FirstClientId(uint64_t random) { return (uint64_t{1} << 40) + (random >> 12); }

// Any thread; one lock.
class Clients {
 public:
  explicit Clients(uint64_t first_id = 1) : last_id_(first_id - 1) {}

  // Counts a connection that is about to become a client. False if there are `max` already: then it
  // is not counted. Every one that is ends by Leave.
  bool Enter(size_t max);
  void Leave();

  // Gives the client its id. It stays where it is until Remove.
  void Add(Client* client);
  void Remove(Client* client);

  // Has `act` look at the client of this id, if there is one.
  void With(uint64_t id, const std::function<void(Client&)>& act);

  bool Has(uint64_t id) const;
  bool HasAddress(std::string_view address) const;
  size_t size() const { return size_.load(std::memory_order_relaxed); }

  ClientWords WordsOf(const Client& client) const;
  void ChangeWords(Client& client, const std::function<void(ClientWords&)>& change);

  // Lines of CLIENT LIST, each with its line feed: one client, all by their ids (of one type), or
  // those with the given ids in that order.
  std::string Line(const Client& client, uint64_t now_ms) const;
  std::string All(std::optional<ClientType> type, uint64_t now_ms) const;
  std::string Fitting(const ClientFilter& filter, uint64_t now_ms) const;
  // Those of them that have a name.
  std::string Named(ClientFilter filter, uint64_t now_ms) const;
  std::string Those(const std::vector<uint64_t>& ids, uint64_t now_ms) const;

  // Tells those that fit to go, all but the one with the id `self`. How many that were, and whether
  // `self`, which has to see to itself, fits too.
  struct Killed {
    size_t others = 0;
    bool self = false;
  };
  Killed Kill(const ClientFilter& filter, uint64_t self);

  // The option maxmemory-clients, in bytes: when clients hold more, those that hold most have to go
  // until the others hold no more than that. 0: no limit.
  void set_memory_bytes_max(uint64_t bytes);
  // How large a new reply may get by that; SIZE_MAX if there is no limit.
  size_t RoomForReply() const;
  // The memory that the client holds may have changed: called by its loop at the end of a turn, and
  // after a large reply.
  void NoteMemory(Client& client);
  // They hold more than half of what they may: there is room left for clients that take their
  // replies.
  bool short_of_memory() const {
    const uint64_t max = memory_bytes_max_.load(std::memory_order_relaxed);
    return max > 0 && memory_bytes_.load(std::memory_order_relaxed) > max / 2;
  }

  // At what pace the replies that slow readers leave waiting may take new memory, all together: to
  // get it from the system takes so long that others would notice. False: not now.
  bool MayGrow(uint64_t now_ms) const {
    const uint64_t now = now_ms * kGrowthBytesPerMs;
    const uint64_t grown = grown_until_.load(std::memory_order_relaxed);
    return grown <= now || grown > now + kGrowthBytesMax;  // The clock was set back.
  }
  void NoteGrowth(uint64_t bytes, uint64_t now_ms);

  // For INFO.
  struct Figures {
    uint64_t input_bytes_max = 0;
    uint64_t output_bytes_max = 0;
    uint64_t memory_bytes = 0;
    uint64_t blocked = 0;
    uint64_t subscribers = 0;
    uint64_t watching = 0;
  };
  Figures figures() const;

 private:
  // A client is counted anew when its memory has changed by so much, so that clients that hold
  // little do not write to what all loops share.
  static constexpr uint64_t kRecountBytes = uint64_t{16} << 10;

  static constexpr uint64_t kGrowthBytesPerMs = uint64_t{256} << 10;
  // However much it was, the next may grow after the time for this.
  static constexpr uint64_t kGrowthBytesMax = uint64_t{16} << 20;

  bool HoldTooMuch() const;
  void Evict();

  mutable Mutex mutex_;
  std::map<uint64_t, Client*> clients_ GUARDED_BY(mutex_);
  std::atomic<size_t> size_{0};
  std::atomic<size_t> entered_{0};
  std::atomic<uint64_t> memory_bytes_{0};  // Of all but those that are not to be evicted.
  std::atomic<uint64_t> memory_bytes_max_{0};
  std::atomic<uint64_t> grown_until_{0};  // The time that has been used, in bytes at that pace.
  uint64_t last_id_ GUARDED_BY(mutex_);
};

}  // namespace kindred

#endif  // KINDRED_CLIENTS_CLIENTS_H_
