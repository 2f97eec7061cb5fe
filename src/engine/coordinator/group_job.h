// What earlier runs of an atomic job have shown that it needs, and the combined keys of jobs that
// their coordinator runs together. Plain values of one loop.
#ifndef KINDRED_COORDINATOR_GROUP_JOB_H_
#define KINDRED_COORDINATOR_GROUP_JOB_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "absl/container/btree_set.h"
#include "absl/container/flat_hash_map.h"
#include "request/job.h"
#include "request/rules.h"
#include "request/run_choices.h"
#include "script/script_context.h"
#include "script/script_queries.h"
#include "topology/topology.h"

namespace kindred {

class Barrier;

struct ScriptNeeds {
  absl::btree_set<MissingInputs::Key> keys;  // that the commands have not declared
  size_t key_bytes = 0;
  bool is_slow = false;       // its scripts would block the loop for too long
  bool is_long = false;       // the same of commands without scripts (request/long_run.h)
  bool stays_locked = false;  // a LockedRun's keys changed while a worker ran it
  bool locks_keys = false;    // they keep changing under a slow script, so it is a transaction
  std::shared_ptr<ScriptQueries> queries;  // null: they have asked none
  bool no_wait = false;                    // see Request
  bool is_full = false;                    // the primary of a key that they write is at maxmemory
  bool fits_full_disk = false;             // their last run does (primary/full_disk.h)
  RunChoices choices;
  std::shared_ptr<Barrier> barrier;  // under which they flush or swap, on its loop; or null

  void AddKeys(std::span<const MissingInputs::Key> more);
  void DropKey(const MissingInputs::Key& key);
};

// The keys that it has declared, and those that its scripts have asked for.
inline size_t KeyCountOf(const Job& job) {
  return job.commands->keys.size() + job.needs->keys.size();
}

// A large job gets more time, and is answered only when its primaries have applied it.
bool IsLarge(const Job& job);
bool CannotWrite(const Job& job);
// No other job shares its drafts.
bool RunsAlone(const Job& job);
// Its effect and its reply do not depend on what its keys hold.
bool Overwrites(const Commands::Command& command);
// Whether the command needs more of its i-th key than the outline (request/internal_commands.h).
bool NeedsValue(const Commands::Command& command, size_t i);
// It is refused, or its scripts have to know, if a primary is at maxmemory.
bool NeedsRoom(const Job& job);

inline Job WithNeeds(Job job, std::shared_ptr<ScriptNeeds> needs) {
  job.needs = std::move(needs);
  return job;
}

// A blocking pop. If its primary ran it and died, the element would be gone with the reply. So it
// runs as a transaction with a decision: its coordinator has the reply, and learns the outcome.
bool IsDecidedPop(const CommandRow& row, const Rules& rules);

// Whether `next` has the same options as `first`, and can run after it on the same drafts.
bool MayRunTogether(const Job& first, const Job& next);

// Each key once, in the order in which they were added.
class GroupKeys {
 public:
  GroupKeys(std::span<const Job> jobs, const Topology& topology);

  void Add(const MissingInputs::Key& key, const Topology& topology);
  void AddNew(std::string record_key) { all_->keys.push_back(std::move(record_key)); }
  std::optional<size_t> Find(std::string_view record_key);

  size_t size() const { return all_->keys.size(); }
  const std::string& operator[](size_t i) const { return all_->keys[i]; }
  std::span<const std::string> record_keys() const { return all_->keys; }
  // Commands that have these keys and nothing else; they grow with this.
  std::shared_ptr<const Commands> all() const { return all_; }

 private:
  void AddRecordKey(const std::string& record_key);

  std::shared_ptr<Commands> all_ = std::make_shared<Commands>();
  // Indexes into the keys, by database and name. Find fills it lazily.
  absl::flat_hash_map<std::string, size_t> places_;
};

}  // namespace kindred

#endif  // KINDRED_COORDINATOR_GROUP_JOB_H_
