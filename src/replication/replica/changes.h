// What has happened at this node that other replicas may not know of: what it tells with the leases
// that it gives (replica/leases.h), for their steps (state/cache_generations.h). Three things
// count:
//   - a change: a vnode has been granted to another, or a record was changed by anything but a
//     guarded write of the vnode's holder;
//   - behind: as a primary, this node has sent a guarded write, and the replica has not answered
//     it, or has not got it while its outcome is open: the lease leaves its vnode out;
//   - missed: that is over, and the replica has not got it.
//
// What replicas have missed is also kept for repair (replica/missed_writes.h).
//
// Threads: has its own lock; every loop may call every method.
#ifndef KINDRED_REPLICA_CHANGES_H_
#define KINDRED_REPLICA_CHANGES_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <string>
#include <string_view>

#include "absl/container/flat_hash_map.h"
#include "absl/container/inlined_vector.h"
#include "message/outbox.h"
#include "message/record_messages.h"
#include "replica/missed_writes.h"

namespace kindred {

// Stands for a key of which a write is on its way. Two keys may have the same number: one is then
// treated with care for nothing.
uint32_t KeyNumber(std::string_view record_key);

class Changes {
 public:
  // A write on its way to the other replicas. It is *open* until it is decided or given up; an
  // unguarded one is decided at once.
  struct Write {
    enum class State : uint8_t { kOpen, kDecided, kAbandoned };
    struct Key {
      uint32_t number = 0;  // KeyNumber of the key
      std::string key;      // empty: the writer does not want to hear of it again
      Dot dot;              // its version's
    };
    uint32_t vnode = 0;
    uint32_t lane = 0;  // of the links that it is sent on
    absl::InlinedVector<Key, 1> keys;
    absl::InlinedVector<Peer, 4> unanswered;
    absl::InlinedVector<Peer, 4> lacking;  // who was not sent it, has refused it, or was cut off
    State state = State::kOpen;
    uint32_t sweeps = 0;   // that have found it over, and not answered by all
    uint64_t sent_ms = 0;  // by the steady clock
  };

  using Keys = absl::InlinedVector<Write::Key, 1>;

  // `life` is larger than that of the node's life before.
  explicit Changes(uint64_t life);
  uint64_t life() const { return life_; }

  void Note(uint32_t vnode);

  // `round` is not used twice. Before anybody is sent it.
  void BeginWrite(uint64_t round, Write write);
  // Returns those of its keys that the writer wants to hear of, if the peer had not answered yet.
  Keys OnAck(Peer peer, uint64_t round);
  void OnNack(Peer peer, uint64_t round);
  // What has not been answered on it never will be, and nobody takes it after the next link is up.
  void OnLinkDown(Peer peer, uint32_t lane);
  // It is decided; or given up, though those who have not answered may yet take it.
  void EndWrite(uint64_t round, bool decided);
  // A replica that drops a write, as it goes by another epoch or its disk is full, does not answer.
  // So it has missed what it has left unanswered since the call before this one.
  void SweepUnanswered();
  MissedWrites& missed_writes() { return missed_writes_; }
  // By peer: when the oldest write was sent that it has not answered, or has missed and not been
  // repaired of. Peers without such a write are left out.
  std::map<Peer, uint64_t> BehindSinceMs() const;
  // Whether a write of this key is open, or given up but not answered by all.
  bool HasUndecided(std::string_view record_key) const;

  // Whether a write in this vnode is given up but not answered by all.
  bool HasAbandoned(uint32_t vnode) const;
  Standing StandingFor(Peer peer) const;
  // But for what the clock, the flushes and the leases say.
  Lease LeaseFor(Peer peer, const Standing& known) const;

 private:
  static constexpr size_t kRememberedMax = 256;  // changes, of which the vnode is known

  using Writes = absl::flat_hash_map<uint64_t, Write>;
  static bool TakeAnswer(Peer peer, Write* write);  // false: the peer has answered before
  void Settle(Writes::iterator write);
  void EndUndecided(const Write& write);
  void NoteMissed(Peer peer, const Write& write);
  Standing StandingForLocked(Peer peer) const;

  const uint64_t life_;
  MissedWrites missed_writes_;
  mutable std::mutex mutex_;
  uint64_t changes_ = 0;
  std::deque<uint32_t> remembered_;  // vnodes of the last changes, oldest first
  Writes writes_;                    // by round
  // By number: how many writes of such keys are open, or given up but not answered by all.
  absl::flat_hash_map<uint32_t, uint32_t> undecided_;
  std::map<Peer, uint64_t> missed_;
};

}  // namespace kindred

#endif  // KINDRED_REPLICA_CHANGES_H_
