// What gossip tells of all members (cluster/gossiper.h), for INFO. Some seconds old.
//
// Any thread.
#ifndef KINDRED_STATE_KNOWN_NODES_H_
#define KINDRED_STATE_KNOWN_NODES_H_

#include <cstdint>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "message/message.h"

namespace kindred {

struct KnownNode {
  std::string id;
  NodeDigest digest;      // the last one; heartbeat 0: there has been none yet
  uint64_t heard_ms = 0;  // when it came, by the steady clock
  bool is_dead = false;   // nobody has heard of it since, and that cannot be chance
};

class KnownNodes {
 public:
  void Set(std::vector<KnownNode> nodes) {
    std::lock_guard lock(mutex_);
    nodes_ = std::move(nodes);
  }
  std::vector<KnownNode> all() const {
    std::lock_guard lock(mutex_);
    return nodes_;
  }

 private:
  mutable std::mutex mutex_;
  std::vector<KnownNode> nodes_;  // guarded by mutex_
};

}  // namespace kindred

#endif  // KINDRED_STATE_KNOWN_NODES_H_
