// A work whose one operation is computed by a worker (request/long_run.h). It keeps its keys
// meanwhile, and waits as it does for missed records. When the operation returns to the front of
// its queues, it gets its grant and base anew. If they are what the worker had, it takes the
// result.
//
// Under the stripe's lock.
#ifndef KINDRED_PRIMARY_LONG_WORK_H_
#define KINDRED_PRIMARY_LONG_WORK_H_

#include "primary/primary_parts.h"
#include "primary/primary_work.h"

namespace kindred {

// Its operation is long, and has no result for the work's base.
bool NeedsWorker(const PrimaryWork& work, const Turn& turn);

// Primary::OnFound follows.
void StartWorker(const PrimaryParts& parts, Stripe& stripe, PrimaryWork& work, const Turn& turn);

}  // namespace kindred

#endif  // KINDRED_PRIMARY_LONG_WORK_H_
