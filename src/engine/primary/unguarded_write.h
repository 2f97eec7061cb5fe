// An unguarded write of one key: it has a client's context, or reads nothing and needs less than a
// majority. It replaces the versions that the client's context covers, or else those of this node.
// Other versions stay as siblings. Replicas are sent the whole record, because the new dot covers
// all earlier writes of this actor, including those that are still live.
//
// Without a majority, fallback nodes form a sloppy quorum (request/fallback_nodes.h). If no replica
// is reachable, the first fallback node is the primary, and its base is its own hint.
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
  // `round`: the id that replies carry.
  UnguardedWrite(Stripe& stripe, const PrimaryDeps& deps, Replier& replier, OperationPtr operation,
                 const ReplicaSet& replicas, uint64_t round);

  // Whether such a write would copy uncommitted versions.
  static bool LeavesUndecided(const PrimaryDeps& deps, const Record& record, const Context& seen);
  static bool MayUseFallbacks(const PrimaryDeps& deps, const Operation& operation,
                              const ReplicaSet& replicas, const FallbackNodes& with);

  // `spread`: to all replicas; otherwise to this node's own only.
  void Send(bool spread, const Turn& turn);
  // `follows_unknown`: the key's last guarded write has an unknown outcome.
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
