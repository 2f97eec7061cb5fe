// How long a primary's writes have waited before they were sent, and then for their quorum.
#ifndef KINDRED_PRIMARY_STAGE_TIMES_H_
#define KINDRED_PRIMARY_STAGE_TIMES_H_

#include <cstdint>
#include <utility>

#include "base/duration_histogram.h"

namespace kindred {

struct StageTimes {
  // Clears `sent_us`, so that a write is counted once.
  void AddReplicated(uint64_t& sent_us, uint64_t now_us) {
    if (sent_us != 0) replication.AddSpan(std::exchange(sent_us, 0), now_us);
  }

  DurationHistogram queue;
  DurationHistogram replication;
};

}  // namespace kindred

#endif  // KINDRED_PRIMARY_STAGE_TIMES_H_
