#include "primary/long_work.h"

#include <memory>

#include "primary/worker_run.h"

namespace kindred {

bool NeedsWorker(const PrimaryWork& work, const Turn& turn) {
  const LongRun* const run = work.batch.front()->long_run.get();
  if (run == nullptr) return false;
  if (!run->is_done || !run->missed.empty()) return true;
  for (size_t i = 0; i < run->changes.size(); ++i) {
    const Record& record = work.base[i];
    const bool has_expired =
        NewestLive(record, run->call.now_ms) != NewestLive(record, turn.time_ms);
    const LongRun::Input& input = run->inputs[i];
    if (has_expired || record != input.record || work.base.FlushedOf(i) != input.flushed)
      return true;
  }
  return false;
}

void StartWorker(const PrimaryParts& parts, Stripe& stripe, PrimaryWork& work, const Turn& turn) {
  Operation& operation = *work.batch.front();
  const auto run = std::make_shared<LongRun>();
  run->commands = operation.job.commands;
  for (size_t i = 0; i < work.base.size(); ++i) {
    run->inputs.push_back(
        {std::string(work.base.entries()[i]->key()), work.base[i], work.base.FlushedOf(i)});
  }
  run->view = parts.cluster.view();
  run->call = parts.calls.Make(0, nullptr, turn);
  run->call.is_replica_away = turn.view->AliveOf(work.replicas).size() < work.replicas.size();
  run->choices = operation.choices;
  run->now_ms = turn.now_ms;
  operation.long_run = run;
  work.state = WorkState::kAwaitsRecords;
  const auto task = [&parts, &stripe, run] {
    RunOnWorker(parts.calls.pages(), stripe, run.get());
    return run->missed;
  };
  turn.out->missed.push_back({work.vnode, work.number, {}, task});
}

}  // namespace kindred
