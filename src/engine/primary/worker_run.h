// Runs commands on collections on worker threads (request/long_run.h).
//
// For worker threads: these functions read from the disk, and lock a stripe for one page at a time.
#ifndef KINDRED_PRIMARY_WORKER_RUN_H_
#define KINDRED_PRIMARY_WORKER_RUN_H_

#include <string>

#include "replica/stripe.h"
#include "request/long_run.h"
#include "state/node_pages.h"

namespace kindred {

// This node's copy, which may be out of date. It gets no place in the cache.
Record LoadPage(Stripe& stripe, const std::string& record_key);

// `stripe` is that of all of its keys.
void RunOnWorker(const NodePages::Deps& deps, Stripe& stripe, LongRun* run);

}  // namespace kindred

#endif  // KINDRED_PRIMARY_WORKER_RUN_H_
