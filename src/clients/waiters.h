// The clients of this node that wait for an element (BLPOP, XREAD), in the order in which they
// came. Those that compete for a key's elements share a *line* there. A change of the key wakes
// only the first of each line, and a first one that leaves wakes the next. So a push costs two
// tries, however many wait. A woken client submits its command again (session/session_blocking.cc).
//
// The lines of different nodes race, and the node nearest to the primary would always win. So a
// node whose client keeps losing says so, and the others' clients then try a few milliseconds
// later.
//
// Any thread; one lock.
#ifndef KINDRED_CLIENTS_WAITERS_H_
#define KINDRED_CLIENTS_WAITERS_H_

#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/node_hash_map.h"
#include "channels/channel_directory.h"
#include "clients/clients.h"
#include "message/message.h"

namespace kindred {

class Waiters {
 public:
  // `directory` outlives it.
  explicit Waiters(ChannelDirectory& directory) : directory_(directory) {}

  // The client stays where it is until Remove.
  void Add(Client* client, std::vector<std::string> keys, std::string line);
  void Remove(Client* client);
  // Those of its keys in whose line it is the first, sorted. REQUIRES: it has been added.
  std::vector<std::string> KeysWhereFirst(Client* client) const;

  // It was woken, and has found nothing.
  void OnLost(Client* client);
  bool OthersWantTurn() const;

  void OnChanged(const KeysChanged& changed);
  void OnSecond();

 private:
  using Line = std::map<uint64_t, Client*>;  // by when they came
  struct Waiter {
    uint64_t number = 0;
    std::vector<std::string> keys;  // each once
    std::string line;
    uint32_t losses = 0;
  };

  ChannelDirectory& directory_;
  mutable std::mutex mutex_;
  absl::node_hash_map<std::string, std::map<std::string, Line>> lines_;  // by key, then by name
  absl::flat_hash_map<Client*, Waiter> waiters_;
  uint64_t last_number_ = 0;
  uint32_t wish_seconds_left_ = 0;
  uint32_t turn_seconds_left_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_CLIENTS_WAITERS_H_
