// A write batch: the operations that a primary runs and replicates together; private to
// primary*.cc.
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

// kAwaitsRecords: until those that it has missed are in memory.
// kAwaitsConclusion: until groups that it has met are concluded. kHeld: it is over, but nobody
// else is to have its keys (Commands::HoldsKeys). kAwaitsReplicas: until there is a majority
// again, or others stand in for it; or until writes are paused no longer; or for a tick, as
// nobody has taken many tries. kPaused: until readers have validated its keys.
enum class BatchState : uint8_t {
  kGrant,
  kBase,
  kCheck,
  kWrite,
  kUnguarded,
  kAwaitsRecords,
  kAwaitsConclusion,
  kHeld,
  kPaused,
  kAwaitsReplicas
};

struct OperationBatch {
  OperationBatch(const Stripe& stripe, CachedRecords entries);

  uint64_t number = 0;           // as the holder of its keys
  uint64_t due_ms = UINT64_MAX;  // when a tick looks at it
  uint32_t vnode = 0;
  ReplicaSet replicas;  // of a local write: those of this site
  BaseRecords base;
  Operations operations;

  BatchState state = BatchState::kGrant;
  uint64_t round = 0;  // what answers have to name; 0: none is out
  uint64_t round_ms = 0;
  uint64_t asked_since = 0;  // of the grant under which the round began
  uint64_t sent_us = 0;      // when its write went out, by Turn::steady_us; 0: that is not timed
  uint32_t asked_again = 0;  // times; after the first a majority has to do
  uint32_t tries = 0;        // that nobody took
  bool lacks_group = false;  // kBase: it asks again when a group has been fetched
  bool has_asked = false;    // its base is what a majority has told it

  std::vector<std::string> awaited_decisions;  // kAwaitsConclusion
  std::vector<Operation*> missed_by;           // kAwaitsRecords: by record
  bool may_mark = false;          // keys that stay as they are (proposer/named_changes.h)
  PendingWrite* write = nullptr;  // kWrite
  std::unique_ptr<UnguardedWrite> unguarded;  // kUnguarded
  // What the records hold is made decided: before an unguarded write that spreads it, or before a
  // guarded one that tells of its expiry.
  bool confirming = false;

  // Its keys are no longer fresh, so their next write reads a majority.
  void DoubtBase(HeldGrants& grants);

  std::string_view key() const { return base.entries().front()->key(); }
  // How many replicas have taken what is written.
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
