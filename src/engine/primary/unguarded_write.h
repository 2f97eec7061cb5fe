// A write of one key that is not guarded: with a client's context, or blind and content with fewer
// replicas than a majority. It replaces just what the context has seen, or what this node knows;
// what else there is stays beside it, as a sibling. The others get the whole record: a context that
// names our own time covers all that we wrote before, so what of that still lives has to come
// along.
//
// Where no majority can be reached stand-ins take the place of those that are away
// (request/fallback_nodes.h). If no replica is there either, the first stand-in is the primary, and
// what it keeps for them is all that it knows.
//
// Part of a primary's batch, under its stripe's lock. It is over when its operation is answered,
// which each of the Send methods and Evaluate may do, or when it needs_guard().
#ifndef KINDRED_PRIMARY_UNGUARDED_WRITE_H_
#define KINDRED_PRIMARY_UNGUARDED_WRITE_H_

#include <cstdint>
#include <optional>

#include "primary/fallback_actors.h"
#include "primary/replier.h"
#include "proposer/primary_deps.h"
#include "replica/stripe.h"
#include "request/fallback_nodes.h"

namespace kindred {

class UnguardedWrite {
 public:
  // `round`: what answers are to name.
  UnguardedWrite(Stripe& stripe, const PrimaryDeps& deps, Replier& replier, OperationPtr operation,
                 const ReplicaSet& replicas, uint64_t round);

  // Whether versions would come along with such a write that are not decided yet.
  static bool LeavesUndecided(const PrimaryDeps& deps, const Record& record, const Context& seen);
  static bool MayUseFallbacks(const PrimaryDeps& deps, const Operation& operation,
                              const ReplicaSet& replicas, const FallbackNodes& with);

  // `spread`: to all replicas; otherwise to this node's own only.
  void Send(bool spread, const Turn& turn);
  // `follows_unknown`: a guarded write of the key has come to an unknown end.
  void SendWithFallbacks(const FallbackNodes& with, bool follows_unknown, FallbackActors& actors,
                         const Turn& turn);
  // To all replicas, of which only `site` count. `base`: what a majority of these has together;
  // `differs`: not each of them has it.
  void SendLocal(const ReplicaSet& site, const Record& base, bool differs, bool follows_unknown,
                 const Turn& turn);

  // Nothing was sent, as the key holds a large collection, or would.
  bool needs_guard() const { return needs_guard_; }

  void OnAck(Peer from) { tally_.AddAck(from); }
  void OnNack(Peer from) { tally_.AddNack(from); }
  void Evaluate(const Turn& turn);
  const WriteTally& tally() const { return tally_; }

 private:
  std::optional<Record> Compute(const Record& base, const Dot& dot, bool buries, uint64_t after,
                                const Turn& turn);
  void WriteOwn(Record record);
  void SendToReplicas(const ReplicaSet& counted, const Record& record, bool spread,
                      const Turn& turn);

  Stripe& stripe_;
  const PrimaryDeps& deps_;
  Replier& replier_;
  const OperationPtr operation_;
  CachedRecord& entry_;
  const ReplicaSet replicas_;
  const uint64_t round_;
  WriteQuorum counted_;
  WriteTally tally_;
  bool needs_guard_ = false;
  bool repairs_ = false;  // the base is sent even if the command changes nothing
  uint64_t hinted_ = 0;   // sequence of this node's own hint, if it stands in
};

}  // namespace kindred

#endif  // KINDRED_PRIMARY_UNGUARDED_WRITE_H_
