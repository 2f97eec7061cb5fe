#include "disk/reclaimer.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/check.h"
#include "rocks/index_deletions.h"
#include "rocks/level_shape.h"
#include "rocks/write_throttle.h"
#include "rocksdb/perf_level.h"

namespace kindred {

namespace {

constexpr std::chrono::milliseconds kReclaimerLooksEvery(250);
constexpr std::chrono::milliseconds kStepAgainAfter(20);
constexpr std::chrono::seconds kIdleAfter(5);
constexpr uint64_t kDeadPerWrittenOfDeletion = 4;
// After a pass that has failed, as for lack of room, it rests so many times as long as that took.
constexpr int kRestOfFailedPass = 4;
constexpr std::chrono::seconds kRestOfFailedPassMax(60);

constexpr char kDeadBytesKey[] = "dead-bytes";
constexpr uint8_t kDeadBytesFormat = 1;
constexpr uint64_t kSumsPerMemtable = 64;

uint64_t MinusOrZero(uint64_t bytes, uint64_t less) { return bytes - std::min(bytes, less); }

}  // namespace

Reclaimer::Reclaimer(Database& database, const RocksSettings& settings,
                     std::function<uint64_t()> free_bytes, RewriteAll rewrite)
    : database_(database),
      settings_(settings),
      free_bytes_(std::move(free_bytes)),
      rewrite_(std::move(rewrite)),
      policy_{.memtable_bytes = settings.memtable_bytes} {
  LoadSums();
  Measure();
  for (Values* each : {&records_, &bodies_}) each->merged_garbage = each->bytes.garbage;
  reported_hints_ = hints_.tables;
}

void Reclaimer::LoadSums() {
  std::string sums;
  if (!database_.db()->Get({}, database_.HandleOf(Column::kMeta), kDeadBytesKey, &sums).ok())
    return;
  ByteReader in(sums);
  if (in.U8() != kDeadBytesFormat) return;
  for (Values* each : {&records_, &bodies_}) each->reported = each->stored = in.U64();
  sampled_dead_ = records_.stored + bodies_.stored;
}

void Reclaimer::AppendSums(const DeadBytes& dead, bool is_last, rocksdb::WriteBatch* batch) {
  const uint64_t records = records_.reported + dead.records - records_.merged,
                 bodies = bodies_.reported + dead.bodies - bodies_.merged;
  const auto distance = [](uint64_t a, uint64_t b) { return std::max(a, b) - std::min(a, b); };
  const uint64_t change = distance(records, records_.stored) + distance(bodies, bodies_.stored);
  if (change <= (is_last ? 0 : settings_.memtable_bytes / kSumsPerMemtable)) return;
  records_.stored = records;
  bodies_.stored = bodies;
  std::string sums;
  ByteWriter out(&sums);
  out.U8(kDeadBytesFormat);
  out.U64(records);
  out.U64(bodies);
  CHECK(batch->Put(database_.HandleOf(Column::kMeta), kDeadBytesKey, sums).ok());
}

void Reclaimer::Start() {
  thread_ = std::thread([this] { Run(); });
}

void Reclaimer::Stop() {
  {
    std::lock_guard lock(mutex_);
    stops_ = true;
  }
  stopped_.notify_all();
  if (thread_.joinable()) thread_.join();
}

bool Reclaimer::Sleep(Clock::duration time) {
  std::lock_guard lock(mutex_);
  return !stopped_.wait_for(mutex_, time, [this]() REQUIRES(mutex_) { return stops_; });
}

void Reclaimer::Report(const DeadBytes& dead) {
  if (dead.records != 0) records_.reported += dead.records;
  if (dead.bodies != 0) bodies_.reported += dead.bodies;
  if (dead.hints != 0) reported_hints_ += dead.hints;
}

uint64_t Reclaimer::FreeBytesNeeded() const {
  const uint64_t to_open = BytesToOpen(database_.dir(), settings_);
  return std::max<uint64_t>(settings_.disk_reserve_bytes,
                            to_open + 2 * LeastFreeBytes(settings_) + scratch_bytes_kept_);
}

void Reclaimer::Run() {
  is_running_ = true;
  rocksdb::SetPerfLevel(rocksdb::kDisable);
  uint64_t seen = 0;
  Clock::time_point idle_at = Clock::now() + kIdleAfter;
  for (Clock::duration rest = kReclaimerLooksEvery; Sleep(rest);) {
    const Clock::time_point begun = Clock::now();
    const uint64_t reported = records_.reported + bodies_.reported + reported_hints_;
    if (reported > seen + settings_.memtable_bytes / 16) {
      seen = reported;
      idle_at = begun + kIdleAfter;
    }
    const Outcome outcome = RunOnce(begun >= idle_at);
    rest = outcome == Outcome::kDone ? kStepAgainAfter : kReclaimerLooksEvery;
    if (outcome == Outcome::kFailed) {
      rest += std::min<Clock::duration>(kRestOfFailedPass * (Clock::now() - begun),
                                        kRestOfFailedPassMax);
    }
  }
}

Reclaimer::Outcome Reclaimer::RunOnce(bool is_idle) {
  policy_.is_idle = is_idle;
  Outcome outcome = Outcome::kFailed;
  const auto reclaim = [&](rocksdb::DB&, rocksdb::ColumnFamilyHandle*) {
    outcome = ReclaimIfDue();
    if (outcome != Outcome::kDone) DropDebt();
    return rocksdb::Status::OK();
  };
  database_.Read(Column::kRecords, reclaim).PermitUncheckedError();
  return outcome;
}

Reclaimer::Outcome Reclaimer::ReclaimIfDue() {
  Measure();
  if (AwaitsDeletion() || database_.has_snapshots()) return Outcome::kNothingDue;
  if (is_suspected_.exchange(false)) {
    for (Values* each : {&records_, &bodies_}) {
      each->owes_merge |= LevelShape::IsMostlyBlobs(each->bytes.tables, each->bytes.blobs,
                                                    settings_.memtable_bytes);
    }
    // Index entries are deleted blindly, so no batch reports their bytes.
    if (HasManyDeletions(*database_.db(), database_.HandleOf(Column::kSearch)) &&
        !ReclaimPass(database_, Column::kSearch, *this).MergeLevels())
      return Outcome::kFailed;
  }
  const auto need = [](const Values& each) { return std::pair(each.owes_merge, each.dead); };
  Values& values = need(bodies_) > need(records_) ? bodies_ : records_;
  const bool records_due = values.owes_merge || overdue_bytes_ > 0, hints_due = AreHintsDue();
  if (!records_due && !hints_due) return Outcome::kNothingDue;
  const bool hints_done = !hints_due || ReclaimHints();
  const bool records_done = !records_due || ReclaimValues(values);
  Measure();
  return hints_done && records_done ? Outcome::kDone : Outcome::kFailed;
}

bool Reclaimer::AwaitsDeletion() {
  const uint64_t dead = records_.reported + bodies_.reported,
                 written = database_.pace().committed();
  const uint64_t died = dead - sampled_dead_, added = written - sampled_written_;
  if (std::max(died, added) > settings_.memtable_bytes / 16) {
    is_shrinking_ = died / kDeadPerWrittenOfDeletion > added;
    sampled_dead_ = dead;
    sampled_written_ = written;
  }
  return is_shrinking_ && !policy_.is_idle && policy_.TrashBytesMax() > 0;
}

uint64_t Reclaimer::DeadHintBytes() const {
  return std::min(hints_.all(), reported_hints_ - merged_hints_);
}

bool Reclaimer::AreHintsDue() const {
  const uint64_t dead = DeadHintBytes();
  GarbagePolicy policy = policy_;
  policy.live_bytes = hints_.all() - dead;
  return dead > policy.AllowedBytes();
}

bool Reclaimer::ReclaimHints() {
  const uint64_t reported = reported_hints_;
  if (!ReclaimPass(database_, Column::kHints, *this).MergeLevels()) return false;
  merged_hints_ = reported;
  FreeLogs();
  return true;
}

bool Reclaimer::ReclaimValues(Values& values) {
  const uint64_t reported = values.reported;
  ReclaimPass pass(database_, values.column, *this);
  if (!pass.MergeLevels()) return false;
  values.merged = reported;
  values.merged_garbage = values.bytes.garbage;
  values.owes_merge = false;
  FreeLogs();
  Measure();
  const uint64_t elsewhere = records_.dead + bodies_.dead - values.dead;
  // Just below the limit the next merge would come too soon.
  if (values.dead < elsewhere ||
      values.merged_garbage + elsewhere <= policy_.AllowedBytes() / 4 * 3)
    return true;
  relocating_ = &values;
  const std::vector<rocksdb::BlobMetaData> files = policy_.Choose(pass.MergedBlobFiles());
  chosen_ = {};
  for (const rocksdb::BlobMetaData& file : files) chosen_.Add(file);
  const bool is_done = !files.empty() && pass.Relocate(files);
  if (is_done) values.merged_garbage = MinusOrZero(values.merged_garbage, chosen_.garbage);
  freed_bytes_ = pending_bytes_ = 0;
  return is_done;
}

// A log goes when no column needs it any more.
void Reclaimer::FreeLogs() {
  const Column busiest = database_.has_bodies() ? Column::kBodies : Column::kRecords;
  for (size_t i = 0; i < kColumns; ++i) {
    const auto column = static_cast<Column>(i);
    if (policy_.is_idle || column != busiest) database_.TryFlush(column);
  }
}

void Reclaimer::Measure() {
  for (Values* each : {&records_, &bodies_}) {
    each->bytes = ColumnBytes::Of(*database_.db(), database_.HandleOf(each->column));
    // Most files of a relocation go only at its end. They count as going bit by bit, or the rate of
    // the writers would rise and fall with each pass.
    const uint64_t pending = each == relocating_ ? pending_bytes_ : 0;
    const uint64_t freed = each == relocating_ ? freed_bytes_ : 0;
    const uint64_t estimate = each->merged_garbage + (each->reported - each->merged);
    each->dead =
        std::min(MinusOrZero(each->bytes.all(), pending),
                 std::max(MinusOrZero(each->bytes.garbage, pending), MinusOrZero(estimate, freed)));
  }
  hints_ = ColumnBytes::Of(*database_.db(), database_.HandleOf(Column::kHints));
  scratch_bytes_kept_ =
      ScratchBytesKept(records_.bytes.tables + bodies_.bytes.tables,
                       records_.bytes.blobs + bodies_.bytes.blobs, settings_.memtable_bytes);
  const uint64_t free_bytes = free_bytes_();
  policy_.room_bytes = MinusOrZero(free_bytes, FreeBytesNeeded());
  policy_.scratch_bytes = MinusOrZero(free_bytes, BytesToOpen(database_.dir(), settings_));

  const uint64_t bytes = MinusOrZero(records_.bytes.all() + bodies_.bytes.all(), pending_bytes_);
  const uint64_t dead = std::min(bytes, records_.dead + bodies_.dead);
  policy_.live_bytes = bytes - dead;
  policy_.dead_bytes = dead;
  dead_bytes_ = dead + pending_bytes_ + DeadHintBytes();
  overdue_bytes_ = policy_.OverdueBytes();
  if (is_running_) database_.PaceDeletions(policy_.TrashBytesMax());
  // Only growth is debt, so a large deletion slows no writer down.
  lowest_bytes_ = overdue_bytes_ == 0 ? bytes : std::min(lowest_bytes_, bytes);
  debt_bytes_ = std::min<uint64_t>(overdue_bytes_, bytes - lowest_bytes_);
}

// It would not help to slow writers down.
void Reclaimer::DropDebt() {
  lowest_bytes_ = UINT64_MAX;
  pressure_ = 0;
  database_.pace().set_urgency(0);
}

std::optional<uint64_t> Reclaimer::BeforeStep(bool waits) {
  Clock::duration rest = waits ? kStepAgainAfter : Clock::duration();
  while (Sleep(rest) && !database_.is_closing() && database_.failure().ok()) {
    Measure();
    if (!database_.has_snapshots()) {
      pressure_ = policy_.Pressure(debt_bytes_);
      database_.pace().set_urgency(policy_.Urgency(debt_bytes_), waits);
      return policy_.scratch_bytes;
    }
    DropDebt();
    rest = kReclaimerLooksEvery;
  }
  return std::nullopt;
}

void Reclaimer::OnRelocated(uint64_t bytes, const BlobBytes& left) {
  relocated_bytes_ += bytes;
  const auto garbage_to_go = static_cast<uint64_t>(Ramp(left.live, 0, chosen_.live) *
                                                   static_cast<double>(chosen_.garbage));
  freed_bytes_ = chosen_.garbage - garbage_to_go;
  pending_bytes_ = MinusOrZero(left.garbage, garbage_to_go);
}

}  // namespace kindred
