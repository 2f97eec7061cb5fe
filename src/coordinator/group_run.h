// Commands that run as one, wherever that can be: at the primary of their keys if they have one,
// else here (coordinator/optimistic_run.h, coordinator/locked_run.h).
//
// A script among them says what it wants that it was not given (script/script_context.h): keys that
// the call did not declare, answers to queries (coordinator/query_run.h), its text, time. Then
// nothing was done, and all runs again with that. If it keeps wanting more, dry runs find the rest
// of its keys (coordinator/key_discovery.h). A script with queries runs here, as their answers do
// not travel.
//
// Kept alive by what it waits for; of one loop.
#ifndef KINDRED_COORDINATOR_GROUP_RUN_H_
#define KINDRED_COORDINATOR_GROUP_RUN_H_

#include <cstdint>
#include <memory>
#include <span>
#include <string_view>

#include "coordinator/coordinator_parts.h"
#include "routing/job.h"
#include "routing/router.h"
#include "script/script_context.h"

namespace kindred {

class GroupRun : public std::enable_shared_from_this<GroupRun> {
 public:
  GroupRun(const CoordinatorParts& parts, Job job);

  void Run(const Turn& turn);
  // Whether or not its keys have one primary.
  void RunHere(const Turn& turn);

 private:
  Job Attempt();
  void OnRan(JobResult&& result, const Turn& turn);
  std::shared_ptr<ScriptQueries> NewQueries() const;
  void Discover(const Turn& turn);
  // Gives the scripts the keys and the text that they want. Returns an error, or nothing.
  std::string_view Widen(std::span<const ScriptWants> all, const Turn& turn);
  void RenewDeadline(const Turn& turn);
  void Refuse(std::string_view error, const Turn& turn);

  const CoordinatorParts& parts_;
  Job job_;
  uint32_t runs_ = 0;     // that wanted more
  bool is_slow_ = false;  // its scripts take longer than a loop may be held up
  bool has_discovered_ = false;
  std::shared_ptr<ScriptQueries> queries_;  // null: its scripts have asked none
};

}  // namespace kindred

#endif  // KINDRED_COORDINATOR_GROUP_RUN_H_
