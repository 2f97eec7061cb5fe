// The execute phase: the coordinator runs jobs back to back on shared drafts, and gets their
// replies and changes. Nothing is stored.
//
// Owned by one loop. During RunOnWorker only the worker uses it.
#ifndef KINDRED_COORDINATOR_COMPUTATION_H_
#define KINDRED_COORDINATOR_COMPUTATION_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "coordinator/group_job.h"
#include "loop/waits.h"
#include "request/shared_drafts.h"
#include "script/slow_scripts.h"
#include "state/node_pages.h"

namespace kindred {

class CallMaker;
class ClusterState;
class EventFeed;
class OwnCopy;
class Scripts;
class Stripes;
struct Settings;

class Computation : public std::enable_shared_from_this<Computation> {
 public:
  // One for each loop. It outlives the objects that are constructed with it.
  struct Deps {
    const Settings& settings;
    Stripes& stripes;
    ClusterState& cluster;
    const CallMaker& calls;
    Scripts& scripts;
    SlowScripts& slow_scripts;
    EventFeed& events;
    OwnCopy& own_copy;
  };

  // The limit on retries of slow commands whose keys changed while they ran.
  static constexpr uint32_t kTriesMax = 30;

  // An undeclared key that was added during the run.
  struct Discovered {
    MissingInputs::Key key;
    std::string record_key;
    Record record;
  };
  // Returns the record of such a key, if that is available without waiting.
  using Discoverer = std::function<std::optional<Record>(size_t job, const MissingInputs::Key& key,
                                                         const std::string& record_key)>;

  // `keys` are those of all jobs. Their queries outlive it.
  Computation(const Deps& deps, std::span<const Job> jobs, const GroupKeys& keys, const Turn& turn);

  // Pages that are kept from run to run of a read, by record key; they outlive it. One that is
  // outdated counts as missed. Those that are found at this node are added.
  using PageCopies = absl::flat_hash_map<std::string, Record>;
  void set_page_copies(PageCopies* copies) { page_copies_ = copies; }

  // The keys whose records lack values that a script may need.
  void set_outlines(std::vector<size_t> keys) { outlines_ = std::move(keys); }

  // Runs the jobs on the keys' records, which are in the order of the keys.
  void Run(const CachedRecords& entries, const Discoverer& discoverer = {});
  void Run(const std::vector<Record>& records, const Discoverer& discoverer = {});
  // The same, for jobs that would block the loop for too long.
  // REQUIRES: a slow script is the only job.
  void RunOnWorker(std::vector<Record> records, Waits& waits, Waits::Then then, const Turn& turn,
                   Discoverer discoverer = {});

  // A job is known to be slow or long.
  bool needs_worker() const;
  // A job exceeded the loop's execution budget, so this run is void.
  bool has_met_long() const { return has_met_long_; }
  // A job had missing inputs, so the replies and changes must be discarded.
  bool is_void() const { return is_void_; }
  const MissingInputs& missing_inputs(size_t job) const {
    return runs_[job]->script.missing_inputs;
  }
  // A page that it was given is not the one that its collection names: they were read at different
  // moments.
  bool has_met_wrong_page() const { return has_met_wrong_page_; }
  // SCRIPT KILL stopped it, and it has no effect.
  bool was_killed() const { return was_killed_; }
  // Their indexes follow those of the given keys.
  std::deque<Discovered>& discovered() { return discovered_; }
  // By key.
  std::vector<Change>& changes() { return changes_; }
  bool writes() const;
  // Also if it is void.
  bool has_begun_to_write() const { return has_begun_to_write_; }
  const KeyEvents& events(size_t job) const { return runs_[job]->events; }

  // Publishes the messages of the job's scripts, and returns its result. Call it once for each job,
  // after the commit.
  JobResult End(size_t job, uint64_t after, const Turn& turn);

 private:
  struct JobRun {
    std::shared_ptr<const Commands> commands;
    std::shared_ptr<ScriptNeeds> needs;
    uint32_t client_loop = 0;  // whose links keep the order of what it publishes
    ScriptContext script;
    Lookups lookups;
    KeyEvents events;
    Call call;  // points to the three above
    std::string reply;
  };

  // `is_locked`: the caller holds the locks of the keys' stripes.
  void RunOn(SharedDrafts& drafts, bool is_locked);
  void DiscoverWith(const Discoverer& discoverer, SharedDrafts& drafts);
  NodePages::Lookup FindPage(SharedDrafts& drafts, const std::string& record_key, uint32_t vnode,
                             bool is_locked);
  void TakePages(SharedDrafts& drafts);

  const Deps& deps_;
  const std::shared_ptr<const Commands> keys_;
  const std::shared_ptr<const ClusterView> view_;
  std::vector<std::unique_ptr<JobRun>> runs_;
  std::shared_ptr<SlowScripts::Running> running_;  // while it runs on a worker
  bool is_on_worker_ = false;
  bool has_met_long_ = false;
  bool is_void_ = false;
  bool was_killed_ = false;
  bool has_begun_to_write_ = false;
  bool has_met_wrong_page_ = false;
  const uint64_t now_ms_;
  PageCopies* page_copies_ = nullptr;
  std::vector<size_t> outlines_;
  Record own_page_;  // backs the result of FindPage
  size_t job_ = 0;   // that runs
  std::deque<Discovered> discovered_;
  std::vector<Change> changes_;
};

}  // namespace kindred

#endif  // KINDRED_COORDINATOR_COMPUTATION_H_
