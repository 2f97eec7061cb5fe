// The clients of this node that wait for an element (BLPOP, XREAD), in the order in which they
// came. Those that compete for a key's elements share a *line* there. A change of the key wakes
// only the first of each line, and a first one that leaves wakes the next. So a push costs two
// tries, however many wait. A woken client submits its command again (session/session_blocking.cc).
//
// Redis serves blocked clients before it runs the next command. To the same effect, a client that
// has written an awaited key is *held*, until the waiters have left or have found the key empty.
//
// The lines of different nodes race, and the node nearest to the primary would always win. So a
// node whose client keeps losing says so, and the others' clients then try a few milliseconds
// later.
//
// The first of a line also polls, in case a change was not reported. The more clients wait, the
// longer is the interval, so that idle ones cost the same in total however many they are.
//
// Any thread; one lock.
#ifndef KINDRED_CLIENTS_WAITERS_H_
#define KINDRED_CLIENTS_WAITERS_H_

#include <atomic>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/node_hash_map.h"
#include "base/mutex.h"
#include "channels/channel_directory.h"
#include "clients/clients.h"
#include "message/channel_messages.h"

namespace kindred {

class Waiters {
 public:
  static constexpr uint8_t kAnyDb = UINT8_MAX;
  // A client is held for at most so long: a waiter may also need a key that is unavailable.
  static constexpr uint32_t kHeldSecondsMax = 3;
  // The interval of polls while few clients wait, and the longest while changes may be missed.
  static constexpr uint64_t kPollMs = 1000;

  struct Key {
    std::string name;
    uint8_t db = kAnyDb;
  };
  struct Try {
    std::vector<std::string> keys;  // sorted
    uint64_t writes = 0;            // it sees so many of the writes for which clients were held
  };

  // `directory` outlives it.
  explicit Waiters(ChannelDirectory& directory);

  bool any() const { return any_.load(std::memory_order_relaxed); }
  // Waiters are numbered in the order in which they came.
  uint64_t last_number() const { return last_number_.load(std::memory_order_relaxed); }

  // The client stays where it is until Remove.
  void Add(Client* client, std::vector<std::string> keys, uint8_t db, std::string line);
  // `filled`: it has moved its element there. A client that is held for it is held for that key,
  // too.
  void Remove(Client* client, const std::optional<Key>& filled = {});
  // With those of its keys in whose line it is the first. REQUIRES: it has been added.
  Try NextTry(Client* client) const;
  void OnFoundNothing(Client* client, const Try& tried);

  // The client has written these keys. Client::is_held is set until their waiters up to the number
  // `last_waiter` have had their turn; then the client is woken. It lives until then, or Release.
  void Hold(Client* client, const std::vector<Key>& keys, uint64_t last_waiter);
  void Release(Client* client);
  // Those for which Hold would hold a client.
  std::vector<Key> Awaited(std::vector<Key> keys, uint64_t last_waiter) const;
  std::vector<Key> AllKeys() const;

  // It was woken, and has found nothing.
  void OnLost(Client* client);
  bool OthersWantTurn() const;

  // Other nodes may not know yet that this one wants to hear of pushes, or a link has just failed.
  bool may_miss_changes() const;
  uint64_t IdlePollMs() const;

  void OnChanged(const KeysChanged& changed);
  void OnSecond();

 private:
  struct Line {
    Client& first() const { return *clients.begin()->second; }

    std::map<uint64_t, Client*> clients;  // by number
    uint8_t db = 0;
    uint64_t empty_at = 0;  // Try::writes of the last one that found nothing
  };
  struct Write {
    uint8_t db = 0;
    uint64_t number = 0;
    uint64_t last_waiter = 0;
  };
  struct Held {
    std::set<std::string> keys;  // those of `holds_` that have a write of this client
    uint32_t seconds = 0;
  };
  struct Waiter {
    uint64_t number = 0;
    std::vector<std::string> keys;  // each once
    std::string line;
    uint32_t losses = 0;
  };

  bool IsAwaitedLocked(const std::string& key, const Write& write) const REQUIRES(mutex_);
  void HoldLocked(Client* client, const Key& key, uint64_t last_waiter) REQUIRES(mutex_);
  void PassHoldsLocked(const Waiter& from, const Key& to) REQUIRES(mutex_);
  void ReleaseServedLocked(const std::string& key) REQUIRES(mutex_);
  void ReleaseLocked(Client* client) REQUIRES(mutex_);
  void WakeLocked(const std::string& key) REQUIRES(mutex_);

  ChannelDirectory& directory_;
  std::atomic<bool> any_{false};
  std::atomic<uint64_t> last_number_{0};
  mutable Mutex mutex_;
  // By key, then by name.
  absl::node_hash_map<std::string, std::map<std::string, Line>> lines_ GUARDED_BY(mutex_);
  absl::flat_hash_map<Client*, Waiter> waiters_ GUARDED_BY(mutex_);
  std::map<Client*, Held> held_ GUARDED_BY(mutex_);
  absl::node_hash_map<std::string, std::map<Client*, Write>> holds_
      GUARDED_BY(mutex_);                   // by key, then by writer
  size_t starving_ GUARDED_BY(mutex_) = 0;  // waiters that have lost too often
  uint64_t writes_ GUARDED_BY(mutex_) = 0;
  uint32_t interest_seconds_left_ GUARDED_BY(mutex_) = 0;
  uint32_t turn_seconds_left_ GUARDED_BY(mutex_) = 0;
  uint32_t missing_seconds_left_ GUARDED_BY(mutex_) = 0;  // see may_miss_changes
};

}  // namespace kindred

#endif  // KINDRED_CLIENTS_WAITERS_H_
