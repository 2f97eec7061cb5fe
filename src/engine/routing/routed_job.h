// A job in a router (routing/router.h), which owns it.
#ifndef KINDRED_ROUTING_ROUTED_JOB_H_
#define KINDRED_ROUTING_ROUTED_JOB_H_

#include <cstdint>
#include <utility>

#include "routing/job.h"

namespace kindred {

struct RouteOptions {
  // If not, any number of nodes may run it, and it ends as kNotHere when its link breaks.
  bool writes = true;
  bool confirm = false;  // see Operation
  // A read that the next node on the way to the primary is to coordinate. To have it confirmed
  // would give a version on which replicas differ a new dot, which clients' tokens do not cover.
  bool delegates = false;
  // With `delegates`: this replica coordinates it instead, at LOCAL_QUORUM. kSelf: none.
  Peer site_replica = kSelf;
  bool when_durable = false;  // it ends only then, as others are told of it at once
};

enum class JobPlace : uint8_t {
  kLoading,    // its records come from the disk
  kHere,       // this node's primary runs it, and keeps its deadline
  kForwarded,  // another node runs it
  kReturned,   // it has come back, and is sent again
  kSyncing,    // it is done; what came of it waits for the disk
};

// What is done with a job if the outcome of an attempt is unknown.
enum class IfUnknown : uint8_t {
  kNoRetry,  // a write is not sent again, and a read goes to the next replica
  kRepeat,   // it writes nothing
  kRetry,    // its completion is recorded
  kEnd,      // it is a part, which its transaction drops
};

// How a peer wants a job to be run; see Forward and PendingReply.
struct PeerAttempt {
  Once once;
  Attempt attempt;
  bool confirm = false;
  uint64_t undone = 0;
};

struct RoutedJob {
  RoutedJob(uint64_t its_id, Job&& its_job, RouteOptions its_how)
      : id(its_id), job(std::move(its_job)), how(its_how) {}

  const uint64_t id;
  Job job;
  const RouteOptions how;
  bool is_for_peer = false;

  JobPlace place = JobPlace::kLoading;
  uint8_t attempt = 0;
  Peer runner = kSelf;  // kForwarded: who is to run it,
  Peer target = kSelf;  // and who was sent it: that one, or its relay
  uint64_t sent_ms = 0;
  Once once;
  uint64_t undone = 0;  // see PendingReply
  uint32_t retries = 0;
  uint64_t due_ms = 0;          // kReturned: it is not sent again before then,
  uint64_t outdated_epoch = 0;  // nor as long as this node goes by that
  IfUnknown if_unknown = IfUnknown::kNoRetry;
  Attempt recorded;                     // empty unless that is kRetry, or a peer has sent one
  uint64_t lacks_history_since_ms = 0;  // 0: no primary has said so
};

}  // namespace kindred

#endif  // KINDRED_ROUTING_ROUTED_JOB_H_
