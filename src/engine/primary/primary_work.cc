#include "primary/primary_work.h"

namespace kindred {

PrimaryWork::PrimaryWork(const Stripe& stripe, CachedRecords entries)
    : base(stripe, std::move(entries)) {}

}  // namespace kindred
