// A quorum read of one key. The local copy counts first, and other replicas send their record only
// if its digest differs. If a replica is slow, the read is hedged to the next one. It also
// validates the local copy for lease reads, if the vouching replicas have the same
// (state/cache_generations.h).
//
// Owned by its coordinator's request.
#ifndef KINDRED_ROUTING_QUORUM_READ_H_
#define KINDRED_ROUTING_QUORUM_READ_H_

#include <cstdint>
#include <string>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "base/check.h"
#include "message/record_messages.h"
#include "quorum/read_tally.h"
#include "replica/stripe.h"
#include "request/operation.h"
#include "routing/read_deps.h"

namespace kindred {

class QuorumRead {
 public:
  // `need` of the replicas are to answer. `leased`: a lease may cover the key from then on.
  QuorumRead(const ReadDeps& deps, std::string_view key, uint32_t vnode, const ReplicaSet& replicas,
             uint32_t need, bool leased);

  // Counts this node's record. REQUIRES: nobody has been asked; the stripe's lock.
  void AddOwn(const Stripe& stripe, const CachedRecord& entry, const Turn& turn);
  // Asks up to `count` more replicas: first the required one and those needed for validation, then
  // live ones, then suspected ones.
  void AskMore(uint32_t count, uint64_t question, uint32_t lane, const Turn& turn);
  void NoteAsked(Peer peer, uint64_t now_ms) {
    asked_.push_back(peer);
    asked_ms_ = now_ms;
  }
  void OnTell(Peer from, Tell&& tell);

  bool Enough() const { return tally_.Enough() && (required_ == kSelf || tally_.Has(required_)); }
  // Whether the replicas asked so far can form the quorum.
  bool MayBeEnough() const;
  uint64_t epoch() const { return replicas_.epoch(); }
  // How many answers there are, with those that may come of the first question.
  uint32_t expected() const { return tally_.answers() + static_cast<uint32_t>(asked_.size()); }
  // The primary must first commit the newest version, or a later read could return an older one.
  bool HasToBeConfirmed() const;
  // Whether this record and these undecided groups contain everything in the replies.
  bool IsCoveredBy(const Record& record, std::span<const UndecidedGroup> kept) const;
  // One reply is older than another's fence, so it may have a value whose tombstone is collected.
  bool IsOutdated() const { return as_of_ < fence_; }
  uint64_t as_of() const { return as_of_; }  // the lowest HLC among the replies
  // Validates the local copy, if possible. REQUIRES: Enough().
  void JoinStep(const Turn& turn);

  // Some replica has an undecided group on the key.
  bool HasMetKeptGroup() const { return !undecided_.empty(); }
  // Its replicas are those of one site.
  void set_local() {
    CHECK(tally_.answers() == 0);
    is_local_ = true;
  }
  // A replica whose lease covers the key may answer for a majority (Tell::is_leased).
  void set_takes_leased() { takes_leased_ = true; }
  bool takes_leased() const { return takes_leased_; }
  // The quorum has to include this other replica. kSelf: any will do.
  void set_required(Peer replica) { required_ = replica; }
  // Replicas withhold a record with a long string (Tell::withheld).
  void set_spares_long_strings() { spares_long_strings_ = true; }
  bool is_local() const { return is_local_; }

  ReadTally& tally() { return tally_; }
  const ReadTally& tally() const { return tally_; }
  bool IsWaitingFor(Peer peer) const { return asked_.Has(peer) && !tally_.Has(peer); }
  Peer last_asked() const { return asked_.empty() ? kSelf : *(asked_.end() - 1); }
  uint64_t asked_ms() const { return asked_ms_; }
  uint64_t own_after() const { return own_after_; }  // the sequence of our own record

  // For R LOCAL: only this node's copy is read.
  void set_own_only() { is_own_only_ = true; }

 private:
  // The read intersects every committed write's majority.
  bool IsQuorum() const { return !is_own_only_ && tally_.IsQuorum(); }
  void NoteUndecided(const Guarded& kept);
  void NoteTime(uint64_t clock, uint64_t fence);

  const ReadDeps& deps_;
  const std::string_view key_;
  const uint32_t vnode_;
  const ReplicaSet replicas_;
  const bool leased_;
  bool is_own_only_ = false;
  bool is_local_ = false;
  bool takes_leased_ = false;
  bool spares_long_strings_ = false;
  Peer required_ = kSelf;
  ReadTally tally_;
  PeerList asked_;
  uint64_t asked_ms_ = 0;
  uint64_t own_after_ = 0;
  uint64_t as_of_ = UINT64_MAX;
  uint64_t fence_ = 0;
  std::vector<Dot> undecided_;  // the key's dots in undecided groups
  uint64_t step_ = 0;           // the vnode's generation at the request; 0: no validation
  absl::InlinedVector<std::pair<Peer, Step>, 2> told_;  // by replicas with an equal copy
};

}  // namespace kindred

#endif  // KINDRED_ROUTING_QUORUM_READ_H_
