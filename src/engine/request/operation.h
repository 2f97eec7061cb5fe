// The state of a request at its primary.
#ifndef KINDRED_REQUEST_OPERATION_H_
#define KINDRED_REQUEST_OPERATION_H_

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "cache/record_cache.h"
#include "history/history_entry.h"
#include "replica/undecided_groups.h"
#include "request/job.h"
#include "request/long_run.h"
#include "request/run_choices.h"
#include "script/script_context.h"

namespace kindred {

// What a primary needs in order to answer. It is all that it keeps of a command in a frame.
struct PendingReply {
  // The request and its loop; 0: no reply is expected.
  uint64_t request = 0;
  uint32_t loop = 0;
  uint32_t need = 1;  // replicas that have to accept the write
  uint64_t deadline_ms = 0;
  uint64_t writer = 0;   // see Forward
  bool confirm = false;  // a read that must commit its value before it replies

  // When it has run.
  Outcome outcome = Outcome::kDone;  // another only for a retry
  bool is_recorded = false;          // by its write
  bool answered = false;
  std::string reply = {};
  Lookups lookups = {};
  KeyEvents events = {};
  std::unique_ptr<ScriptContext> script = {};  // of a script: what is to be told when it has ended
  uint64_t undone = 0;      // sequence: until it is durable, a crash can restore a withdrawn write
  uint64_t group_time = 0;  // see JobResult
};

// A job that waits for its keys, or for more (primary/primary.h).
struct Operation : PendingReply {
  Job job;  // see Job::ForPrimary
  // If set, this is a recovery without commands. It rewrites the keys, adopting or dropping each of
  // these groups (proposer/conclusion.h).
  std::vector<UndecidedGroup> concludes = {};

  // While it is at its primary: its keys' records, in their order, then those that it has missed;
  // and when it came there.
  CachedRecords entries = {};
  uint64_t number = 0;
  uint64_t arrived_us = 0;  // by Turn::steady_us
  uint32_t misses = 0;      // runs that were discarded because records were missing
  // Not 0: the real deadline of a blind share. It aborts at the earlier `deadline_ms` if it still
  // waits for its keys.
  uint64_t full_deadline_ms = 0;
  // The latest ticket of the readers that it waits for, and for how long (read_pauses.h).
  uint64_t last_reader = 0;
  uint64_t paused_until_ms = 0;
  RunChoices choices = {};
  bool has_returned = false;  // from a batch to the front of its queues
  // Not null: it takes too long for a loop. It is a batch by itself, and a worker computes it.
  std::shared_ptr<LongRun> long_run = {};

  // False for a write with a client's context, or to less than a majority. Two nodes may run such
  // writes concurrently. The value does not change if the key gains replicas meanwhile.
  bool is_guarded = true;
  // At LOCAL_QUORUM: a plain write, for which only this site counts (primary/primary_local.cc);
  // or another one, which also waits for the site of its sender.
  bool is_local = false;
  bool awaits_site = false;

  Completion completion() const { return {job.attempt.request, outcome, reply}; }
};

using OperationPtr = std::shared_ptr<Operation>;
// The operations of a batch, in execution order.
using Operations = absl::InlinedVector<OperationPtr, 1>;

// The delay before a request is resent. It backs off exponentially, as the peers may only be slow.
inline uint64_t AskAgainMs(uint32_t times, const ClusterView& view) {
  return (uint64_t{100} << std::min(times, 3u)) + 2 * view.longest_round_trip_ms();
}

}  // namespace kindred

#endif  // KINDRED_REQUEST_OPERATION_H_
