#include "coordinator/group_queue.h"

#include <algorithm>
#include <span>

#include "base/check.h"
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
// Of all segments that have to wait. It sorts first.
constexpr uint64_t kSegmentsLock = 0;

}  // namespace

GroupQueue::GroupQueue(const Settings& settings)
    : rules_(settings.rules),
      loops_(settings.loops),
      queues_(size_t{settings.waiting_ops_max} * settings.loops) {}

void GroupQueue::Add(Job job, Locks locks, const Turn& turn) {
  if (locks.empty()) return loops_[turn.loop]->start({std::move(job)}, turn);
  for (size_t i = 0; Sabotaged(rules_.queue_across_loops) && i < locks.size(); ++i)
    locks[i] += turn.loop;
  std::ranges::sort(locks);
  locks.erase(std::unique(locks.begin(), locks.end()), locks.end());
  Job::Then then = std::exchange(job.then, nullptr);
  const auto waiting = std::make_shared<Waiting>(
      Waiting{std::move(job), std::move(locks), turn.now_ms, turn.steady_us});

  mutex_.lock();
  const auto is_free = [this](uint64_t lock) REQUIRES(mutex_) { return queues_.IsFree(lock); };
  if (waiting->group.commands->is_segment && waiting->locks.front() != kSegmentsLock &&
      !std::ranges::all_of(waiting->locks, is_free))
    waiting->locks.insert(waiting->locks.begin(), kSegmentsLock);
  if (!queues_.Add(waiting)) {
    mutex_.unlock();
    return then(JobResult::Failed({FailureReason::kQueueFull}), turn);
  }
  loops_[turn.loop]->thens.emplace(waiting->number, std::move(then));
  for (Gathering& each : gatherings_) {
    const auto is_locked = [&](uint64_t lock) {
      return std::ranges::binary_search(each.locks, lock);
    };
    if (each.awaited > 0 && std::ranges::any_of(waiting->locks, is_locked)) --each.awaited;
  }
  EndGatherings(turn);
  mutex_.unlock();
  BeginReady(turn);
}

// A loop without transactions does not wait for another that queues a large one.
void GroupQueue::OnTick(const Turn& turn) {
  if (mutex_.try_lock()) {
    EndGatherings(turn);
    mutex_.unlock();
  }
  BeginReady(turn);
}

bool GroupQueue::IsIdle() {
  std::lock_guard guard(mutex_);
  return queues_.empty();
}

void GroupQueue::EndGatherings(const Turn& turn) {
  std::erase_if(gatherings_, [&](const Gathering& each) REQUIRES(mutex_) {
    const bool ends = each.awaited == 0 || turn.now_ms >= each.until_ms;
    if (ends) queues_.Release(each.locks);
    return ends;
  });
  TakeReady(true, turn);
}

void GroupQueue::TakeReady(bool stops_time, const Turn& turn) {
  while (const auto first = queues_.Next())
    loops_[turn.loop]->ready.emplace_back(Gather(first))->stops_time = stops_time;
}

std::shared_ptr<GroupQueue::Batch> GroupQueue::Gather(const std::shared_ptr<Waiting>& first) {
  auto batch = std::make_shared<Batch>(Batch{{first}, first->locks});
  size_t bytes = first->group.commands->ArgumentBytes();
  queues_.Gather(first, [&](const auto& next, std::span<const uint64_t> new_locks) {
    const bool fits =
        batch->waiting.size() < kJobsTogetherMax && bytes < kBytesTogetherMax &&
        (new_locks.empty() || batch->locks.size() + new_locks.size() <= kLocksTogetherMax);
    if (!fits || !MayRunTogether(first->group, next->group)) return false;
    batch->waiting.push_back(next);
    bytes += next->group.commands->ArgumentBytes();
    batch->locks.insert(batch->locks.end(), new_locks.begin(), new_locks.end());
    return true;
  });
  return batch;
}

