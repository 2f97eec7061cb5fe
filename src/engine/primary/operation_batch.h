// A write batch: the operations that a primary runs and replicates together. KeyLocks owns it.
#ifndef KINDRED_PRIMARY_OPERATION_BATCH_H_
#define KINDRED_PRIMARY_OPERATION_BATCH_H_

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "primary/pending_writes.h"
#include "primary/unguarded_write.h"
#include "proposer/base_records.h"
#include "proposer/held_grants.h"

namespace kindred {

// What a batch waits for.
enum class BatchState : uint8_t {
  kGrant,             // a majority's grant
  kBase,              // a majority's records, to compute from
  kCheck,             // a majority's records, to validate what it has read
  kWrite,             // the replies to its guarded write, or the verdict on its share
  kUnguarded,         // the replies to its unguarded write
  kAwaitsRecords,     // records from the disk, or a worker
  kAwaitsConclusion,  // the recovery of undecided groups
  kHeld,              // the transaction for which it keeps its locks (Commands::HoldsKeys)
  kPaused,            // readers that validate its keys
  kAwaitsReplicas     // a tick: it lacks a majority, writes are paused, or it was rejected often
};

struct OperationBatch {
  OperationBatch(const Stripe& stripe, CachedRecords entries);

  uint64_t number = 0;           // as the holder of its keys
  uint64_t due_ms = UINT64_MAX;  // of its next tick
  uint32_t vnode = 0;
  ReplicaSet replicas;  // of a local write: those of this site
  BaseRecords base;
  Operations operations;

  BatchState state = BatchState::kGrant;
  uint64_t round = 0;  // the id that replies carry; 0: no request is in flight
  uint64_t round_ms = 0;
  uint64_t asked_since = 0;  // of the grant under which the round began
  uint64_t sent_us = 0;      // when its write went out, by Turn::steady_us; 0: that is not timed
  uint32_t asked_again = 0;  // repeats of its read, for which a majority is enough
  uint32_t tries = 0;        // writes that were rejected
  bool lacks_group = false;  // kBase: it asks again when a group has been fetched
  bool has_asked = false;    // its base was read from a majority

  std::vector<std::string> awaited_decisions;  // kAwaitsConclusion
  std::vector<Operation*> missed_by;           // kAwaitsRecords: by record
  // The keys of `base` that were outlines when it began. Copies of them stay so if a body is
  // loaded.
  std::vector<size_t> outlines;
  bool may_mark = false;          // keys that stay as they are (proposer/named_changes.h)
  bool takes_room = false;        // see BatchRun
  PendingWrite* write = nullptr;  // kWrite
  std::unique_ptr<UnguardedWrite> unguarded;  // kUnguarded
  // Its write only confirms the current values: before an unguarded write copies them, or before
  // their expiry is published.
  bool confirming = false;

  // Its keys are no longer fresh, so their next write reads a majority.
  void DoubtBase(HeldGrants& grants);

  std::string_view key() const { return base.entries().front()->key(); }
  // How many replicas have accepted its write.
  uint32_t got() const {
    if (state == BatchState::kUnguarded) return unguarded->tally().total();
    return state == BatchState::kWrite ? write->tally().total() : 0;
  }
  bool answered() const {
    return std::all_of(operations.begin(), operations.end(),
                       [](const auto& each) { return each->answered; });
  }
};

}  // namespace kindred

#endif  // KINDRED_PRIMARY_OPERATION_BATCH_H_
