// Scripts of one connection on one key, of which each was sent before the last was answered. They
// cannot follow each other to the primary as other writes do: one that wants more than it was given
// runs again, and would be overtaken. So each waits here for the one before it, and those that have
// gathered go together, like a MULTI. If one of these wants more, none has done anything; then they
// go one at a time.
//
// Owned by its loop's Coordinator.
#ifndef KINDRED_COORDINATOR_PIPELINED_SCRIPTS_H_
#define KINDRED_COORDINATOR_PIPELINED_SCRIPTS_H_

#include <cstdint>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "coordinator/coordinator_parts.h"
#include "loop/waits.h"
#include "routing/job.h"
#include "routing/router.h"

namespace kindred {

class PipelinedScripts {
 public:
  explicit PipelinedScripts(const CoordinatorParts& parts) : parts_(parts) {}

  // The job of request `id` begins when request `before` has ended; until then its time stands
  // still. REQUIRES: that has not ended, and has no other behind it.
  void Add(uint64_t before, uint64_t id, Job job, const Turn& turn);
  void OnEnded(uint64_t id, const Turn& turn) {
    if (behind_.contains(id)) Send(TakeBehind(id, turn), turn);
  }

 private:
  struct Waiting {
    uint64_t id = 0;
    Job job;
    uint64_t since_ms = 0;
    bool goes_alone = false;
  };

  std::vector<Waiting> TakeBehind(uint64_t id, const Turn& turn);
  void Send(std::vector<Waiting> scripts, const Turn& turn);
  void OnRan(std::vector<Waiting> scripts, const JobResult& result, const Turn& turn);
  void SendAlone(Job job, const Turn& turn);

  const CoordinatorParts& parts_;
  absl::flat_hash_map<uint64_t, Waiting> behind_;  // by the request that it waits for
};

}  // namespace kindred

#endif  // KINDRED_COORDINATOR_PIPELINED_SCRIPTS_H_
