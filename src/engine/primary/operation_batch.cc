#include "primary/operation_batch.h"

namespace kindred {

OperationBatch::OperationBatch(const Stripe& stripe, CachedRecords entries)
    : base(stripe, std::move(entries)) {}

void OperationBatch::DoubtBase(HeldGrants& grants) {
  base.MarkDoubtful();
  grants.Doubt(vnode);
}

}  // namespace kindred
