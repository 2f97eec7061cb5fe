#ifndef KINDRED_REPLICA_LEASES_H_
#define KINDRED_REPLICA_LEASES_H_

// The read leases that this node has granted. While one lasts, its holder (the reader) serves
// validated records (state/cache_generations.h) locally. The idea is that of "Paxos Quorum Leases"
// by Moraru, Andersen and Kaminsky, 2014. Until the lease has expired, or the reader has received
// the change, this node
//   - neither exposes nor acknowledges a guarded write of its own (WriteTally::MayBeReadStale). A
//     reader confirms receipt before it syncs, so only an unreachable one costs a whole lease;
//   - grants no vnode to another node (Node::IsLeased, HeldGrants::IsLeasedToAnother), which delays
//     a hand-over once, by one lease at most;
//   - acknowledges no other change of a record (Node::OnReplicateMessage);
//   - proposes no timestamp for a flush (coordinator/keyspace.cc).
// Leases are not stored, so for a while after its start it assumes that every peer has one.
//
// Times are microseconds of this process's steady clock.
//
// Threads: has its own lock; every loop may call every method.

#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <span>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/inlined_vector.h"
#include "message/outbox.h"
#include "quorum/write_tally.h"

namespace kindred {

class Leases {
 public:
  // No node gives longer ones: within a site, and to another site.
  static constexpr uint64_t kMsMax = 100, kFarMsMax = 600;
  static uint64_t LongestMs(bool has_sites) { return has_sites ? kFarMsMax : kMsMax; }
  // After so long all have ended, though clocks may differ in how fast they run.
  static uint64_t AllEndedMs(bool has_sites) { return LongestMs(has_sites) / 2 * 3; }
  // A reader's clock and this node's may differ by a third in how fast they run: a reader uses
  // three quarters of a lease, from when it asked.
  static constexpr uint64_t UsableUs(uint64_t lease_us) { return lease_us / 4 * 3; }

  // `lease_ms`: how long leases last; 0: none is given, and none was given before this life.
  // `lived_before`: this node may have given some, of up to `longest_ms`.
  Leases(uint64_t lease_ms, bool lived_before, uint64_t longest_ms = kMsMax);

  // When this life began; not known, it is when something is asked for first.
  void BeginAt(uint64_t began_us) { began_us_ = began_us; }

  // A lease from now on for all vnodes but these; 0: none. What this node tells beside it has to be
  // looked at afterwards: what comes about later than that sees the lease.
  uint64_t Give(Peer peer, uint64_t now_us, std::vector<uint32_t>* closed,
                uint64_t round_trip_ms = 0);

  // Which of `others` may read under a lease; after a start, for a while, all of them, as an
  // earlier life may have given some.
  LeaseHolders ReadersOf(std::span<const Peer> others, uint64_t now_us);

  // The vnode is to be granted to another: whether one of those who count on it may still read it.
  // If so, leases leave it out from now on, for a while or until it is opened again.
  bool Close(uint32_t vnode, std::span<const Peer> readers, uint64_t now_us);
  void Open(uint32_t vnode);

  // An earlier life may have given leases, and have forgotten what it had granted and told.
  bool IsYoung(uint64_t now_us);

  // A flush is coming: no lease is given, nor one that was given used, until then.
  void Suspend(uint64_t until_us);
  bool IsSuspended(uint64_t now_us) const {
    return now_us < suspended_until_us_.load(std::memory_order_acquire);
  }

 private:
  // A hand-over that was given up: the vnode is in the leases again.
  static constexpr uint64_t kForgottenUs = 500'000;

  struct Closed {
    uint64_t wanted_us = 0;             // when it was last asked for
    std::map<Peer, uint64_t> until_us;  // of the leases that it is in
  };
  uint64_t EarlierEndLocked(uint64_t now_us);

  const uint64_t lease_us_;
  const uint64_t longest_us_;
  const bool lived_before_;
  std::atomic<uint64_t> suspended_until_us_{0};
  std::mutex mutex_;
  std::optional<uint64_t> began_us_;
  std::map<Peer, uint64_t> until_us_;
  absl::flat_hash_map<uint32_t, Closed> closed_;
};

}  // namespace kindred

#endif  // KINDRED_REPLICA_LEASES_H_
