#include "coordinator/group_queue.h"

#include <algorithm>
#include <span>

#include "resp/errors.h"

namespace kindred {
namespace {

// Of jobs that start together. Each may be a script.
constexpr size_t kJobsTogetherMax = kScriptsTogetherMax;
constexpr size_t kLocksTogetherMax = 256;
constexpr size_t kBytesTogetherMax = size_t{1} << 20;  // of their arguments, but for the last

}  // namespace

void GroupQueue::Add(GroupJob job, Locks locks, const Turn& turn) {
  if (locks.empty()) return start_({std::move(job)}, turn);
  std::ranges::sort(locks);
  locks.erase(std::unique(locks.begin(), locks.end()), locks.end());
  const auto waiting =
      std::make_shared<Waiting>(Waiting{std::move(job), std::move(locks), turn.now_ms});
  if (!queues_.Add(waiting)) {
    const Job& refused = waiting->group.job;
    return refused.then(refused.Error(Outcome::kRefused, kTooManyWait), turn);
  }
  Drain(true, turn);
}

void GroupQueue::Drain(bool stops_time, const Turn& turn) {
  if (std::exchange(is_draining_, true)) return;  // a job may end at once
  while (const auto first = queues_.Next()) Begin(first, stops_time, turn);
  is_draining_ = false;
}

void GroupQueue::Begin(const std::shared_ptr<Waiting>& first, bool stops_time, const Turn& turn) {
  const auto running = std::make_shared<Running>(Running{first->locks});
  std::vector<std::shared_ptr<Waiting>> batch = {first};
  size_t bytes = first->group.job.commands->ArgumentBytes();
  queues_.Gather(first, [&](const auto& next, std::span<const uint64_t> new_locks) {
    const bool fits = batch.size() < kJobsTogetherMax && bytes < kBytesTogetherMax &&
                      running->locks.size() + new_locks.size() <= kLocksTogetherMax;
    if (!fits || !MayRunTogether(first->group.job, next->group.job)) return false;
    batch.push_back(next);
    bytes += next->group.job.commands->ArgumentBytes();
    running->locks.insert(running->locks.end(), new_locks.begin(), new_locks.end());
    return true;
  });

  running->jobs = batch.size();
  std::vector<GroupJob> jobs;
  for (const auto& waiting : batch) {
    Job& job = waiting->group.job;
    job.then = [this, running, then = std::move(job.then)](JobResult&& result, const Turn& later) {
      if (result.outcome == Outcome::kDone || result.outcome == Outcome::kWants)
        running->has_succeeded = true;
      then(std::move(result), later);
      if (--running->jobs > 0) return;
      queues_.Release(running->locks);
      Drain(running->has_succeeded, later);
    };
    if (stops_time) job.deadline_ms += turn.now_ms - waiting->since_ms;
    if (stops_time || job.deadline_ms > turn.now_ms) {
      jobs.push_back(std::move(waiting->group));
    } else {
      job.then(job.Error(Outcome::kRefused, NoQuorumRefused(0, job.WriteNeed(*turn.view))), turn);
    }
  }
  if (!jobs.empty()) start_(std::move(jobs), turn);
}

}  // namespace kindred
