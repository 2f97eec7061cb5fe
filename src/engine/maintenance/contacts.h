// Since when each member's heartbeats have reached this node without a break. A tombstone is
// collected behind this node's back only if all its replicas have lost their links to it
// (maintenance/settler.h), so one unbroken contact rules that out.
//
// Loop 0 feeds it, and any loop reads it.
#ifndef KINDRED_MAINTENANCE_CONTACTS_H_
#define KINDRED_MAINTENANCE_CONTACTS_H_

#include <algorithm>
#include <cstdint>
#include <map>
#include <mutex>

#include "base/mutex.h"
#include "quorum/replica_set.h"

namespace kindred {

class Contacts {
 public:
  // `silence_ms`: a longer pause is a break, as is a new link.
  explicit Contacts(uint64_t silence_ms) : silence_ms_(silence_ms) {}

  void OnHeartbeat(Peer from, LinkId link, uint64_t now_ms) {
    std::lock_guard lock(mutex_);
    auto& links = contacts_[from];
    std::erase_if(links,
                  [&](const auto& each) { return now_ms > each.second.last_ms + silence_ms_; });
    links.try_emplace(link, Contact{now_ms}).first->second.last_ms = now_ms;
  }

  bool HasKeptAny(const ReplicaSet& replicas, uint64_t since_ms, uint64_t now_ms) const {
    std::lock_guard lock(mutex_);
    const auto has_lasted = [&](const auto& each) {
      return each.second.since_ms <= since_ms && now_ms <= each.second.last_ms + silence_ms_;
    };
    return std::ranges::any_of(replicas, [&](Peer peer) REQUIRES(mutex_) {
      const auto found = contacts_.find(peer);
      return found != contacts_.end() && std::ranges::any_of(found->second, has_lasted);
    });
  }

 private:
  struct Contact {
    uint64_t since_ms = 0;
    uint64_t last_ms = 0;
  };

  const uint64_t silence_ms_;
  mutable Mutex mutex_;
  std::map<Peer, std::map<LinkId, Contact>> contacts_ GUARDED_BY(mutex_);
};

}  // namespace kindred

#endif  // KINDRED_MAINTENANCE_CONTACTS_H_
