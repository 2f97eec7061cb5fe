// Commands that no primary can run as one: their keys are of several vnodes, or there are none, or
// a script among them takes too long for a loop. All keys are read, the commands run here, and what
// they want is written if what was read is still so (state/decisions.h); else all begins anew.
//
//   read -> hold? -> compute -> keep the parts -> decide
//
// A large transaction, with more keys than fit one part, sends its parts a few at a time, and has
// time in proportion to its keys.
//
// The job ends as kWants if a script does.
//
// Kept alive by what it waits for; of one loop.
#ifndef KINDRED_COORDINATOR_OPTIMISTIC_RUN_H_
#define KINDRED_COORDINATOR_OPTIMISTIC_RUN_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "coordinator/computation.h"
#include "coordinator/coordinator_parts.h"
#include "coordinator/transaction_parts.h"
#include "routing/fan_out.h"
#include "routing/router.h"

namespace kindred {

class OptimisticRun : public std::enable_shared_from_this<OptimisticRun> {
 public:
  OptimisticRun(const CoordinatorParts& parts, Job job, Computation::Terms terms);

  void Read(const Turn& turn);

 private:
  using OnAnswer = void (OptimisticRun::*)(size_t index, JobResult&& result, const Turn& turn);

  // Begins a round of `count` jobs; answers to earlier rounds are not heard any more.
  void AskAll(size_t count, FanOut::CommandsOf commands_of, Router::How how, OnAnswer on_answer,
              const Turn& turn);
  bool is_large() const { return job_.commands->keys.size() > TransactionParts::kKeysMax; }
  uint64_t ExtraMs() const;

  void OnRead(size_t index, JobResult&& result, const Turn& turn);
  void Hold(const Turn& turn);
  void OnHeld(size_t part, JobResult&& result, const Turn& turn);
  void Compute(const Turn& turn);
  void OnComputed(const Turn& turn);
  void OnKept(size_t part, JobResult&& result, const Turn& turn);
  void OnDecided(size_t index, JobResult&& result, const Turn& turn);
  void AwaitPrimaries(const Turn& turn);

  void PlanParts(const Turn& turn);
  void TellVerdict(bool done, const Turn& turn);
  // These drop what is held or kept.
  void BeginAnew(const Turn& turn);
  void EndDone(const Turn& turn);
  void End(JobResult&& result, const Turn& turn);

  const CoordinatorParts& parts_;
  Job job_;
  const Computation::Terms terms_;

  uint32_t tries_ = 0;
  uint64_t round_ = 0;
  size_t open_ = 0;  // answers that the round waits for
  uint64_t after_ = 0;
  std::vector<Record> seen_;         // by key of the commands
  std::vector<Record> seen_before_;  // what is only read is read twice
  std::shared_ptr<Computation> computation_;
  TransactionParts split_;
  Dot since_;             // when it first had parts
  std::string decision_;  // empty: nothing is held or kept, or one part needs none
};

}  // namespace kindred

#endif  // KINDRED_COORDINATOR_OPTIMISTIC_RUN_H_
