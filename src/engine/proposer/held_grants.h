// As a primary: up to which time a majority of each vnode's replicas lets this node name guarded
// dots, and since when that majority has granted to nobody else. What replicas gave is
// replica/grants.h; this is the asker's side, which asks for them when a write wants one, and
// renews those that are in use.
//
// With the question goes the root of the vnode's digests, where replicas keep these. If those who
// grant it have the same, that is what a base of each key would have found (rule 2 in
// primary/primary.h): the whole vnode is *fresh*, also keys that are new or not in memory.
//
// A question that times out is repeated to the silent replicas, and keeps its round and its
// answers. One whose times have passed is replaced by a new round, for a longer grant.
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
  // Whose batches, by number, wait for grants.
  class Owner {
   public:
    virtual bool WaitsForGrant(uint64_t batch) const = 0;
    // It has been granted, or is another's.
    virtual void OnGrantEnded(uint64_t batch, bool granted, const Turn& turn) = 0;

   protected:
    ~Owner() = default;
  };
  // `index`: the stripe's.
  HeldGrants(Stripe& stripe, const PrimaryDeps& deps, uint32_t index, Owner& owner)
      : stripe_(stripe), deps_(deps), index_(index), owner_(owner) {}

  // Whether dots may be named now, and for a moment longer.
  bool Has(uint32_t vnode, const Turn& turn) const;
  void Fetch(uint32_t vnode) const;  // a hint that this is asked soon
  uint64_t SinceOf(uint32_t vnode) const;
  uint64_t UntilOf(uint32_t vnode) const;
  bool IsFresh(uint32_t vnode) const;
  // Whether these records of the vnode are fresh, so that a write need not read a majority.
  bool IsFresh(const BaseRecords& base, uint32_t vnode) const;
  // Others may have more of one of its keys than this node.
  void Doubt(uint32_t vnode);

  // Something is to be written in the vnode. Returns Has.
  bool Use(uint32_t vnode, const Turn& turn);
  // The same. False: the batch waits, and the owner will hear of it.
  bool Want(uint32_t vnode, uint64_t batch, const Turn& turn);
  // Somebody reads a vnode that not all replicas have granted to this node, its primary: then no
  // lease covers it (state/cache_generations.h).
  void WantForReads(uint32_t vnode, const Turn& turn);
  // Another has the vnode, or asks for it.
  void GiveUp(uint32_t vnode, const Turn& turn);

  void OnGrantReply(Peer from, const Prepared& prepared, const Turn& turn);
  // Some peer can be reached again: the next tick asks anew.
  void OnLinkUp();
  void OnTick(const Turn& turn);

 private:
  struct Held {
    uint32_t vnode = 0;
    uint64_t until = 0;        // guarded dots below this may be named; 0: none
    uint64_t since = 0;        // a majority has been ours without a break since then
    uint64_t fresh_since = 0;  // the `since` under which all of it is fresh; 0: none
    uint64_t used_ms = 0;      // when it was last wanted for a write
    uint64_t lost_ms = 0;      // when another was seen to have it
    uint64_t least_ms = 0;     // of its length, since answers have been slow
    bool takes_over = false;   // wanted, though nothing is written yet

    // While asking.
    uint64_t round = 0;   // 0: not asking
    ReplicaSet replicas;  // who are asked, or have granted it
    Prepare::Item asked;
    uint64_t asked_epoch = 0;
    uint64_t begun_ms = 0;  // when the round began
    uint64_t asked_ms = 0;
    uint32_t asked_again = 0;  // for want of answers
    uint32_t refused = 0;      // times that another was seen to have it
    PeerList awaited;          // who may still be writing it: see AwaitedFor
    PeerList same;             // who had this root; without this node if that is in doubt
    PeerList refused_by;       // or not to be reached
    std::vector<std::pair<uint64_t, Peer>> granted_by;  // and without a break since when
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
