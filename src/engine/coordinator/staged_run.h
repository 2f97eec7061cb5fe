// A RENAME, COPY, MOVE, RESTORE or STORE command whose new collection has too many pages for one
// group or transaction. The pages are *staged*: they are written in batches under a tree that no
// root names yet (request/staged_trees.h). One small transaction then commits the root, if the keys
// are still as they were read. Nobody sees anything before that, and no key is held meanwhile.
//
//   read the keys -> run -> make the anchor -> write a batch -> commit
//                    ^ |                          ^ |
//                    fetch                       fetch
//
// If a key has changed it runs as a MULTI, which can hold its keys and may change more pages. If it
// is too large even for that it begins anew, a few times. What it has staged is left to the reaper,
// also if this node dies.
//
// Owned by its pending callbacks, on one loop. While the command runs, only the worker uses it.
#ifndef KINDRED_COORDINATOR_STAGED_RUN_H_
#define KINDRED_COORDINATOR_STAGED_RUN_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "coordinator/compound_executor.h"
#include "coordinator/group_job.h"
#include "coordinator/record_fetch.h"
#include "coordinator/staged_pages.h"
#include "request/job.h"

namespace kindred {

class CallMaker;
class ClusterState;
class DotClock;
class EventFeed;
class FlushWatermarks;
class InfoCounters;
class Router;
class Stripes;
class Waits;
struct Settings;

class StagedRun : public std::enable_shared_from_this<StagedRun> {
 public:
  // One for each loop. It outlives the objects that are constructed with it.
  struct Deps {
    const Settings& settings;
    DotClock& clock;
    ClusterState& cluster;
    FlushWatermarks& flushes;
    const CallMaker& calls;
    EventFeed& events;
    Waits& waits;
    Router& router;
    InfoCounters& counters;
    Stripes& stripes;
    const RecordFetch::Deps& record_fetch;
    const CompoundExecutor::Deps& compound_executor;
  };

  // Makes `job` fall back to staging `command` if it changes too many pages, or takes too long.
  // `command` has the same effect as the job, and satisfies MakesCollection.
  static void IfTooLarge(const Deps& deps, std::shared_ptr<const Commands> command, Job* job);

  // A large RESTORE is always staged. It has no source that could change, and parsing it would
  // block the primary.
  static bool IsLargeRestore(const CommandRow& row, Args args);

  StagedRun(const Deps& deps, std::shared_ptr<const Commands> command, Job job);

  void Begin(const Turn& turn);

 private:
  using Step = void (StagedRun::*)(const Turn& turn);
  using OnReply = std::function<void(std::string_view reply, const Turn& turn)>;
  using OnRecords = std::function<void(std::vector<Record> records, const Turn& turn)>;

  // What the command has made of its keys.
  struct Result {
    std::string reply;
    Lookups lookups;
    KeyEvents events;
    std::vector<Change> changes;  // by key
    std::optional<size_t> made;   // the key that gets the tree
  };

  void ReadNextKey(const Turn& turn, bool is_pruned = false);
  void PruneNextKey(const Dot& tree, const Turn& turn);
  void Run(const Turn& turn);
  void RunOnWorker(Call call);
  void OnRan(const Turn& turn);
  // Fetches a batch of pages and runs `next`. Runs `last` instead if no page is missing.
  void Fetch(Step next, Step last, const Turn& turn);
  void FetchForRun(const Turn& turn);
  void MakeAnchor(const Turn& turn);
  void WriteBatch(const Turn& turn);
  void ReadAnchor(const Turn& turn);
  void Commit(const Record& anchor, const Turn& turn);
  bool DependsOn(size_t key) const;
  void OnCommitted(JobResult&& result, const Turn& turn);

  // These retry when there is no quorum, so the commands must be idempotent.
  void Ask(const std::shared_ptr<const Commands>& commands, const OnReply& then, const Turn& turn,
           uint32_t tries = 0);
  void ReadRecords(const std::vector<std::string_view>& names, uint8_t db, const OnRecords& then,
                   const Turn& turn);
  void TryFetch(const RecordFetch& fetch, const OnRecords& then, const Turn& turn, uint32_t tries);
  bool TriesAgain(const JobResult& result, uint32_t tries, const Turn& turn);
  std::shared_ptr<const Commands> ChangeOfAnchor(const Change& change, const Turn& turn) const;
  Job Part(std::shared_ptr<const Commands> commands, Job::Then then, const Turn& turn) const;

  void DropAnchor(const Turn& turn);
  void BeginAnew(const Turn& turn);
  void RunUnstaged(bool as_multi, const Turn& turn);
  void Refuse(const JobResult& result, const Turn& turn);

  const Deps& deps_;
  const std::shared_ptr<const Commands> command_;
  const Job job_;
  uint32_t tries_ = 0;

  // Of one try.
  std::vector<Record> seen_;  // by key,
  uint64_t seen_ms_ = 0;      // and when the command first ran on them
  Dot tree_;
  std::optional<StagedPages> pages_;
  Result result_;
  std::string owner_, anchor_;  // the anchor is empty until it may have been made
  uint8_t page_db_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_COORDINATOR_STAGED_RUN_H_
