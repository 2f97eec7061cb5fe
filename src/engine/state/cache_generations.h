// Cache invalidation for reads under a lease (loop/held_leases.h), which may return only
// *validated* records. A record is validated when it is equal here and at the replicas that vouch
// for it (ClusterView::VouchersOf), and all of these nodes have granted the vnode to its primary.
// From then on this node learns of anything that makes it stale:
//
//   - The primary writes. This node applies the write, or gets no lease on the vnode until it has.
//   - The primary changes. This node or a vouching replica has granted the vnode to the new one.
//   - An unguarded write or a copy arrives. The replica that merges it counts a change
//     (replica/changes.h), and sends its counters with its leases.
//   - A flush removes it. All nodes suspend their leases first (coordinator/keyspace.h).
//
// Each vnode has a *generation* number, and a record is validated while it carries the current one.
// A new generation begins after a change, and when a vouching replica is replaced or restarts.
//
// A vnode can also be validated as a *whole*. That covers uncached records and absent keys, but not
// a key that this node is writing or that has an undecided group.
//
// Equal Merkle roots also show that a majority has each version, so it is committed. That matters
// after a restart, since commit watermarks (state/dot_clock.h) cover only the current incarnation
// of their node. It does not hold for a write that either node had in flight, or that has arrived
// here since.
//
// Threads: has its own lock; every loop may call every method. Reading a generation takes no lock.
#ifndef KINDRED_STATE_CACHE_GENERATIONS_H_
#define KINDRED_STATE_CACHE_GENERATIONS_H_

#include <array>
#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "message/outbox.h"
#include "message/record_messages.h"
#include "request/cluster_view.h"

namespace kindred {

class CacheGenerations {
 public:
  CacheGenerations();
  CacheGenerations(const CacheGenerations&) = delete;

  // The vnode's current generation. It is never 0, and never reused.
  uint64_t Of(uint32_t vnode) const { return At(vnode).load(std::memory_order_acquire); }
  // The view of the cluster that says which peers vouch. Only a loop with that view may read under
  // a lease.
  uint64_t view_version() const { return view_version_.load(std::memory_order_acquire); }

  // Invalidates the vnode's records, by starting a new generation.
  void Leave(uint32_t vnode);
  // Vnodes whose primary or vouching replicas have changed begin a new generation.
  void OnView(std::shared_ptr<const ClusterView> view);
  // Forgets the peer's change counters, and invalidates the vnodes that it vouches for.
  void Forget(Peer peer);
  void WantToHear(Peer peer);

  Standing Known(Peer peer) const;
  // Applies the lease's invalidations. False: it is from before the peer's last restart.
  bool Hear(Peer peer, const Lease& lease);
  // The generation for a record that was equal at these peers, when they had these change counters.
  // Nothing: the view or the counters are outdated, or a peer's counters are not known yet. Such a
  // peer is queued for TakeToHear.
  std::optional<uint64_t> Join(uint32_t vnode, uint64_t view_version,
                               std::span<const std::pair<Peer, Standing>> told);
  // `generation` is one that Join has given for the vnode.
  void JoinWhole(uint32_t vnode, uint64_t generation) {
    whole_[vnode].store(generation, std::memory_order_release);
  }
  bool IsWhole(uint32_t vnode) const {
    return whole_[vnode].load(std::memory_order_acquire) == Of(vnode);
  }

  // REQUIRES, for these three: the lock of the vnode's stripe
  // Its root is about to be compared. Neither node has a write in flight with a time before
  // `below`.
  void OnRootTaken(uint32_t vnode, uint64_t generation, uint64_t below) {
    // Only once, as another loop may still get the answer to an earlier root.
    if (settled_[vnode].generation != generation) settled_[vnode] = {generation, below};
  }
  void OnGuardedWrite(uint32_t vnode, uint64_t time) {
    if (time < settled_[vnode].below) settled_[vnode].below = time;
  }
  bool IsSettledByRoots(uint32_t vnode, uint64_t time) const {
    return time < settled_[vnode].below && IsWhole(vnode) &&
           settled_[vnode].generation == Of(vnode);
  }
  // The peer's guarded writes before this time are over; 0 if that is not known.
  uint64_t FinishedBelow(Peer peer) const;

  bool WantsToHear() const { return wants_to_hear_.load(std::memory_order_acquire); }
  std::vector<Peer> TakeToHear();

 private:
  // Vnodes share a number if there are more than that.
  static constexpr size_t kNumbers = 1024;

  struct Settled {
    uint64_t generation = 0;
    uint64_t below = 0;  // time
  };

  std::atomic<uint64_t>& At(uint32_t vnode) { return numbers_[vnode % kNumbers]; }
  const std::atomic<uint64_t>& At(uint32_t vnode) const { return numbers_[vnode % kNumbers]; }
  void LeaveLocked(uint32_t vnode) REQUIRES(mutex_);
  void LeaveAllOfLocked(Peer peer) REQUIRES(mutex_);
  void WantToHearLocked(Peer peer) REQUIRES(mutex_);

  mutable Mutex mutex_;
  uint64_t last_ GUARDED_BY(mutex_) = 0;
  std::array<std::atomic<uint64_t>, kNumbers> numbers_;
  std::array<std::atomic<uint64_t>, kSlots> whole_{};  // by vnode
  std::array<Settled, kSlots> settled_{};              // by vnode, under the lock of its stripe
  std::shared_ptr<const ClusterView> view_ GUARDED_BY(mutex_);
  std::atomic<uint64_t> view_version_{0};
  std::map<Peer, Standing> known_ GUARDED_BY(mutex_);
  std::map<Peer, uint64_t> finished_below_ GUARDED_BY(mutex_);
  std::set<Peer> to_hear_ GUARDED_BY(mutex_);
  std::atomic<bool> wants_to_hear_{false};
};

}  // namespace kindred

#endif  // KINDRED_STATE_CACHE_GENERATIONS_H_
