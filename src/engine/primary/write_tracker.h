// Tracks the events that a primary's batches and fast-path writes wait for: the replies of a round,
// a tick, or the recovery of a group. So no event has to search them all. They are ended through
// this class, which removes them from every index and releases their locks.
//
// Part of a Primary, under its lock.
#ifndef KINDRED_PRIMARY_WRITE_TRACKER_H_
#define KINDRED_PRIMARY_WRITE_TRACKER_H_

#include <cstdint>
#include <utility>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/container/flat_hash_map.h"
#include "primary/key_locks.h"
#include "primary/pending_writes.h"
#include "primary/replier.h"

namespace kindred {

class WriteTracker {
 public:
  using Numbers = absl::btree_set<uint64_t>;  // of batches

  WriteTracker(const Rules& rules, uint32_t stripe_index, KeyLocks& locks, PendingWrites& writes,
               Replier& replier)
      : rules_(rules),
        stripe_index_(stripe_index),
        locks_(locks),
        writes_(writes),
        replier_(replier) {}

  // A round is one request to the replicas. Replies to a round that has ended are ignored.
  void BeginRound(OperationBatch& batch, BatchState state, const Turn& turn);
  void EndRound(OperationBatch& batch);
  OperationBatch* OfRound(uint64_t round,
                          BatchState state);  // null: none is in that round and state

  // Each has one timer, which keeps the earliest time that was set.
  void ScheduleTick(OperationBatch& batch, uint64_t at_ms);
  void ScheduleTick(PendingWrite& write, uint64_t at_ms);
  // The numbers of the batches that are due, in order. Writes are due by PendingWrites::ForDue.
  std::vector<uint64_t> TakeDue(uint64_t now_ms);

  // While a write at LOCAL_QUORUM may be waiting, every tick checks the writes that could block it.
  void OnLocalWrite(uint64_t deadline_ms);
  bool MayHoldUpLocal(const Turn& turn) const;

  void AwaitConclusion(const OperationBatch& batch) { awaiting_conclusion_.insert(batch.number); }
  const Numbers& awaiting_conclusion() const { return awaiting_conclusion_; }
  void AwaitGroup(const OperationBatch& batch) { awaiting_group_.insert(batch.number); }
  Numbers TakeAwaitingGroup() { return std::exchange(awaiting_group_, {}); }

  // These destroy their argument. The last two report a missing quorum to the operations that have
  // no reply yet.
  void End(OperationBatch& batch);
  void EndWithoutQuorum(OperationBatch& batch, Outcome outcome, const Turn& turn);
  void EndFastWrite(PendingWrite& write, const Turn& turn);

 private:
  const Rules& rules_;
  const uint32_t stripe_index_;
  KeyLocks& locks_;
  PendingWrites& writes_;
  Replier& replier_;

  uint64_t last_round_ = 0;
  absl::flat_hash_map<uint64_t, OperationBatch*> rounds_;
  absl::btree_set<std::pair<uint64_t, uint64_t>> timers_;  // (due_ms, number)
  uint64_t local_until_ms_ = 0;                            // the latest deadline of a local write
  Numbers awaiting_conclusion_;
  Numbers awaiting_group_;  // that is being fetched
};

}  // namespace kindred

#endif  // KINDRED_PRIMARY_WRITE_TRACKER_H_
