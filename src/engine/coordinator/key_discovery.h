// Finds all keys that the scripts of a job will touch, by dry runs on a worker.
//
// An ordinary run takes a key that it was not given to be missing, so a script that goes from one
// key's value to the next key needs a run for each of them. A dry run reads this node's own copy
// instead, and gets to the end at once. Keys that this node does not hold are read from their
// primaries and kept for the next dry run, as are the answers to queries (coordinator/query_run.h).
//
// Nothing depends on a dry run being right. It writes nothing, and the real run that follows reads
// all keys in the usual way and asks for any that it lacks.
//
// Owned by its pending callbacks, on one loop. During a dry run only the worker uses it.
#ifndef KINDRED_COORDINATOR_KEY_DISCOVERY_H_
#define KINDRED_COORDINATOR_KEY_DISCOVERY_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/node_hash_map.h"
#include "coordinator/query_run.h"
#include "coordinator/record_fetch.h"
#include "request/job.h"
#include "script/script_context.h"
#include "script/slow_scripts.h"

namespace kindred {

class CallMaker;
class ClusterState;
class FlushWatermarks;
class Scripts;
class Store;
class Stripes;
class Waits;

class KeyDiscovery : public std::enable_shared_from_this<KeyDiscovery> {
 public:
  // One for each loop. It outlives the objects that are constructed with it.
  struct Deps {
    Store& store;
    Stripes& stripes;
    ClusterState& cluster;
    FlushWatermarks& flushes;
    const CallMaker& calls;
    Scripts& scripts;
    SlowScripts& slow_scripts;
    Waits& waits;
    const RecordFetch::Deps& record_fetch;
    const QueryRun::Deps& query_run;
  };

  // Unless `result` is a refusal, `missing_inputs` has the keys that each script lacks.
  using Then = std::function<void(JobResult&& result, std::vector<MissingInputs> missing_inputs,
                                  const Turn&)>;

  // `checks_own`: the own copy may be out of date, so its keys are read from their primaries, too.
  KeyDiscovery(const Deps& deps, const Job& job, std::shared_ptr<ScriptQueries> queries,
               bool checks_own, Then then);

  void Run(const Turn& turn);

 private:
  // On the worker.
  void DryRun(Call call);
  const Record& RecordOf(std::string_view key, uint8_t db);
  Record OwnCopyOf(const std::string& record_key, uint32_t vnode);

  void OnDryRun(const Turn& turn);
  void ReadUnchecked(const Turn& turn);
  void OnRead(FetchedRecords&& fetched, const Turn& turn);
  void End(JobResult&& result, const Turn& turn);

  const Deps& deps_;
  Job job_;
  const std::shared_ptr<ScriptQueries> queries_;
  const bool checks_own_;
  const Then then_;
  std::shared_ptr<SlowScripts::Running> running_;  // by which SCRIPT KILL ends it
  std::shared_ptr<const ClusterView> view_;        // of the dry run

  absl::node_hash_map<std::string, Record> records_;  // by record key
  size_t bytes_ = 0;                                  // of their values
  std::vector<MissingInputs> missing_inputs_;         // of the last dry run
  std::vector<std::string> unchecked_;                // record keys that are to be read
};

}  // namespace kindred

#endif  // KINDRED_COORDINATOR_KEY_DISCOVERY_H_
