// Completes the replies of OBJECT IDLETIME and OBJECT FREQ. Their handlers know only whether the
// key exists. While they run, the members are polled for its uses (loop/use_tracker.h).
#ifndef KINDRED_LOOP_USE_REPLIES_H_
#define KINDRED_LOOP_USE_REPLIES_H_

#include "command/row.h"
#include "loop/use_tracker.h"
#include "request/job.h"

namespace kindred {

inline bool ReportsUses(const CommandRow& row) {
  return (row.flags & kFlagNoTouch) != 0 &&
         (row.name == "object|idletime" || row.name == "object|freq");
}

// If the job has such commands, its `then` waits for the poll and gets the completed reply.
void CompleteUseReplies(UseTracker& uses, Job* job, const Turn& turn);

}  // namespace kindred

#endif  // KINDRED_LOOP_USE_REPLIES_H_
