// The exclusive locks on the keys of one stripe, which let one write of a key be in flight at a
// time. They are in memory only. A key is held by one of these:
//
//   - A write batch. It exists from when it gets its locks until it releases them.
//   - A transaction that locks the key before it reads it. Its batch stays, in state kHeld.
//   - A write of the fast path (primary/fast_path.h), which *claims* free keys without allocating.
//
// Operations wait for their keys in an order that rules out deadlock (primary/key_queues.h).
//
// Part of a Primary, under its lock.
#ifndef KINDRED_PRIMARY_KEY_LOCKS_H_
#define KINDRED_PRIMARY_KEY_LOCKS_H_

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "primary/key_queues.h"
#include "primary/operation_batch.h"
#include "request/settings.h"

namespace kindred {

class KeyLocks {
 public:
  KeyLocks(const Stripe& stripe, const Settings& settings);

  // --- waiting (see KeyQueues)
  bool Enqueue(const OperationPtr& operation);  // false: full
  void EnqueueFirst(const OperationPtr& operation);
  bool AnyWaits(CachedRecord* key, const auto& is) const { return queues_.AnyWaits(key, is); }
  bool AnyWaits(const auto& is) const { return queues_.AnyWaits(is); }
  void ForWaiting(CachedRecord* key, const auto& visit) { queues_.ForWaiting(key, visit); }
  std::vector<OperationPtr> TakeWaiting(CachedRecord* key, const auto& leaves) {
    return queues_.TakeWaiting(key, leaves);
  }
  std::vector<OperationPtr> TakeLate(uint64_t now_ms);

  // --- locks of batches
  // Locks the keys of the next operation that can have them all, and returns a new batch of it.
  // Null: there is none.
  OperationBatch* LockNext();
  // Lets further operations join the batch that LockNext has just returned (KeyQueues::Gather).
  void Gather(const OperationPtr& first, const auto& takes) { queues_.Gather(first, takes); }
  // Adds a key to the batch. REQUIRES: IsFree(key)
  void Extend(OperationBatch& batch, CachedRecord* key);
  // Unlocks its keys, and destroys it.
  void Release(OperationBatch& batch);

  // --- locks of transactions, which are named by the key of their commit record
  // The batch has been answered, and keeps its keys for its transaction.
  void Hold(OperationBatch& batch);
  std::vector<OperationBatch*> HeldFor(const std::string& decision) const;
  static bool IsHeldFor(const OperationBatch& batch, const std::string& decision);
  // Unlocks the batch's keys that are in `wanted`, and removes them from both.
  void ReleaseSome(OperationBatch& batch, CachedRecords* wanted);

  // --- locks of the fast path
  void Claim(CachedRecord* key);
  void Unclaim(CachedRecord* key);

  // --- holders
  bool IsFree(CachedRecord* key) const;         // and has no waiter
  OperationBatch* Find(uint64_t number) const;  // null: it has ended
  OperationBatch& At(uint64_t number) const;
  // These two go by rising number.
  std::vector<OperationBatch*> HoldersOf(const CachedRecords& entries) const;
  void ForEachHolder(const auto& visit) const {
    for (const auto& [number, holder] : holders_) visit(*holder);
  }
  // False: there is no batch and no waiter. Keys may be claimed.
  bool has_queues() const { return !queues_.empty(); }

 private:
  const Stripe& stripe_;
  KeyQueues<Operation, &Operation::entries> queues_;
  // Sorted, because the order in which batches are visited can be seen from outside.
  absl::btree_map<uint64_t, std::unique_ptr<OperationBatch>> holders_;
  // The batches in state kHeld, as (hash of the commit record's key, number).
  absl::btree_set<std::pair<uint64_t, uint64_t>> held_;
};

}  // namespace kindred

#endif  // KINDRED_PRIMARY_KEY_LOCKS_H_
