// Commands that run as one, wherever that can be: at the primary of their keys if they have one,
// else here (node/optimistic_run.h, node/locked_run.h).
//
// A script among them says what it wants that it was not given (script/script_context.h): keys that
// the call did not declare, what a command over the whole keyspace tells, its text, time. Then
// nothing was done, and all runs again with that.
//
// Kept alive by what it waits for; of one loop.
#ifndef KINDRED_NODE_GROUP_RUN_H_
#define KINDRED_NODE_GROUP_RUN_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "node/job.h"
#include "node/router.h"
#include "script/script_context.h"

namespace kindred {

class GroupRun : public std::enable_shared_from_this<GroupRun> {
 public:
  GroupRun(Node& node, Waits& waits, Router& router, Job job);

  void Run(const Turn& turn);
  // Whether or not its keys have one primary.
  void RunHere(const Turn& turn);

 private:
  Job Attempt();
  void OnRan(JobResult&& result, const Turn& turn);
  void AskKeyspace(const Turn& turn);
  void RunWider(const Turn& turn);

  Node& node_;
  Waits& waits_;
  Router& router_;
  Job job_;
  uint32_t runs_ = 0;                 // that wanted more
  bool is_slow_ = false;              // its scripts take longer than a loop may be held up
  ScriptWants wants_;                 // of the last run
  std::vector<std::string> answers_;  // to its questions
  size_t open_ = 0;                   // of them
};

}  // namespace kindred

#endif  // KINDRED_NODE_GROUP_RUN_H_
