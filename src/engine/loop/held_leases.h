#ifndef KINDRED_LOOP_HELD_LEASES_H_
#define KINDRED_LOOP_HELD_LEASES_H_

// As a reader: the leases that other nodes have given to this one (replica/leases.h is the giver's
// side). As long as the one lasts of who vouches for a vnode, this node's own records of it that
// are in step (state/steps.h) are what a majority would answer, and reads of them ask nobody.
//
// A lease counts from when it was asked for, and a quarter of it is left unused, so that the two
// nodes' clocks may differ by a third in how fast they run. Times are microseconds of this
// process's steady clock, read when what is handled has arrived: a process that stood still finds
// its leases ended. Only the freshness of reads rests on that clock.
//
// There are leases only where one peer vouches, that is with up to three replicas. With five, a
// read of three could show a write that a fourth, who reads under a lease, has not got.
//
// Owned by its loop's Node; each loop asks for its own.

#include <cstdint>
#include <optional>
#include <vector>

#include "message/outbox.h"
#include "message/record_messages.h"
#include "replica/leases.h"
#include "replica/record_cache.h"
#include "replica/stripe.h"
#include "request/operation.h"
#include "request/settings.h"
#include "state/disk_health.h"
#include "state/dot_clock.h"
#include "state/steps.h"
#include "store/store.h"

namespace kindred {

class HeldLeases {
 public:
  // All of them outlive it.
  struct Parts {
    const Settings& settings;
    Store& store;
    DotClock& clock;
    const DiskHealth& disk;
    Steps& steps;
    Leases& leases;
  };
  explicit HeldLeases(const Parts& parts) : parts_(parts) {}

  // Whether the own record is what a majority has, and will have for the length of this turn. Notes
  // which lease it would take. REQUIRES: the lock of the entry's stripe.
  bool Cover(const Stripe& stripe, CachedRecord& entry, uint32_t vnode, const Turn& turn);

  // Whether its newest version is known to be decided. REQUIRES: the same lock.
  bool IsSettled(CachedRecord& entry) const;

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

  const Parts parts_;
  uint64_t last_question_ = 0;
  std::vector<Held> held_;  // few
  bool wanted_ = false;     // some of them is
};

}  // namespace kindred

#endif  // KINDRED_LOOP_HELD_LEASES_H_
