// How a transaction stays on one side of a flush, and commits the barrier of its script
// (docs/internals/holds.md).
#include <memory>
#include <string>

#include "coordinator/transaction_run.h"
#include "hold/barrier.h"
#include "request/holds.h"
#include "request/settings.h"
#include "state/flush_watermarks.h"

namespace kindred {

uint16_t TransactionRun::Dbs() const {
  uint16_t dbs = 0;
  for (const std::string& key : reads_.keys().record_keys()) dbs |= BitOfDb(DbOf(key));
  return dbs;
}

bool TransactionRun::MeetsFlush() const {
  const uint16_t dbs = deps_.flushes.HeldOrFlushedSince(flushes_);
  return dbs != 0 && (dbs & Dbs()) != 0 && !Sabotaged(deps_.settings.rules.flush_reads);
}

// This is no contention, so its keys need no locks.
void TransactionRun::RestartAfterFlush(const Turn& turn) {
  AbortAttempt(turn);
  if ((deps_.flushes.held_dbs() & Dbs()) != 0) {
    return deps_.waits.UntilTick(
        [self = shared_from_this()](const Turn& then) { self->RestartAfterFlush(then); });
  }
  flushes_ = deps_.flushes.count();
  for (size_t key = 0; key < reads_.size(); ++key) {
    if (!reads_.is_blind(key)) reads_.Forget(key);
  }
  ExtendDeadline(&terms_.deadline_ms, turn);
  Restart(turn);
}

// The script has read all keys and locked those that it writes, so the holds may end from now on.
// A job with a barrier runs alone.
void TransactionRun::CommitBarrier(void (TransactionRun::*next)(const Turn&), const Turn& turn) {
  const std::shared_ptr<Barrier> barrier = jobs_.front().needs->barrier;
  if (barrier == nullptr) return (this->*next)(turn);
  const auto go_on = [this, self = shared_from_this(), next](DecisionResult result,
                                                             const Turn& then) {
    if (result == DecisionResult::kCommitted) return (this->*next)(then);
    Dismiss([](const Job&) { return true; }, JobResult::Failed({FailureReason::kNoWaitAbort}),
            then);
    Restart(then);
  };
  barrier->Commit("done", go_on, turn);
}

}  // namespace kindred
