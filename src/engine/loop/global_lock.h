// The global lock: while a client's request has it, no other command on keys runs in the cluster. A
// script takes it to flush or swap, so that no key appears between its listing and its commit.
//
// The request sends a *claim* to all members. Each of their loops holds new commands, and has
// *drained* when its running ones have ended, except for those that wait with a claim of a higher
// name. This is the mutual exclusion of Ricart and Agrawala (1981). Names can be random, because a
// loop that has drained starts no request that could make a new claim.
//
// At other nodes a claim is a lease. docs/internals/flushes.md has the handling of failures.
//
// Owned by its loop.
#ifndef KINDRED_LOOP_GLOBAL_LOCK_H_
#define KINDRED_LOOP_GLOBAL_LOCK_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>

#include "loop/global_lock_table.h"
#include "loop/waits.h"
#include "message/keyspace_messages.h"
#include "request/settings.h"
#include "request/turn.h"

namespace kindred {

class GlobalLock {
 public:
  // Up to this Turn::arrived_ms the lock is known to be unbroken. Any loop may read it.
  using HeldUntil = std::shared_ptr<const std::atomic<uint64_t>>;

  // Both outlive it.
  GlobalLock(const Settings& settings, GlobalLockTable& table)
      : settings_(settings), table_(table) {}

  // --- for this loop's requests

  // `then` runs with a later tick or message, when the request has the lock. Each of its earlier
  // `lapses` doubles the lease. REQUIRES: no other claim has this name
  HeldUntil Acquire(uint64_t name, uint32_t lapses, Waits::Then then, const Turn& turn);
  // Work on so many keys may stall a loop, so the lease grows.
  void ExpectKeys(uint64_t name, size_t keys, const Turn& turn);
  void Release(uint64_t name, const Turn& turn);
  void OnTell(Peer from, const LockTell& tell, const Turn& turn);
  void OnTick(const Turn& turn);

  // --- for the claims of all nodes

  void OnAsk(LinkId link, const LockAsk& ask, const Turn& turn);
  bool WantsFollow() const { return followed_changes_ != table_.changes(); }
  // `running`: the requests of this loop's clients that have begun. True: new ones have to wait.
  bool Follow(size_t running, uint32_t loop);

 private:
  struct Claim {
    Waits::Then then;  // null: it has the lock
    uint32_t lapses = 0;
    size_t keys = 0;
    uint64_t first_since_ms = 0;  // no other claim has been before it
    uint64_t renewed_ms = 0;
    bool is_broken = false;
    std::map<Peer, LockTell> answers;  // the latest of each
    std::set<Peer> asked;              // and have not answered since
    std::shared_ptr<std::atomic<uint64_t>> held_until_ms;
  };

  void Ask(uint64_t name, Claim& claim, Peer peer, const Turn& turn) const;
  void Renew(uint64_t name, Claim& claim, const Turn& turn) const;
  bool IsDrained(uint64_t name, const Claim& claim, const Turn& turn);
  void GrantFirst(const Turn& turn);
  static void UpdateHeldUntil(Claim& claim, const Turn& turn);
  void WakeLoops(const Turn& turn) const;

  const Settings& settings_;
  GlobalLockTable& table_;
  std::map<uint64_t, Claim> claims_;  // of this loop's requests, by name
  uint64_t followed_changes_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_LOOP_GLOBAL_LOCK_H_