void GroupQueue::BeginReady(const Turn& turn) {
  SLOW_CHECK(!mutex_.IsHeld());
  OfLoop& own = *loops_[turn.loop];
  if (std::exchange(own.is_beginning, true)) return;  // a job may end at once
  for (; !own.ready.empty(); own.ready.pop_front()) {
    const std::shared_ptr<Batch>& batch = own.ready.front();
    turn.RunOn(LoopFor(*batch, turn), [this, batch](const Turn& there) { Begin(batch, there); });
  }
  own.is_beginning = false;
}

// This loop may have stalled since it read its clock. It would then treat an expired lease as
// valid, and a job that arrived meanwhile could miss an acknowledged write.
uint32_t GroupQueue::LoopFor(const Batch& batch, const Turn& turn) const {
  const Waiting& latest = **std::ranges::max_element(batch.waiting, {}, &Waiting::since_us);
  const bool is_behind = turn.steady_us < latest.since_us || turn.now_ms < latest.since_ms;
  return is_behind && !Sabotaged(rules_.run_after_arrival) ? latest.group.client_loop : turn.loop;
}

void GroupQueue::Begin(const std::shared_ptr<Batch>& batch, const Turn& turn) {
  CHECK(!batch->waiting.empty());
  batch->jobs = batch->size = batch->waiting.size();
  batch->since_ms = turn.now_ms;
  std::vector<Job> jobs;
  for (const auto& waiting : std::exchange(batch->waiting, {})) {
    Job job = std::move(waiting->group);
    job.then = [this, batch, loop = job.client_loop, number = waiting->number](JobResult&& result,
                                                                               const Turn& later) {
      if (result.outcome == Outcome::kDone || result.outcome == Outcome::kWants)
        batch->has_succeeded = true;
      Answer(loop, number, std::move(result), later);
      CHECK(batch->jobs > 0);
      if (--batch->jobs == 0) End(*batch, later);
    };
    if (batch->stops_time && waiting->since_ms < turn.now_ms)
      ExtendDeadline(&job.deadline_ms, turn);
    if (batch->stops_time || job.deadline_ms > turn.now_ms) {
      jobs.push_back(std::move(job));
    } else {
      job.then(JobResult::Failed(Failure::NoQuorum(0, job.WriteNeed(*turn.view))), turn);
    }
  }
  if (!jobs.empty()) loops_[turn.loop]->start(std::move(jobs), turn);
}

void GroupQueue::Answer(uint32_t loop, uint64_t number, JobResult&& result, const Turn& turn) {
  SLOW_CHECK(!mutex_.IsHeld());
  turn.RunOn(loop, [this, number, result = std::move(result)](const Turn& there) mutable {
    const auto then = loops_[there.loop]->thens.extract(number);
    CHECK(!then.empty());
    then.mapped()(std::move(result), there);
  });
}

void GroupQueue::End(Batch& batch, const Turn& turn) {
  const auto is_awaited = [this](uint64_t lock) REQUIRES(mutex_) {
    return queues_.AnyWaits(lock, [](const Waiting&) { return true; });
  };
  const uint64_t pause_ms = std::min(turn.now_ms - batch.since_ms, kGatheringMsMax);
  mutex_.lock();
  const bool gathers = batch.has_succeeded && pause_ms > 0 && batch.size < kJobsTogetherMax / 2 &&
                       gatherings_.size() < kGatheringsMax &&
                       (batch.size > 1 || std::ranges::any_of(batch.locks, is_awaited));
  if (gathers) {
    std::ranges::sort(batch.locks);
    gatherings_.push_back({std::move(batch.locks), batch.size, turn.now_ms + pause_ms});
    return mutex_.unlock();
  }
  queues_.Release(batch.locks);
  TakeReady(batch.has_succeeded, turn);
  mutex_.unlock();
  BeginReady(turn);
}

}  // namespace kindred
