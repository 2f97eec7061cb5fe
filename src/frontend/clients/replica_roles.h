#ifndef KINDRED_CLIENTS_REPLICA_ROLES_H_
#define KINDRED_CLIENTS_REPLICA_ROLES_H_

// To which clients of the standalone port this node calls itself a replica of the node that the
// Sentinel port names (the option replica-roles). It serves their writes all the same.
//
// StackExchange.Redis connects to all nodes that a Sentinel lists, and scans and subscribes at each
// one that says that it is a master. But it refuses to write to a replica, so one that knows only
// this node must not be told that. A connection comes through Sentinel if both of these hold:
//
// - The library is connected to some node's Sentinel port from the same host. That connection is
//   announced to all nodes as a subscriber of a shard channel.
// - Its handshake reads no tie-breaker key, which the library leaves out with Sentinel. That GET is
//   pipelined behind INFO, so INFO waits for it or for the end of the handshake.
//
// The library remembers a role for a minute. When the role changes, it is asked to look again
// through its configuration channel. If it does not, it is disconnected, as by Redis Sentinel.
//
// Any thread; one lock.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/mutex.h"
#include "channels/channel_directory.h"
#include "clients/clients.h"
#include "clients/shown_role.h"
#include "clients/subscribers.h"

namespace kindred {

class ReplicaRoles {
 public:
  // How long INFO waits for the rest of a handshake.
  static constexpr uint64_t kHandshakeMs = 500;
  // How long a client may keep a role that has changed.
  static constexpr uint64_t kOutdatedMs = 1000;
  // How long a former master keeps its role, so that clients know the next one by then.
  static constexpr uint64_t kOverlapMs = 2000;

  // `mode` is the option's value. `directory` and `subscribers` outlive it.
  ReplicaRoles(std::string_view mode, bool has_sentinel_port, const ChannelDirectory& directory,
               Subscribers& subscribers)
      : is_off_(mode == "none"),
        is_for_all_(mode == "all"),
        needs_updates_(is_for_all_ || has_sentinel_port),
        directory_(directory),
        subscribers_(subscribers) {}

  bool is_off() const { return is_off_; }
  bool needs_updates() const { return needs_updates_; }

  // A client of the standalone port is that library. `channel` stands for its host. It lives until
  // Remove.
  void Add(Client* client, std::string channel);
  void Remove(Client* client);

  // The next command of the handshake, and the input that has arrived behind it. REQUIRES: Add
  enum class Handshake : uint8_t { kGoesOn, kWaits, kIsOver };
  Handshake OnHandshake(Client* client, std::string_view command, std::string_view behind,
                        uint64_t now_ms);

  // `is_remembered`: the library keeps this answer.
  ShownRole ShownTo(Client* client, bool is_remembered = false);

  // Called several times a second. Without a master there is no `role`, and the last one stays.
  void Update(std::optional<ShownRole> role, uint64_t now_ms);

 private:
  struct Tracked {
    std::string channel;
    bool has_sentinel = false;  // Stays true when that Sentinel's node fails.
    bool has_tie_breaker = false;
    std::optional<uint64_t> waits_since_ms;
    std::optional<bool> was_told_replica;
    std::optional<uint64_t> outdated_since_ms;
  };

  bool SeesRolesLocked(Tracked& tracked) const REQUIRES(mutex_);
  void CorrectClientsLocked(uint64_t now_ms) REQUIRES(mutex_);

  const bool is_off_;
  const bool is_for_all_;
  const bool needs_updates_;
  const ChannelDirectory& directory_;
  Subscribers& subscribers_;

  Mutex mutex_;
  ShownRole role_ GUARDED_BY(mutex_);
  uint64_t master_until_ms_ GUARDED_BY(mutex_) = 0;
  std::map<Client*, Tracked> tracked_ GUARDED_BY(mutex_);
};

}  // namespace kindred

#endif  // KINDRED_CLIENTS_REPLICA_ROLES_H_
