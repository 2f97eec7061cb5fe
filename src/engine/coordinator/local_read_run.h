// A command that combines keys and writes nothing, such as SUNION or XREAD, at LOCAL_QUORUM. Each
// key is read from a majority of this site, and the command runs here on those records. Like MGET,
// it does not see all keys at one moment.
//
// Pages that are not in this node's cache are read in the same way. If one is not the page that its
// parent names, the collection has changed meanwhile: its key is read again, and then the pages
// that have changed. A collection that keeps changing has a majority of all sites, so after some
// tries the command runs as a transaction, which can hold its keys.
//
// Owned by its pending callbacks, on one loop.
#ifndef KINDRED_COORDINATOR_LOCAL_READ_RUN_H_
#define KINDRED_COORDINATOR_LOCAL_READ_RUN_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "coordinator/compound_executor.h"
#include "coordinator/computation.h"
#include "coordinator/group_job.h"
#include "coordinator/record_fetch.h"

namespace kindred {

class EventFeed;
class Waits;

class LocalReadRun : public std::enable_shared_from_this<LocalReadRun> {
 public:
  // One for each loop. It outlives the objects that are constructed with it.
  struct Deps {
    EventFeed& events;
    Waits& waits;
    const RecordFetch::Deps& record_fetch;
    const Computation::Deps& computation;
    const CompoundExecutor::Deps& compound_executor;
  };

  // REQUIRES: the job is one kManyKeys command without kFlagWrite.
  LocalReadRun(const Deps& deps, Job job, const Turn& turn);

  void Run(const Turn& turn);

 private:
  void Read(std::vector<std::string> record_keys, const Turn& turn);
  void OnRead(std::span<const std::string> record_keys, FetchedRecords&& fetched, const Turn& turn);
  void Compute(const Turn& turn);
  void OnComputed(Computation& computation, const Turn& turn);
  void ReadOwnersAgain(const std::vector<MissingInputs::Key>& pages, const Turn& turn);

  const Deps& deps_;
  Job job_;
  const GroupKeys keys_;
  Computation::PageCopies records_;               // of the keys, too
  absl::flat_hash_set<std::string> fresh_pages_;  // that were read after the keys
  size_t bytes_ = 0;                              // that were read
  uint64_t after_ = 0;
  uint32_t tries_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_COORDINATOR_LOCAL_READ_RUN_H_
