// Runs several commands, or a script, atomically: at the primary if all keys are in one vnode, and
// otherwise at this node (coordinator/transaction_run.h, coordinator/locked_run.h).
//
// A primary finds a script's undeclared keys in its vnode by itself (primary/batch_run.h). If
// anything else is missing, the script has no effect and returns its missing inputs
// (script/script_context.h). It then runs here if it needs keys of other vnodes, queries
// (coordinator/query_run.h) or more time. Otherwise it is sent again, with its source or with the
// keys that were too many for the primary to find. If it keeps missing keys, dry runs find the rest
// (coordinator/key_discovery.h).
//
// A script that flushes or swaps runs under a barrier (hold/barrier.h), so that no key appears
// between its listing and its commit.
//
// Owned by its pending callbacks, on one loop.
#ifndef KINDRED_COORDINATOR_COMPOUND_EXECUTOR_H_
#define KINDRED_COORDINATOR_COMPOUND_EXECUTOR_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "coordinator/group_job.h"
#include "coordinator/key_discovery.h"
#include "coordinator/locked_run.h"
#include "coordinator/query_run.h"
#include "request/job.h"

namespace kindred {

class DotClock;
class GroupQueue;
class Holder;
class JobIds;
class Router;
class Scripts;
struct Settings;

class CompoundExecutor : public std::enable_shared_from_this<CompoundExecutor> {
 public:
  // One for each loop. It outlives the objects that are constructed with it.
  struct Deps {
    const Settings& settings;
    DotClock& clock;
    Scripts& scripts;
    GroupQueue& transactions;
    JobIds& ids;
    Router& router;
    Holder& holder;
    const LockedRun::Deps& locked_run;
    const QueryRun::Deps& query_run;
    const KeyDiscovery::Deps& key_discovery;
  };

  CompoundExecutor(const Deps& deps, Job job);

  // See Job.
  void set_is_abandoned(std::function<bool()> is_abandoned) {
    is_abandoned_ = std::move(is_abandoned);
  }
  void set_no_wait(bool no_wait) { needs_->no_wait = no_wait; }

  void Run(const Turn& turn);
  // Runs at this node, even if all keys have one primary.
  void RunHere(const Turn& turn);

 private:
  bool HasOneVnode(const Turn& turn) const;
  Job Attempt();
  void OnRan(JobResult&& result, const Turn& turn);
  std::shared_ptr<ScriptQueries> NewQueries() const;
  void AnswerQueries(bool discovers, const Turn& turn);
  void Lock(bool discovers, const Turn& turn);
  void Unlock(const Turn& turn);
  void OnLockLapsed(const Turn& turn);
  void Discover(const Turn& turn);
  // These two return an error, or nothing.
  std::string_view AddKeys(std::span<const MissingInputs::Key> keys);
  std::string_view AddSource(size_t command, const Turn& turn);
  size_t keys() const { return job_.commands->keys.size() + needs_->keys.size(); }
  void Refuse(std::string_view error, const Turn& turn);
  void End(JobResult&& result, const Turn& turn);

  const Deps& deps_;
  Job job_;
  std::function<bool()> is_abandoned_;
  const std::shared_ptr<ScriptNeeds> needs_ = std::make_shared<ScriptNeeds>();
  uint32_t runs_ = 0;    // that had missing inputs
  uint32_t lapses_ = 0;  // of its barriers
  bool has_discovered_ = false;
  bool has_wanted_time_ = false;
};

}  // namespace kindred

#endif  // KINDRED_COORDINATOR_COMPOUND_EXECUTOR_H_
