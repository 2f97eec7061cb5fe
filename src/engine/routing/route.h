// The state of a job on its way to a primary and back. Owned by a router (routing/router.h).
#ifndef KINDRED_ROUTING_ROUTE_H_
#define KINDRED_ROUTING_ROUTE_H_

#include <cstdint>
#include <utility>

#include "request/job.h"

namespace kindred {

enum class JobPlace : uint8_t {
  kLoading,    // its records come from the disk
  kHere,       // this node's primary runs it, and keeps its deadline
  kForwarded,  // another node runs it
  kReturned,   // it has come back, and is sent again
  kSyncing,    // it is done, and its result waits for the sync
};

// What is done with a job if the outcome of an attempt is unknown.
enum class IfUnknown : uint8_t {
  kNoRetry,  // a write is not sent again, and a read goes to the next replica
  kRepeat,   // it writes nothing
  kRetry,    // its completion is recorded
  kEnd,      // it is a part, which its transaction drops
};

struct Route {
  Route(uint64_t its_id, Job&& its_job) : id(its_id), job(std::move(its_job)) {}

  const uint64_t id;
  Job job;
  bool is_for_peer = false;

  JobPlace place = JobPlace::kLoading;
  uint8_t sends = 0;    // numbers its Forwards
  Peer runner = kSelf;  // kForwarded: the primary,
  Peer target = kSelf;  // and the next hop: the primary or a relay
  uint64_t sent_ms = 0;
  uint32_t retries = 0;
  uint64_t due_ms = 0;          // kReturned: it is not sent again before then,
  uint64_t outdated_epoch = 0;  // nor while this node is in this epoch
  IfUnknown if_unknown = IfUnknown::kNoRetry;
  uint64_t lacks_history_since_ms = 0;  // 0: no primary has said so

  // It only reads, or is a retry, which finds the completion record of an earlier attempt.
  bool MayRunTwice() const {
    return !job.how.writes || if_unknown == IfUnknown::kRepeat || job.attempt.is_retry;
  }
};

}  // namespace kindred

#endif  // KINDRED_ROUTING_ROUTE_H_
