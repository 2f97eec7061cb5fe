// A batch whose one operation is computed by a worker (request/long_run.h). It keeps its keys
// meanwhile, and waits as it does for missed records. When the operation returns to the front of
// its queues, it gets its grant and base anew. If they are what the worker had, it takes the
// result.
//
// Under the stripe's lock.
#ifndef KINDRED_PRIMARY_LONG_WORK_H_
#define KINDRED_PRIMARY_LONG_WORK_H_

#include "primary/operation_batch.h"
#include "proposer/primary_deps.h"

namespace kindred {

// Its operation is long, and has no result for the batch's base.
bool NeedsWorker(const OperationBatch& batch, const Turn& turn);

// Primary::OnFound follows.
void StartWorker(const PrimaryDeps& deps, Stripe& stripe, OperationBatch& batch, const Turn& turn);

}  // namespace kindred

#endif  // KINDRED_PRIMARY_LONG_WORK_H_
