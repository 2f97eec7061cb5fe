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
// A renewal leaves out the vnodes of which this node may lack a write. The earlier lease goes on
// covering them until its own end, as it would if the renewal had been lost.
//
// Leases are used only where one peer completes a majority, that is with up to three replicas. With
// five, a quorum of three could return a write that a fourth replica, reading under a lease, lacks.
//
// Owned by its loop's Node; each loop asks for its own.

#include <cstdint>
#include <optional>
#include <utility>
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

  // Whether the local record may be read in this turn instead of a quorum. Schedules a request for
  // the lease if it needs renewal. REQUIRES: the lock of the entry's stripe.
  bool Cover(const Stripe& stripe, CachedRecord& entry, uint32_t vnode, const Turn& turn);

  // Whether this node has every committed write of the vnode, at least as an undecided one.
  bool CoverWhole(uint32_t vnode, const Turn& turn);

  // Whether its newest version is known to be committed. REQUIRES: the same lock.
  bool IsSettled(CachedRecord& entry, uint32_t vnode) const;

  // EndTurn sends the scheduled lease requests.
  bool WantsEndTurn() const;
  void EndTurn(const Turn& turn);

  // Returns the round-trip time in ms; nothing if the reply is outdated.
  std::optional<uint64_t> OnLease(Peer from, Lease&& lease, const Turn& turn);
  void OnLinkDown(Peer peer);
  // Renews the leases from other sites that were used lately: a read would wait long for a new one.
  void OnTick(const Turn& turn);

 private:
  struct Held {
    uint64_t UntilUs(uint32_t vnode) const;

    Peer peer = kSelf;
    uint64_t until_us = 0;
    // The vnodes that the lease does not cover, each with the end of the last one that did; sorted.
    std::vector<std::pair<uint32_t, uint64_t>> closed;
    bool wanted = false;
    uint64_t question = 0;  // the id of the last request
    uint64_t asked_us = 0;
    uint64_t ask_again_us = 0;
    uint64_t used_us = 0;
  };

  Held& Of(Peer peer);
  bool Covers(uint32_t vnode, const Turn& turn);

  bool EndsSoon(Peer peer, uint64_t until_us, const Turn& turn) const;

  const Deps deps_;
  uint64_t last_question_ = 0;
  std::vector<Held> held_;  // few
  bool wanted_ = false;     // some lease is to be requested
};

}  // namespace kindred

#endif  // KINDRED_LOOP_HELD_LEASES_H_
