#include "coordinator/group_queue.h"

#include <algorithm>
#include <span>

#include "request/time_limit.h"
#include "resp/errors.h"

namespace kindred {
namespace {

// Of jobs that start together. Each may be a script.
constexpr size_t kJobsTogetherMax = kScriptsTogetherMax;
constexpr size_t kLocksTogetherMax = 8192;
constexpr size_t kBytesTogetherMax = size_t{1} << 20;  // of their arguments, but for the last
// A gathering also takes no longer than the batch before it.
constexpr uint64_t kGatheringMsMax = 5;
constexpr size_t kGatheringsMax = 16;

}  // namespace

GroupQueue::GroupQueue(size_t waiting_max, Start start)
    : queues_(waiting_max), start_(std::move(start)) {}

void GroupQueue::Add(Job job, Locks locks, const Turn& turn) {
  if (locks.empty()) return start_({std::move(job)}, turn);
  std::ranges::sort(locks);
  locks.erase(std::unique(locks.begin(), locks.end()), locks.end());
  const auto waiting =
      std::make_shared<Waiting>(Waiting{std::move(job), std::move(locks), turn.now_ms});
  if (!queues_.Add(waiting)) {
    const Job& refused = waiting->group;
    return refused.then(JobResult::Failed({FailureReason::kQueueFull}), turn);
  }
  for (Gathering& each : gatherings_) {
    const auto is_locked = [&](uint64_t lock) {
      return std::ranges::binary_search(each.locks, lock);
    };
    if (each.awaited > 0 && std::ranges::any_of(waiting->locks, is_locked)) --each.awaited;
  }
  EndGatherings(turn);
}

void GroupQueue::EndGatherings(const Turn& turn) {
  std::erase_if(gatherings_, [&](const Gathering& each) {
    const bool ends = each.awaited == 0 || turn.now_ms >= each.until_ms;
    if (ends) queues_.Release(each.locks);
    return ends;
  });
  Drain(true, turn);
}

void GroupQueue::End(Running& running, const Turn& turn) {
  const auto is_awaited = [this](uint64_t lock) {
    return queues_.AnyWaits(lock, [](const Waiting&) { return true; });
  };
  const uint64_t pause_ms = std::min(turn.now_ms - running.since_ms, kGatheringMsMax);
  const bool gathers = running.has_succeeded && pause_ms > 0 &&
                       running.size < kJobsTogetherMax / 2 && gatherings_.size() < kGatheringsMax &&
                       (running.size > 1 || std::ranges::any_of(running.locks, is_awaited));
  if (gathers) {
    std::ranges::sort(running.locks);
    return gatherings_.push_back({std::move(running.locks), running.size, turn.now_ms + pause_ms});
  }
  queues_.Release(running.locks);
  Drain(running.has_succeeded, turn);
}

void GroupQueue::Drain(bool stops_time, const Turn& turn) {
  if (std::exchange(is_draining_, true)) return;  // a job may end at once
  while (const auto first = queues_.Next()) Begin(first, stops_time, turn);
  is_draining_ = false;
}

void GroupQueue::Begin(const std::shared_ptr<Waiting>& first, bool stops_time, const Turn& turn) {
  const auto running = std::make_shared<Running>(Running{first->locks});
  std::vector<std::shared_ptr<Waiting>> batch = {first};
  size_t bytes = first->group.commands->ArgumentBytes();
  queues_.Gather(first, [&](const auto& next, std::span<const uint64_t> new_locks) {
    const bool fits =
        batch.size() < kJobsTogetherMax && bytes < kBytesTogetherMax &&
        (new_locks.empty() || running->locks.size() + new_locks.size() <= kLocksTogetherMax);
    if (!fits || !MayRunTogether(first->group, next->group)) return false;
    batch.push_back(next);
    bytes += next->group.commands->ArgumentBytes();
    running->locks.insert(running->locks.end(), new_locks.begin(), new_locks.end());
    return true;
  });

  running->jobs = running->size = batch.size();
  running->since_ms = turn.now_ms;
  std::vector<Job> jobs;
  for (const auto& waiting : batch) {
    Job& job = waiting->group;
    job.then = [this, running, then = std::move(job.then)](JobResult&& result, const Turn& later) {
      if (result.outcome == Outcome::kDone || result.outcome == Outcome::kWants)
        running->has_succeeded = true;
      then(std::move(result), later);
      if (--running->jobs == 0) End(*running, later);
    };
    if (stops_time && waiting->since_ms < turn.now_ms) ExtendDeadline(&job.deadline_ms, turn);
    if (stops_time || job.deadline_ms > turn.now_ms) {
      jobs.push_back(std::move(waiting->group));
    } else {
      job.then(JobResult::Failed(Failure::NoQuorum(0, job.WriteNeed(*turn.view))), turn);
    }
  }
  if (!jobs.empty()) start_(std::move(jobs), turn);
}

}  // namespace kindred
