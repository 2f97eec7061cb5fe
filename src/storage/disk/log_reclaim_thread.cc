#include "disk/log_reclaim_thread.h"

#include <rocksdb/perf_level.h>

#include <algorithm>
#include <mutex>
#include <utility>

#include "disk/rocks_index.h"
#include "disk/rocks_status.h"

namespace kindred {
namespace {

constexpr std::chrono::milliseconds kLogMeasuredEvery(25);
constexpr std::chrono::milliseconds kIdleLogMeasuredEvery(250);
constexpr std::chrono::seconds kFailedVictimAgainAfter(10);
// A step is one write and one sync, which a commit's sync may have to wait for. Under load the
// steps are larger, as that costs less.
constexpr uint64_t kStepBytesMin = 256u << 10, kStepBytesMax = 2u << 20;
// Of the time, without urgency.
constexpr double kLeastShareOfWork = 1.0 / 8;
constexpr uint64_t kSmallRoomBytes = 512u << 20;
constexpr uint64_t kCutBytes = 4u << 20;
constexpr std::chrono::milliseconds kRestAfterCut(20);
constexpr size_t kSubmittedMax = 64;  // steps that wait for their commit
// Deleted ranges slow the reads of a memtable down.
constexpr size_t kRemovedListingsMax = 256;

}  // namespace

LogReclaimThread::LogReclaimThread(Deps deps)
    : deps_(std::move(deps)), policy_(deps_.memtable_bytes), reclaimer_(deps_.log) {
  std::lock_guard lock(mutex_);
  Measure();
}

void LogReclaimThread::Start() {
  thread_ = std::thread([this] { Run(); });
}

void LogReclaimThread::Stop() {
  {
    std::lock_guard lock(mutex_);
    stops_ = true;
  }
  stopped_.notify_all();
  if (thread_.joinable()) thread_.join();
}

ValueLogFigures LogReclaimThread::figures() const {
  std::lock_guard lock(mutex_);
  return figures_;
}

bool LogReclaimThread::Sleep(Clock::duration time) {
  std::lock_guard lock(mutex_);
  if (time > Clock::duration())
    stopped_.wait_for(mutex_, time, [this]() REQUIRES(mutex_) { return stops_; });
  return !stops_;
}

double LogReclaimThread::Pressure() {
  std::lock_guard lock(mutex_);
  if (Clock::now() >= measure_at_) Measure();
  return policy_.Pressure();
}

void LogReclaimThread::Run() {
  rocksdb::SetPerfLevel(rocksdb::kDisable);
  for (Clock::duration rest{}; Sleep(rest);) {
    Plan();
    rest = Reclaim();
    if (const std::optional<Clock::duration> after_cut = DeleteSurplus()) rest = *after_cut;
  }
}

void LogReclaimThread::Measure() {
  const Clock::time_point now = Clock::now();
  measure_at_ = now + kLogMeasuredEvery;
  ValueLog::Survey survey = deps_.log.Look();
  const uint64_t unused = survey.retired_bytes + survey.spare_bytes + deleting_bytes_;
  figures_ = {unused, survey.live_bytes, survey.dead_bytes + unused, 0, moved_bytes_};
  for (const ValueLog::Segment& each : survey.segments) figures_.file_bytes += each.bytes;
  policy_.Update(std::move(survey), space_, moved_bytes_, now);
  figures_.debt_bytes = policy_.overdue_bytes();
}

void LogReclaimThread::Plan() {
  const Clock::time_point now = Clock::now();
  if (now >= retry_at_) passed_over_.clear();
  AwaitSubmitted(kSubmittedMax);
  std::set<uint64_t> taken = passed_over_;
  for (const Submitted& each : submitted_) taken.insert(each.emptied);
  std::optional<LogPolicy::Space> space;
  if (now >= measure_space_at_) {
    space = deps_.space();  // which lists the directory
    // Writers can use up a small room between two slower looks.
    const bool is_small = space->room_bytes < kSmallRoomBytes;
    measure_space_at_ = now + (is_small ? kLogMeasuredEvery : kIdleLogMeasuredEvery);
  }
  bool pins_too_much = false;
  {
    std::lock_guard lock(mutex_);
    space_ = space.value_or(space_);
    if (reclaimer_.victim() == 0 || now >= measure_at_) Measure();
    if (reclaimer_.victim() == 0) victim_ = policy_.ChooseVictim(taken);
    is_short_of_room_ = space_.room_bytes < kSubmittedMax * kStepBytesMax;
    urgency_ = policy_.Urgency();
    is_idle_ = policy_.is_idle();
    spare_bytes_kept_ = policy_.SpareBytesKept(deps_.log.segment_bytes());
    paces_deletions_ = policy_.PacesDeletions();
    pins_too_much = policy_.PinsTooMuch();
  }
  if (pins_too_much) deps_.database.CancelSnapshots();
}

void LogReclaimThread::DropDebt() {
  std::lock_guard lock(mutex_);
  policy_.DropDebt();
}

LogReclaimThread::Clock::duration LogReclaimThread::Reclaim() {
  if (!deps_.commits.healthy()) return kIdleLogMeasuredEvery;
  if (reclaimer_.victim() != 0) return Step();
  if (victim_.is_open) {
    Submit(reclaimer_.SealAll());
    AwaitSubmitted(0);
    return kLogMeasuredEvery;
  }
  if (victim_.number != 0) {
    reclaimer_.Begin(victim_);
    return Step();
  }
  if (!submitted_.empty()) return kLogMeasuredEvery;
  DropDebt();
  if (removed_ > 0 && is_idle_) removed_ = kRemovedListingsMax;
  const auto flush = [this](rocksdb::DB&, rocksdb::ColumnFamilyHandle*) {
    if (deps_.database.TryFlush(kLogColumn)) removed_ = 0;
    return rocksdb::Status();
  };
  if (removed_ >= kRemovedListingsMax)
    deps_.database.Read(kLogColumn, flush).PermitUncheckedError();
  return is_idle_ ? kIdleLogMeasuredEvery : kLogMeasuredEvery;
}

LogReclaimThread::Clock::duration LogReclaimThread::Step() {
  const Clock::time_point begun = Clock::now();
  const uint64_t victim = reclaimer_.victim();
  const auto bytes = static_cast<uint64_t>(urgency_ * urgency_ * kStepBytesMax);
  LogWork work;
  const rocksdb::Status status =
      deps_.database.Read(kLogColumn, [&](rocksdb::DB&, rocksdb::ColumnFamilyHandle*) {
        if (removed_ >= kRemovedListingsMax && deps_.database.TryFlush(kLogColumn)) removed_ = 0;
        RocksIndex index(deps_.database);
        return AsRocksStatus(reclaimer_.Step(index, std::max(bytes, kStepBytesMin), &work));
      });
  const Clock::duration took = Clock::now() - begun;
  {
    std::lock_guard lock(mutex_);
    for (const LogWork::Move& move : work.moves) moved_bytes_ += move.to.bytes;
  }
  if (!work.empty()) Submit(std::move(work));
  if (!status.ok()) {
    if (status.IsCorruption()) deps_.on_damage(status);
    if (passed_over_.empty()) retry_at_ = Clock::now() + kFailedVictimAgainAfter;
    passed_over_.insert(victim);
    DropDebt();
    return kIdleLogMeasuredEvery;
  }
  // A segment without live bodies costs little, and comes as often as clients fill one.
  if (victim_.live == 0) return {};
  const double share = kLeastShareOfWork + (1 - kLeastShareOfWork) * urgency_;
  return std::chrono::duration_cast<Clock::duration>(took * (1 - share) / share);
}

// One commit of large values can fill many segments, so it has to free many too. Where room is
// short, a segment is free before the next is copied.
void LogReclaimThread::Submit(LogWork work) {
  const uint64_t emptied = work.emptied.empty() ? 0 : work.emptied.front();
  if (emptied != 0) ++removed_;
  submitted_.push_back({deps_.commits.Submit(std::move(work)), emptied,
                        emptied != 0 && !deps_.commits.syncs_always()});
  AwaitSubmitted(emptied != 0 && victim_.live != 0 && is_short_of_room_ ? 0 : kSubmittedMax);
}

void LogReclaimThread::AwaitSubmitted(size_t left) {
  while (!submitted_.empty() && Sleep({})) {
    const Submitted first = submitted_.front();
    if (first.sequence <= deps_.commits.durable()) {
      submitted_.pop_front();
      if (first.needs_next) submitted_.push_back({deps_.commits.Submit({}), first.emptied});
    } else if (submitted_.size() > left) {
      deps_.commits.WaitDurable(first.sequence, kIdleLogMeasuredEvery);
    } else {
      return;
    }
  }
}

std::optional<LogReclaimThread::Clock::duration> LogReclaimThread::DeleteSurplus() {
  if (deleting_ == 0) {
    const ValueLog::Segment surplus = deps_.log.TakeSurplus(spare_bytes_kept_);
    deleting_ = surplus.number;
    deleting_bytes_ = surplus.bytes;
  }
  if (deleting_ == 0) return {};
  const uint64_t bytes = deleting_bytes_;
  deleting_bytes_ = paces_deletions_ ? bytes - std::min(bytes, kCutBytes) : 0;
  deps_.log.files().Truncate(deleting_, deleting_bytes_);
  if (deleting_bytes_ == 0) deleting_ = 0;
  const double rest = paces_deletions_ ? 1 - urgency_ : 0;
  return std::chrono::duration_cast<Clock::duration>(rest * kRestAfterCut);
}

}  // namespace kindred
