// What gossip tells of all members (cluster/gossiper.h), for INFO and for removing dead
// ones. Some seconds old.
//
// Any thread.
#ifndef KINDRED_STATE_KNOWN_NODES_H_
#define KINDRED_STATE_KNOWN_NODES_H_

#include <atomic>
#include <cstdint>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "message/gossip_messages.h"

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

  // So long a member may be dead before this node votes to remove it; 0: it never does.
  void set_remove_after_ms(uint64_t ms) { remove_after_ms_.store(ms, std::memory_order_relaxed); }
  uint64_t remove_after_ms() const { return remove_after_ms_.load(std::memory_order_relaxed); }

 private:
  std::atomic<uint64_t> remove_after_ms_{0};
  mutable Mutex mutex_;
  std::vector<KnownNode> nodes_ GUARDED_BY(mutex_);
};

}  // namespace kindred

#endif  // KINDRED_STATE_KNOWN_NODES_H_
