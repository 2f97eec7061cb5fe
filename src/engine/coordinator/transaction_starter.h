// Starts the transactions that have got their keys (coordinator/group_queue.h). Small ones that
// have nothing to do with each other wait for the end of the turn and start as one TransactionRun:
// they share its decision, which is a replicated write, and the verdict to all nodes.
//
// Who shares a run waits for its slowest part. So these start by themselves: what only reads, and
// what has a key that others compete for, or that lacks a majority.
//
// Owned by its loop's Coordinator.
#ifndef KINDRED_COORDINATOR_TRANSACTION_STARTER_H_
#define KINDRED_COORDINATOR_TRANSACTION_STARTER_H_

#include <vector>

#include "coordinator/coordinator_parts.h"
#include "coordinator/group_job.h"
#include "request/turn.h"
#include "routing/contended_keys.h"

namespace kindred {

class TransactionStarter {
 public:
  // `parts` outlives it.
  explicit TransactionStarter(const CoordinatorParts& parts);

  // Jobs that have to run together. Ends each of them, maybe at once.
  void Start(std::vector<Job> jobs, const Turn& turn);

  bool WantsEndTurn() const { return !waiting_.empty(); }
  void EndTurn(const Turn& turn);

 private:
  bool MayShare(const Job& job, const Turn& turn) const;
  void Run(std::vector<Job> jobs, const Turn& turn);

  const CoordinatorParts& parts_;
  std::vector<Job> waiting_;  // for the end of the turn; no two have the same key
};

}  // namespace kindred

#endif  // KINDRED_COORDINATOR_TRANSACTION_STARTER_H_
