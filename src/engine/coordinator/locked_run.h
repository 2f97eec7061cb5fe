// Runs commands on keys of several slots in a cluster of one node. It locks the stripes of all keys
// and writes one storage batch, so the result is atomic, also across a crash. A script gets its
// undeclared keys as it runs, if they are in memory and no other loop has their stripe. A slow
// script runs without locks on copies of the records, and runs again if they have changed.
//
// The job ends as kWants if it has missing inputs. It ends as kNotHere if another node has joined,
// or if a slow script needs the key locks of a transaction.
//
// Owned by its pending callbacks, on one loop.
#ifndef KINDRED_COORDINATOR_LOCKED_RUN_H_
#define KINDRED_COORDINATOR_LOCKED_RUN_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "cache/awaited_keys.h"
#include "coordinator/computation.h"
#include "loop/held_records.h"
#include "state/stripe_locks.h"

namespace kindred {

class ClusterState;
class DiskHealth;
class DotClock;
class EventFeed;
class RecordLoader;
class Router;
class Stripes;
class TimeoutExtension;
class Waits;

class LockedRun : public std::enable_shared_from_this<LockedRun> {
 public:
  // One for each loop. It outlives the objects that are constructed with it.
  struct Deps {
    Stripes& stripes;
    DotClock& clock;
    ClusterState& cluster;
    const DiskHealth& disk;
    const TimeoutExtension& timeout_extension;
    EventFeed& events;
    Waits& waits;
    RecordLoader& loader;
    Router& router;
    const Computation::Deps& computation;
  };

  LockedRun(const Deps& deps, Job group, const Turn& turn);

  void Run(const Turn& turn);

 private:
  enum class Awaits : uint8_t { kNothing, kDisk, kKeys };

  // Returns nothing if it has to wait.
  std::optional<JobResult> RunLocked(const Turn& turn);
  std::optional<HeldRecords> TakeAll(const StripeLocks::Indexes& stripes);
  // False: it needs a worker. The keys that it discovers are added to all three.
  bool Compute(HeldRecords& held, StripeLocks::Indexes& stripes, StripeLocks& locks,
               const Turn& turn);
  void ComputeOnWorker(const CachedRecords& entries, const Turn& turn);
  void AddChangedPages(const Turn& turn);  // those that the worker has discovered
  JobResult Write(const StripeLocks::Indexes& stripes, const CachedRecords& entries,
                  const Turn& turn);
  void Await(Awaits what);
  void OnTick(const Turn& turn);

  const Deps& deps_;
  Job job_;
  GroupKeys keys_;
  Awaits awaits_ = Awaits::kNothing;
  bool has_tick_ = false;  // a tick is scheduled
  uint32_t tries_ = 0;
  std::shared_ptr<Computation> computation_;
  std::vector<Record> seen_;   // the records that a worker was given
  AwaitedKeys::Hold awaited_;  // all keys, once one of them has had to be loaded
};

}  // namespace kindred

#endif  // KINDRED_COORDINATOR_LOCKED_RUN_H_
