// The primary's side of grants, which is Paxos phase 1; replica/grants.h is the replica's side. For
// each vnode it knows below which timestamp a majority lets this node write, and since when that
// grant is uninterrupted. It requests a grant when a write needs one, and renews those in use.
//
// A request carries the vnode's Merkle root, if replicas keep one. If a majority has the same root,
// that replaces the base read of every key (invariant 2): the whole vnode is *fresh*, including
// keys that are new or not in memory.
//
// A request that times out is repeated to the silent replicas, and keeps its round and its replies.
// If its range of timestamps has passed, a new round asks for a longer grant.
//
// Part of a stripe's primary; guarded by the stripe's lock.
#ifndef KINDRED_PROPOSER_HELD_GRANTS_H_
#define KINDRED_PROPOSER_HELD_GRANTS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "message/outbox.h"
#include "message/record_messages.h"
#include "proposer/base_records.h"
#include "proposer/primary_deps.h"
#include "replica/stripe.h"
#include "request/operation.h"

namespace kindred {

class HeldGrants {
 public:
  // Owns the batches that wait for grants, which are known here by number.
  class Owner {
   public:
    virtual bool WaitsForGrant(uint64_t batch) const = 0;
    // The request has succeeded, or another node holds the grant.
    virtual void OnGrantEnded(uint64_t batch, bool granted, const Turn& turn) = 0;

   protected:
    ~Owner() = default;
  };
  // `index`: the stripe's.
  HeldGrants(Stripe& stripe, const PrimaryDeps& deps, uint32_t index, Owner& owner)
      : stripe_(stripe), deps_(deps), index_(index), owner_(owner) {}

  // Whether the grant covers the next few timestamps.
  bool Has(uint32_t vnode, const Turn& turn) const;
  void Fetch(uint32_t vnode) const;  // prefetches its state
  uint64_t SinceOf(uint32_t vnode) const;
  uint64_t UntilOf(uint32_t vnode) const;
  bool IsFresh(uint32_t vnode) const;
  // Whether these records of the vnode are fresh, so that a write need not read a majority.
  bool IsFresh(const BaseRecords& base, uint32_t vnode) const;
  // The vnode is no longer fresh: other replicas may have versions that this node lacks.
  void Doubt(uint32_t vnode);

  // Something is to be written in the vnode. Returns Has.
  bool Use(uint32_t vnode, const Turn& turn);
  // The same. False: the batch waits, and the owner will hear of it.
  bool Want(uint32_t vnode, uint64_t batch, const Turn& turn);
  // Requests the grant for a reader: no lease covers a vnode that not all replicas have granted to
  // its primary (state/cache_generations.h).
  void WantForReads(uint32_t vnode, const Turn& turn);
  // Another node holds the grant, or requests it.
  void GiveUp(uint32_t vnode, const Turn& turn);

  void OnGrantReply(Peer from, const Prepared& prepared, const Turn& turn);
  // Some peer can be reached again: the next tick asks anew.
  void OnLinkUp();
  void OnTick(const Turn& turn);

 private:
  struct Held {
    uint32_t vnode = 0;
    uint64_t until = 0;        // timestamps below this are granted; 0: none
    uint64_t since = 0;        // the grant is uninterrupted since this timestamp
    uint64_t fresh_since = 0;  // the `since` under which all of it is fresh; 0: none
    uint64_t used_ms = 0;      // when it was last wanted for a write
    uint64_t lost_ms = 0;      // when another node was seen to hold it
    uint64_t least_ms = 0;     // minimum length, raised by slow replies
    bool takes_over = false;   // wanted, though nothing is written yet

    // While asking.
    uint64_t round = 0;   // 0: not asking
    ReplicaSet replicas;  // who are asked, or have granted it
    Prepare::Item asked;
    uint64_t asked_epoch = 0;
    uint64_t begun_ms = 0;  // when the round began
    uint64_t asked_ms = 0;
    uint32_t asked_again = 0;  // repeats after timeouts
    uint32_t refused = 0;      // rounds that were refused
    PeerList awaited;          // replicas that may still be writing: see AwaitedFor
    PeerList same;             // replicas with this root; not this node after Doubt
    PeerList refused_by;       // or not to be reached
    std::vector<std::pair<uint64_t, Peer>> granted_by;  // each with its `since`
    std::vector<uint64_t> waiting;                      // batches

    bool HasAnswered(Peer peer) const;
  };

  using Prepares = std::map<std::pair<Peer, uint64_t>, Prepare>;  // by replica and round

  Held* Find(uint32_t vnode) const;  // null: it has never been wanted
  Held& Of(uint32_t vnode);
  uint64_t LengthMs(const Held& held, uint64_t now, const Turn& turn) const;
  uint64_t UntilToAsk(const Held& held, uint64_t from, const Turn& turn) const;
  uint64_t RenewalMs(const Held& held, const Turn& turn) const;
  bool IsPrimary(uint32_t vnode, const Turn& turn) const;
  bool IsWaitedFor(const Held& held) const;
  bool IsLeasedToAnother(uint32_t vnode, const Turn& turn);
  bool IsAnothers(const Grant& grant, const Turn& turn) const;
  bool MayAsk(uint32_t vnode, const Held& held, const Turn& turn);
  PeerList AwaitedFor(uint32_t vnode, const Turn& turn) const;
  void TakeOver(const Turn& turn);
  std::optional<uint64_t> RootToCompare(uint32_t vnode, Held& held, const Turn& turn);
  void Ask(const std::vector<uint32_t>& vnodes, const Turn& turn);
  // False: it takes a new round.
  bool AskAgain(Held& held, Prepares* asks, const Turn& turn);
  void Send(Prepares asks, const Turn& turn) const;
  void OnAnswered(uint32_t vnode, const Turn& turn);
  void EndAsking(uint32_t vnode, bool granted, const Turn& turn);

  Stripe& stripe_;
  const PrimaryDeps& deps_;
  const uint32_t index_;
  Owner& owner_;
  uint64_t last_round_ = 0;
  // By the vnode's place among those of the stripe: each write looks several times.
  std::vector<std::unique_ptr<Held>> held_;
  uint64_t due_ms_ = 0;               // none of them has to be looked at before
  uint64_t hands_over_until_ms_ = 0;  // this node stands aside, or did a moment ago
  uint64_t dealt_epoch_ = 0;          // whose vnodes it has taken over
};

}  // namespace kindred

#endif  // KINDRED_PROPOSER_HELD_GRANTS_H_
