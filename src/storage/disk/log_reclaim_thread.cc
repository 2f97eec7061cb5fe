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
constexpr uint64_t kCutBytes = 4u << 20;
constexpr std::chrono::milliseconds kRestAfterCut(20);
// Deleted ranges slow the reads of a memtable down.
constexpr size_t kRemovedListingsMax = 256;

}  // namespace

LogReclaimThread::LogReclaimThread(Deps deps)
    : deps_(std::move(deps)), policy_(deps_.memtable_bytes), reclaimer_(deps_.log) {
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

void LogReclaimThread::Run() {
  rocksdb::SetPerfLevel(rocksdb::kDisable);
  for (Clock::duration rest{}; Sleep(rest);) {
    if (reclaimer_.victim() == 0 || Clock::now() >= measure_at_) Measure();
    rest = Reclaim();
    const Clock::duration after_cut = DeleteSurplus();
    if (deleting_.number != 0 || after_cut > Clock::duration()) rest = after_cut;
    deps_.commits.set_log_pressure(policy_.Pressure());
  }
}

void LogReclaimThread::Measure() {
  const Clock::time_point now = Clock::now();
  measure_at_ = now + kLogMeasuredEvery;
  ValueLog::Survey survey = deps_.log.Look();
  if (now >= measure_space_at_ && (!survey.segments.empty() || survey.spare_bytes != 0)) {
    space_ = deps_.space();  // which lists the directory
    measure_space_at_ = now + kIdleLogMeasuredEvery;
  }
  const uint64_t unused = survey.retired_bytes + survey.spare_bytes + deleting_.bytes;
  ValueLogFigures figures{unused, survey.live_bytes, survey.dead_bytes + unused, 0, moved_bytes_};
  for (const ValueLog::Segment& each : survey.segments) figures.file_bytes += each.bytes;
  policy_.Update(std::move(survey), space_, moved_bytes_, now);
  figures.debt_bytes = policy_.overdue_bytes();
  if (policy_.PinsTooMuch()) deps_.database.CancelSnapshots();
  if (now >= retry_at_) passed_over_.clear();
  std::lock_guard lock(mutex_);
  figures_ = figures;
}

LogReclaimThread::Clock::duration LogReclaimThread::Reclaim() {
  if (!deps_.commits.healthy()) return kIdleLogMeasuredEvery;
  if (reclaimer_.victim() != 0) return Step();
  const ValueLog::Segment victim = policy_.ChooseVictim(passed_over_);
  if (victim.is_open) {
    Submit(reclaimer_.SealAll());
    AwaitSubmitted();
    return kLogMeasuredEvery;
  }
  if (victim.number != 0) {
    reclaimer_.Begin(victim);
    return Step();
  }
  policy_.DropDebt();
  if (removed_ > 0 && policy_.is_idle()) removed_ = kRemovedListingsMax;
  const auto flush = [this](rocksdb::DB&, rocksdb::ColumnFamilyHandle*) {
    if (deps_.database.TryFlush(kLogColumn)) removed_ = 0;
    return rocksdb::Status();
  };
  if (removed_ >= kRemovedListingsMax)
    deps_.database.Read(kLogColumn, flush).PermitUncheckedError();
  return policy_.is_idle() ? kIdleLogMeasuredEvery : kLogMeasuredEvery;
}

LogReclaimThread::Clock::duration LogReclaimThread::Step() {
  const Clock::time_point begun = Clock::now();
  const uint64_t victim = reclaimer_.victim();
  const double urgency = policy_.Urgency();
  const auto bytes = static_cast<uint64_t>(urgency * urgency * kStepBytesMax);
  LogWork work;
  const rocksdb::Status status =
      deps_.database.Read(kLogColumn, [&](rocksdb::DB&, rocksdb::ColumnFamilyHandle*) {
        if (removed_ >= kRemovedListingsMax && deps_.database.TryFlush(kLogColumn)) removed_ = 0;
        RocksIndex index(deps_.database);
        return AsRocksStatus(reclaimer_.Step(index, std::max(bytes, kStepBytesMin), &work));
      });
  const Clock::duration took = Clock::now() - begun;
  for (const LogWork::Move& move : work.moves) moved_bytes_ += move.to.bytes;
  const bool is_emptied = !work.emptied.empty();
  if (!work.empty()) Submit(std::move(work));
  if (is_emptied) {
    ++removed_;
    AwaitSubmitted();
    // See Placer::RemoveEmptied.
    if (!deps_.commits.syncs_always()) Submit({});
    AwaitSubmitted();
  }
  if (!status.ok()) {
    if (status.IsCorruption()) deps_.on_damage(status);
    if (passed_over_.empty()) retry_at_ = Clock::now() + kFailedVictimAgainAfter;
    passed_over_.insert(victim);
    policy_.DropDebt();
    return kIdleLogMeasuredEvery;
  }
  // A segment without live bodies costs little, and comes as often as clients fill one.
  if (policy_.is_victim_dead()) return {};
  const double share = kLeastShareOfWork + (1 - kLeastShareOfWork) * urgency;
  return std::chrono::duration_cast<Clock::duration>(took * (1 - share) / share);
}

// The next step is prepared while the last one waits for its commit.
void LogReclaimThread::Submit(LogWork work) {
  AwaitSubmitted();
  submitted_ = deps_.commits.Submit(std::move(work));
}

void LogReclaimThread::AwaitSubmitted() {
  while (!deps_.commits.WaitDurable(submitted_, kIdleLogMeasuredEvery) && Sleep({})) continue;
}

LogReclaimThread::Clock::duration LogReclaimThread::DeleteSurplus() {
  if (deleting_.number == 0)
    deleting_ = deps_.log.TakeSurplus(policy_.SpareBytesKept(deps_.log.segment_bytes()));
  if (deleting_.number == 0) return {};
  const bool is_paced = policy_.PacesDeletions();
  deleting_.bytes -= is_paced ? std::min(deleting_.bytes, kCutBytes) : deleting_.bytes;
  deps_.log.files().Truncate(deleting_.number, deleting_.bytes);
  if (deleting_.bytes == 0) deleting_ = {};
  const double rest = is_paced ? 1 - policy_.Urgency() : 0;
  return std::chrono::duration_cast<Clock::duration>(rest * kRestAfterCut) + Clock::duration(1);
}

}  // namespace kindred
