#include "disk/reclaimer.h"

#include <algorithm>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/check.h"
#include "disk/live_blobs.h"
#include "disk/reclaim_pass.h"
#include "rocks/index_deletions.h"
#include "rocks/write_throttle.h"
#include "rocksdb/perf_level.h"
#include "store/keys.h"
#include "system/log.h"

namespace kindred {

namespace {

constexpr std::chrono::milliseconds kReclaimerLooksEvery(250);
constexpr std::chrono::milliseconds kStepAgainAfter(20);
constexpr std::chrono::seconds kIdleAfter(5);
constexpr uint64_t kDeadPerWrittenOfDeletion = 4;
// After a pass that has failed, as for lack of room, it rests so many times as long as that took.
constexpr int kRestOfFailedPass = 4;
constexpr std::chrono::seconds kRestOfFailedPassMax(60);
// Beside so many bytes of blobs for each of tables, a merge costs little.
constexpr uint64_t kBlobsPerTableOfCheapMerge = 16;

// A commit that has a portion makes the clients' writes in it wait for that many bytes.
constexpr uint64_t kPortionBytes = 512u << 10;
constexpr int kPortionsPerStep = 16;
// A relocation rests so many times as long as it has worked, unless it is urgent.
constexpr double kRestOfRelocation = 2, kRestWhileThrottled = 9;

constexpr char kDeadBytesKey[] = "dead-bytes";
constexpr uint8_t kDeadBytesFormat = 1;
constexpr uint64_t kSumsPerMemtable = 64;

uint64_t MinusOrZero(uint64_t bytes, uint64_t less) { return bytes - std::min(bytes, less); }

}  // namespace

Reclaimer::Reclaimer(Database& database, ValueLog* log, const RocksSettings& settings,
                     std::function<uint64_t()> free_bytes, RewriteAll rewrite)
    : database_(database),
      log_(log),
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
  const uint64_t kept_for_log = database_.has_value_log() ? 2 * log_->segment_bytes() : 0;
  return kept_for_log +
         std::max<uint64_t>(settings_.disk_reserve_bytes,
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
  if ((!is_migrating_ && AwaitsDeletion()) || database_.has_snapshots())
    return Outcome::kNothingDue;
  if (is_suspected_.exchange(false)) {
    for (Values* each : {&records_, &bodies_})
      each->owes_merge |= each->bytes.blobs > kBlobsPerTableOfCheapMerge * each->bytes.tables;
    // Index entries are deleted blindly, so no batch reports their bytes.
    if (HasManyDeletions(*database_.db(), database_.HandleOf(Column::kSearch)) &&
        !MergeLevels(Column::kSearch))
      return Outcome::kFailed;
  }
  const bool is_overdue = overdue_bytes_ > 0;
  const auto need = [&](const Values& each) {
    return std::tuple(each.owes_merge, each.migrates && !is_overdue, each.dead);
  };
  Values& values = need(bodies_) > need(records_) ? bodies_ : records_;
  const bool records_due = values.owes_merge || values.migrates || is_overdue;
  const bool hints_due = AreHintsDue();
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

bool Reclaimer::MergeLevels(Column column) {
  return ReclaimPass(database_, column, std::bind_front(&Reclaimer::BeforeStep, this))
      .MergeLevels();
}

bool Reclaimer::ReclaimHints() {
  const uint64_t reported = reported_hints_;
  if (!MergeLevels(Column::kHints)) return false;
  merged_hints_ = reported;
  FreeLogs();
  return true;
}

bool Reclaimer::ReclaimValues(Values& values) {
  const uint64_t reported = values.reported;
  if (!MergeLevels(values.column)) return false;
  values.merged = reported;
  values.merged_garbage = values.bytes.garbage;
  values.pending = 0;
  values.owes_merge = false;
  FreeLogs();
  Measure();
  const uint64_t elsewhere = records_.dead + bodies_.dead - values.dead;
  // Just below the limit the next merge would come too soon.
  const bool has_garbage = values.dead >= elsewhere &&
                           values.merged_garbage + elsewhere > policy_.AllowedBytes() / 4 * 3;
  if (!has_garbage && (!values.migrates || overdue_bytes_ > 0)) return true;
  // What a full disk keeps is only for freeing space. The logs take a part of it.
  const uint64_t scratch_bytes =
      has_garbage ? MinusOrZero(scratch_bytes_, LeastFreeBytes(settings_)) : policy_.room_bytes;
  rocksdb::ColumnFamilyMetaData files;
  database_.db()->GetColumnFamilyMetaData(database_.HandleOf(values.column), &files);
  return Relocate(values, policy_.Choose(files.blob_files, scratch_bytes, values.migrates));
}

// False: it has achieved nothing, or is to stop. If room runs out, the next pass frees the logs,
// and goes on with these files, which have the most garbage by then.
bool Reclaimer::Relocate(Values& values, const std::vector<rocksdb::BlobMetaData>& files) {
  if (files.empty()) return false;
  uint64_t bytes = 0, garbage = 0, copied = 0, room = 0;
  for (const rocksdb::BlobMetaData& file : files) {
    bytes += file.total_blob_bytes;
    garbage += file.garbage_blob_bytes;
  }
  LiveBlobs blobs(database_, values.column, files);
  for (int portions = 0; !blobs.is_at_end() && !database_.is_closing(); ++portions) {
    if (portions % kPortionsPerStep == 0) {
      const std::optional<uint64_t> scratch_bytes = BeforeStep(/*waits=*/false);
      if (!scratch_bytes.has_value()) return false;
      room = *scratch_bytes / (database_.has_value_log() ? 1 : 2);  // for a log and a blob file
    }
    const Clock::time_point begun = Clock::now();
    LiveBlobs::Portion portion = blobs.Next(std::min(kPortionBytes, settings_.memtable_bytes / 4));
    if (portion.bytes > room) break;
    room -= portion.bytes;
    if (!portion.rewrites.empty() && !rewrite_(std::move(portion.rewrites))) return false;
    copied += portion.blob_bytes;
    relocated_bytes_ += portion.blob_bytes;
    values.reported += portion.blob_bytes;
    // The files go only at the end. They count as going bit by bit, or the rate of the writers
    // would rise and fall with each pass.
    values.pending = copied + static_cast<uint64_t>(Ramp(copied, 0, bytes - garbage) *
                                                    static_cast<double>(garbage));
    values.owes_merge = true;
    RestAfter(Clock::now() - begun);
  }
  if (!blobs.error().ok() && !std::exchange(has_told_unreadable_, true)) {
    Log(LogLevel::kWarning, "a blob file is kept, because a value in it cannot be read: {}",
        blobs.error().ToString());
  }
  return !database_.is_closing() && copied > 0;
}

// If writers are throttled for another reason than its own debt, they pay for what it writes.
void Reclaimer::RestAfter(Clock::duration work) {
  if (!is_running_ || pressure_ > 0) return;
  const double factor = database_.pace().is_throttled() ? kRestWhileThrottled : kRestOfRelocation;
  const auto rest = std::chrono::duration_cast<Clock::duration>(work * factor *
                                                                (1 - policy_.Urgency(debt_bytes_)));
  Sleep(std::min<Clock::duration>(rest, kReclaimerLooksEvery));
}

// A log goes when no column needs it any more.
void Reclaimer::FreeLogs() {
  const Column busiest =
      database_.has_bodies() && !database_.has_value_log() ? Column::kBodies : Column::kRecords;
  for (size_t i = 0; i < kColumns; ++i) {
    const auto column = static_cast<Column>(i);
    if (policy_.is_idle || column != busiest) database_.TryFlush(column);
  }
}

void Reclaimer::Measure() {
  for (Values* each : {&records_, &bodies_}) {
    each->bytes = ColumnBytes::Of(*database_.db(), database_.HandleOf(each->column));
    const uint64_t estimate = each->merged_garbage + (each->reported - each->merged);
    each->dead = std::min(each->bytes.all(), std::max(each->bytes.garbage, estimate));
  }
  MeasureMigration();
  hints_ = ColumnBytes::Of(*database_.db(), database_.HandleOf(Column::kHints));
  scratch_bytes_kept_ =
      ScratchBytesKept(records_.bytes.tables + bodies_.bytes.tables,
                       records_.bytes.blobs + bodies_.bytes.blobs, settings_.memtable_bytes);
  const uint64_t free_bytes = free_bytes_();
  policy_.room_bytes = MinusOrZero(free_bytes, FreeBytesNeeded());
  scratch_bytes_ = MinusOrZero(free_bytes, BytesToOpen(database_.dir(), settings_));

  const uint64_t all = records_.bytes.all() + bodies_.bytes.all();
  const uint64_t dead = records_.dead + bodies_.dead, pending = records_.pending + bodies_.pending;
  policy_.live_bytes = all - dead;
  policy_.dead_bytes = MinusOrZero(dead, pending);
  dead_bytes_ = dead + DeadHintBytes();
  overdue_bytes_ = policy_.OverdueBytes();
  if (is_running_) database_.PaceDeletions(policy_.TrashBytesMax());
  // Only growth is debt, so a large deletion slows no writer down. What replaces an old body makes
  // the value log grow.
  const uint64_t bytes = all + (is_migrating_ ? log_->Look().live_bytes : 0);
  if (pending == 0)  // or its files may be gone already
    lowest_bytes_ = overdue_bytes_ == 0 ? bytes : std::min(lowest_bytes_, bytes);
  const uint64_t grown = MinusOrZero(MinusOrZero(bytes, pending), lowest_bytes_);
  debt_bytes_ = std::min<uint64_t>(overdue_bytes_, grown);
}

void Reclaimer::MeasureMigration() {
  rocksdb::DB& db = *database_.db();
  const auto has_entries = [&](const std::string& property) {
    return database_.has_bodies() &&
           IntProperty(db, database_.HandleOf(Column::kBodies), property) > 0;
  };
  const bool has_unflushed = has_entries(rocksdb::DB::Properties::kNumEntriesActiveMemTable) ||
                             has_entries(rocksdb::DB::Properties::kNumEntriesImmMemTables);
  const uint64_t bodies = bodies_.bytes.all() - (has_unflushed ? 0 : bodies_.bytes.memtables);
  old_bytes_ = bodies + records_.bytes.blobs;
  bodies_.migrates = database_.has_value_log() && bodies > 0;
  // Large records of format 5 first become bodies (maintenance/splitter.h), or they would all go
  // into tables.
  std::string position;
  records_.migrates =
      database_.has_value_log() && records_.bytes.blobs > 0 &&
      db.Get({}, database_.HandleOf(Column::kMeta), kSplitPositionKey, &position).ok() &&
      position.empty();
  const uint64_t left = is_running_ ? bytes_to_migrate() : 0;
  if (std::exchange(is_migrating_, left > 0) == (left > 0)) return;
  if (left > 0) {
    Log(LogLevel::kNotice, "moving large values from {} bytes of blob files to the value log",
        left);
  } else {
    Log(LogLevel::kNotice, "all large values are in the value log, and no blob file is left");
  }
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
      return scratch_bytes_;
    }
    DropDebt();
    rest = kReclaimerLooksEvery;
  }
  return std::nullopt;
}

}  // namespace kindred
