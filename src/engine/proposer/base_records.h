// The records that a primary computes from (rule 2 of guarded writes): its own, and where these are
// not known to be fresh what a majority has as well. All keys are asked about in one message, which
// a replica answers with what it has of them at one moment: of a group that only a few replicas
// have, a majority is not to show one key and hide another.
//
// Part of a primary's batch, under its stripe's lock.
#ifndef KINDRED_PROPOSER_BASE_RECORDS_H_
#define KINDRED_PROPOSER_BASE_RECORDS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/check.h"
#include "message/retry_messages.h"
#include "quorum/read_tally.h"
#include "replica/stripe.h"
#include "request/operation.h"
#include "request/rules.h"
#include "store/keys.h"

namespace kindred {

class BaseRecords {
 public:
  struct MetGroup {
    UndecidedGroup group;  // or its outline
    Peer kept_by = kSelf;
  };

  BaseRecords(const Stripe& stripe, CachedRecords entries)
      : stripe_(stripe), entries_(std::move(entries)) {}

  void Add(CachedRecord* entry) {
    CHECK(!AnyDiffers());
    entries_.push_back(entry);
  }

  void Reset(CachedRecords entries) {
    CHECK(!AnyDiffers());
    entries_ = std::move(entries);
  }
  const CachedRecords& entries() const { return entries_; }
  size_t size() const { return entries_.size(); }
  const Record& operator[](size_t i) const {
    return Differs(i) ? *merged_[i] : entries_[i]->record;
  }
  // Replicas do: then the key is written even if nothing changes it.
  bool Differs(size_t i) const { return !merged_.empty() && merged_[i].has_value(); }
  bool AnyDiffers() const { return !merged_.empty(); }
  uint64_t FlushedOf(size_t i) const { return stripe_.flushed(DbOf(entries_[i]->key())); }

  // Goes by the own records alone.
  void ForgetOthers() { merged_.clear(); }
  // Whether they have been those of a majority under the grant that began then.
  bool AreFresh(uint64_t since) const;
  void MarkFresh(uint64_t since);  // but for those that differ
  void MarkDoubtful();

  // Begins a question, to which `need` replicas are to answer, this one included.
  void BeginAsking(const ReplicaSet& replicas, uint32_t need);
  void FillQuestion(Ask* ask) const;
  // Whether BeginAsking would begin the same question now.
  bool IsAsking(uint32_t need) const;
  bool HasTold(Peer peer) const { return tallies_.front().Has(peer); }
  // True: that was enough, and the records are what all know together.
  bool OnTell(Peer from, Tell&& tell);

  // The groups that write one of the keys, and of which nobody knows whether they are decided:
  // those that are kept here, and those that were told since the last call.
  std::vector<MetGroup> TakeUndecided();
  // The records become what they are with these groups, or without them (proposer/conclusion.h).
  void Conclude(const std::vector<UndecidedGroup>& groups, const Rules& rules);

  // Whether no other node than `actor` can have run a command on the i-th key that was sent then,
  // or will.
  bool MayRun(size_t i, uint64_t sent, const Attempt& attempt, uint64_t actor) const;
  // Where the history of the i-th key starts.
  Dot HeadOf(size_t i, const Rules& rules) const;

 private:
  void MergeTold();

  const Stripe& stripe_;
  CachedRecords entries_;
  // By key. Most batches are fresh, and have none of this.
  std::vector<ReadTally> tallies_;
  std::vector<std::optional<Record>> merged_;
  std::vector<MetGroup> told_;
};

}  // namespace kindred

#endif  // KINDRED_PROPOSER_BASE_RECORDS_H_
