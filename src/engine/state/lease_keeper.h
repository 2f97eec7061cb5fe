// Enforces the read leases that this node has given (replica/leases.h, state/cache_generations.h).
// Every write, merge of a copy and grant of a vnode goes through it.
//
// Any thread. It has no state of its own, and its dependencies have their own locks.
#ifndef KINDRED_STATE_LEASE_KEEPER_H_
#define KINDRED_STATE_LEASE_KEEPER_H_

#include <cstdint>
#include <utility>

#include "quorum/write_tally.h"
#include "replica/changes.h"
#include "replica/leases.h"
#include "replica/stripe.h"
#include "request/settings.h"
#include "request/turn.h"
#include "state/cache_generations.h"

namespace kindred {

class LeaseKeeper {
 public:
  // All of them outlive it.
  LeaseKeeper(const Settings& settings, Changes& changes, CacheGenerations& generations,
              Leases& leases)
      : settings_(settings), changes_(changes), generations_(generations), leases_(leases) {}

  // Invalidates the vnode after a change that other replicas may have missed.
  void NoteChange(uint32_t vnode) {
    changes_.Note(vnode);
    generations_.Leave(vnode);
  }

  // Whether a node other than `to`, which requests the vnode's grant, may still read it under a
  // lease from this node. REQUIRES: the stripe's lock, as below.
  bool IsLeased(const Stripe& stripe, uint32_t vnode, Peer to, const Turn& turn);
  // Call before the grant changes hands. False: it must wait for a lease to end. Otherwise later
  // leases invalidate the vnode.
  bool EndLeases(const Stripe& stripe, uint32_t vnode, Peer to, const Turn& turn);

  // `from` has accepted or proposed the entry's record, when its change counters were `standing`.
  // Validates the entry if `from` is the only replica that has to vouch for it.
  void ValidateAfterWrite(CachedRecord& entry, uint32_t vnode, const ClusterView& view, Peer from,
                          const Standing& standing) {
    const PeerList& vouchers = view.VouchersOf(vnode);
    if (vouchers.size() != 1 || vouchers.front() != from) return;
    const std::pair<Peer, Standing> told[] = {{from, standing}};
    if (const auto generation = generations_.Join(vnode, view.version(), told))
      entry.generation = *generation;
  }

 private:
  const Settings& settings_;
  Changes& changes_;
  CacheGenerations& generations_;
  Leases& leases_;
};

}  // namespace kindred

#endif  // KINDRED_STATE_LEASE_KEEPER_H_
