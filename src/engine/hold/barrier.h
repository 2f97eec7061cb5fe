// A *barrier* is a hold (hold/holder.h) with a decision, so that what happens under it takes effect
// once, at one moment for all nodes, or not at all.
//
//   1. Its owner has all members hold and drain. If they do not drain in time, it aborts.
//   2. It does not wait for a member that cannot be reached. The others *fence* that one: they
//      outwait its leases, and neither answer its reads nor take its writes.
//   3. The owner commits by writing a commit record, as a transaction does. A swap's decision is
//   the
//      vote on the next topology.
//   4. The owner renews the holds until it releases them. A node whose hold lapses, or that has
//      restarted, learns the decision or aborts it before it serves.
//
// docs/internals/holds.md has the failures, and tests/models/barriers.py a model.
//
// Owned by its pending callbacks and by its user, on one loop. It ends with Release or Leave.
#ifndef KINDRED_HOLD_BARRIER_H_
#define KINDRED_HOLD_BARRIER_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string_view>

#include "hold/holder.h"
#include "request/job.h"
#include "routing/decision_write.h"

namespace kindred {

// Whether these have a majority of the replicas of each vnode.
bool IsMajorityEverywhere(const std::set<Peer>& peers, const ClusterView& view);

class Barrier : public std::enable_shared_from_this<Barrier> {
 public:
  // So often its user begins anew after the holds have lapsed.
  static constexpr uint32_t kLapsesMax = 5;

  struct Terms {
    HoldScope scope = HoldScope::kScript;
    uint16_t dbs = 0;          // of a flush
    bool wants_quiet = false;  // likewise
    uint32_t lapses = 0;       // of earlier attempts; each doubles the lease
    uint64_t connection = 0;   // see Request
  };
  // `holder` outlives it.
  Barrier(Holder& holder, const Terms& terms, const Turn& turn);

  // `then` gets an empty result when all have drained. After a refusal the barrier has ended.
  void Begin(Job::Then then, const Turn& turn);
  // Long work may stall this loop, and with it the renewals.
  void LengthenLease(uint64_t more_ms, const Turn& turn);
  // Commits it, unless a hold has lapsed. A second call aborts, as the holds may have ended since
  // the first. `done`: see request/decision_key.h.
  void Commit(std::string_view done, const DecisionWrite::Then& then, const Turn& turn);
  // Ends the holds. REQUIRES: no member has to learn the outcome
  void Release(const Turn& turn);
  // Leaves the holds to be ended by another message, or to lapse.
  void Leave();

  uint64_t name() const { return ask_.name; }
  // Not at a single node, nor while a member runs the previous release.
  bool has_commit_record() const { return !ask_.decision.empty(); }
  const Tally<HoldTell>& tally() const { return tally_; }

 private:
  void AskPresent(const Turn& turn);
  bool IsTooLate(const Tally<HoldTell>& tally, const Turn& turn);
  std::set<Peer> LateMembers(const Turn& turn) const;
  void OnTally(Tally<HoldTell>&& tally, const Turn& turn);
  void Refuse(const JobResult& refusal, const Turn& turn);
  void Renew(const Turn& turn);
  void CheckUnbroken(const DecisionWrite::Then& then, const Turn& turn);

  Holder& holder_;
  const Terms terms_;
  HoldAsk ask_;
  Job::Then then_;
  std::set<Peer> present_;
  std::set<Peer> heard_;  // have answered, if only that they have not drained
  Tally<HoldTell> tally_;
  Job commit_terms_;
  uint64_t round_ = 0;
  uint64_t asked_ms_ = 0;
  uint64_t drains_since_ms_ = 0;
  uint64_t renewed_ms_ = 0;
  bool is_over_ = false;
  bool is_decided_ = false;
};

}  // namespace kindred

#endif  // KINDRED_HOLD_BARRIER_H_
