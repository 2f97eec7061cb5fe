// One run of commands by a coordinator, and what comes of it. Nothing is written by that.
//
// Of one loop; during RunBeside a worker alone has it.
#ifndef KINDRED_COORDINATOR_COMPUTATION_H_
#define KINDRED_COORDINATOR_COMPUTATION_H_

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "coordinator/coordinator_parts.h"
#include "loop/waits.h"
#include "routing/job.h"
#include "script/script_context.h"

namespace kindred {

class Computation : public std::enable_shared_from_this<Computation> {
 public:
  // How often commands begin anew whose keys have changed meanwhile, and what is said then.
  static constexpr uint32_t kTriesMax = 30;
  static constexpr std::string_view kRestless =
      "TRYAGAIN the keys change all the time; nothing was done";

  // What earlier runs of the scripts have shown that they need.
  struct Terms {
    bool is_slow = false;  // they take longer than a loop may be held up
    std::shared_ptr<ScriptQueries> queries = {};
  };

  // `queries` outlive it; they may be null.
  Computation(const CoordinatorParts& parts, std::shared_ptr<const Commands> commands,
              ScriptQueries* queries, const Turn& turn);

  // On the records of the commands' keys, in their order.
  void Run(const CachedRecords& entries);
  void Run(const std::vector<Record>& records);
  // The same for scripts that take longer than a loop may be held up.
  void RunBeside(std::vector<Record> records, Waits& waits, Waits::Then then, const Turn& turn);

  // What a script was not given; then nothing else of this counts.
  const ScriptWants& wants() const { return script_.wants; }
  // Nobody has seen anything of it, and nobody will.
  bool was_killed() const { return was_killed_; }
  // By key.
  std::vector<Change>& changes() { return changes_; }
  bool writes() const;
  const KeyEvents& events() const { return events_; }

  // It has taken effect: tells what its scripts have to tell. Once.
  JobResult End(uint64_t after, uint32_t loop, const Turn& turn);

 private:
  void RunOn(Drafts& drafts);

  const CoordinatorParts& parts_;
  const std::shared_ptr<const Commands> commands_;
  const std::shared_ptr<const ClusterView> view_;
  ScriptContext script_;
  Lookups lookups_;
  KeyEvents events_;
  Call call_;                                      // sees the four above
  std::shared_ptr<SlowScripts::Running> running_;  // while it runs beside the loop
  bool was_killed_ = false;
  std::string reply_;
  std::vector<Change> changes_;
};

}  // namespace kindred

#endif  // KINDRED_COORDINATOR_COMPUTATION_H_
