// The writes of this node that other replicas may have missed, until maintenance/catch_up.h repairs
// them. Their vnodes are always recorded. Their keys are while there is room, since a known key can
// be repaired without reading its whole slot.
//
// It is in memory only. Replicas compare with each other when one of them is lost.
//
// Threads: has its own lock; every loop may call every method.
#ifndef KINDRED_REPLICA_MISSED_WRITES_H_
#define KINDRED_REPLICA_MISSED_WRITES_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "message/outbox.h"

namespace kindred {

class MissedWrites {
 public:
  // The limit is for all peers together.
  explicit MissedWrites(size_t key_bytes_max);

  // `peer` kSelf: this node may lack what the other replicas have. `record_key` may be empty.
  // `sent_ms`: when the write was made, by the steady clock.
  void Add(Peer peer, uint32_t vnode, std::string_view record_key = {},
           uint64_t sent_ms = UINT64_MAX);

  // The peers that have missed writes.
  std::vector<Peer> peers() const;
  size_t keys_of(Peer peer) const;
  // By peer: the earliest `sent_ms` since its vnodes were last taken, or the time that is held.
  std::map<Peer, uint64_t> OldestMs() const;
  // The peer may lack more than is remembered. It counts as behind since `since_ms`, or since its
  // oldest missed write, until that is released.
  void HoldLag(Peer peer, uint64_t since_ms = UINT64_MAX);
  void ReleaseLag(Peer peer);
  // For how long no write has been missed. A miss, and the node's start, date from the next call.
  uint64_t QuietMs(uint64_t now_ms);
  std::vector<std::string> TakeKeys(Peer peer, size_t most);
  // Forgets the keys that are left, too.
  std::set<uint32_t> TakeVnodes(Peer peer);

 private:
  struct Missed {
    std::set<uint32_t> vnodes;
    std::set<std::string, std::less<>> keys;
    uint64_t oldest_ms = UINT64_MAX;
  };

  const size_t key_bytes_max_;
  mutable Mutex mutex_;
  std::map<Peer, Missed> missed_ GUARDED_BY(mutex_);
  std::map<Peer, uint64_t> held_ms_ GUARDED_BY(mutex_);  // UINT64_MAX: it has missed nothing so far
  size_t key_bytes_ GUARDED_BY(mutex_) = 0;
  uint64_t quiet_since_ms_ GUARDED_BY(mutex_) = UINT64_MAX;  // until the next QuietMs
};

}  // namespace kindred

#endif  // KINDRED_REPLICA_MISSED_WRITES_H_
