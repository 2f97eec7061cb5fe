#ifndef KINDRED_LOOP_HELD_LEASES_H_
#define KINDRED_LOOP_HELD_LEASES_H_

// The holder's side of read leases (replica/leases.h is the grantor's). While this node holds a
// lease from the replica that vouches for a vnode, its validated records of that vnode
// (state/cache_generations.h) are what a quorum read would return. It then serves reads locally.
//
// A lease is counted from its request, and its last quarter is not used, so the two clocks' rates
// may differ by a third. Times are microseconds of the steady clock, read after the input has
// arrived, so a paused process finds its leases expired. Only the freshness of reads depends on
// that clock.
//
// Leases are used only where one peer completes a majority, that is with up to three replicas. With
// five, a quorum of three could return a write that a fourth replica, reading under a lease, lacks.
//
// Owned by its loop's Node; each loop asks for its own.

#include <cstdint>
#include <optional>
#include <vector>

#include "cache/record_cache.h"
#include "message/outbox.h"
#include "message/record_messages.h"
#include "replica/leases.h"
#include "replica/stripe.h"
#include "request/operation.h"
#include "request/settings.h"
#include "state/cache_generations.h"
#include "state/disk_health.h"
#include "state/dot_clock.h"
#include "store/store.h"

namespace kindred {

class HeldLeases {
 public:
  // All of them outlive it.
  struct Deps {
    const Settings& settings;
    Store& store;
    DotClock& clock;
    const DiskHealth& disk;
    CacheGenerations& generations;
    Leases& leases;
  };
  explicit HeldLeases(const Deps& deps) : deps_(deps) {}

  // Whether the own record is what a majority has, and will have for the length of this turn. Notes
  // which lease it would take. REQUIRES: the lock of the entry's stripe.
  bool Cover(const Stripe& stripe, CachedRecord& entry, uint32_t vnode, const Turn& turn);

  // Whether this node has every committed write of the vnode, at least as an undecided one.
  bool CoverWhole(uint32_t vnode, const Turn& turn);

  // Whether its newest version is known to be decided. REQUIRES: the same lock.
  bool IsSettled(CachedRecord& entry, uint32_t vnode) const;

  // What was wanted since the last turn is asked for.
  bool WantsEndTurn() const;
  void EndTurn(const Turn& turn);

  // How long the answer has taken, in ms; nothing if it answers no question.
  std::optional<uint64_t> OnLease(Peer from, Lease&& lease, const Turn& turn);
  void OnLinkDown(Peer peer);
  // Renews the leases from other sites that were used lately: a read would wait long for a new one.
  void OnTick(const Turn& turn);

 private:
  struct Held {
    Peer peer = kSelf;
    uint64_t until_us = 0;
    std::vector<uint32_t> closed;  // vnodes that it leaves out; sorted
    bool wanted = false;
    uint64_t question = 0;  // the last one
    uint64_t asked_us = 0;
    uint64_t ask_again_us = 0;
    uint64_t used_us = 0;
  };

  Held& Of(Peer peer);
  bool Covers(uint32_t vnode, const Turn& turn);

  bool EndsSoon(const Held& held, const Turn& turn) const;

  const Deps deps_;
  uint64_t last_question_ = 0;
  std::vector<Held> held_;  // few
  bool wanted_ = false;     // some of them is
};

}  // namespace kindred

#endif  // KINDRED_LOOP_HELD_LEASES_H_
