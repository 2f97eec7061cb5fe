#include "disk/commit_thread.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/numbers.h"
#include "base/check.h"
#include "base/prefetch.h"
#include "directory/disk_probe.h"
#include "directory/reserve.h"
#include "disk/rocks_index.h"
#include "disk/rocks_status.h"
#include "rocks/ring_memtable.h"
#include "rocks/rocks_options.h"
#include "rocksdb/perf_level.h"
#include "store/keys.h"
#include "wal/log_format.h"

namespace kindred {

namespace {

using Clock = std::chrono::steady_clock;

constexpr auto kSyncEvery = std::chrono::seconds(1);
constexpr auto kRetryEvery = std::chrono::milliseconds(100);
constexpr auto kPressureEvery = std::chrono::milliseconds(50);
// A disk with this much room to spare is not asked for it before every commit.
constexpr uint64_t kAmpleBytes = uint64_t{1} << 30;
constexpr auto kAmpleFor = std::chrono::milliseconds(50);
// So many do not wait for the rest of the sync interval.
constexpr size_t kWritersWorthSync = 64;
// So long does a thread that is to stop hope for a failing disk.
constexpr int kRetriesWhenStopping = 10;
// A buffer that one huge commit has blown up is not kept.
constexpr size_t kBatchBytesKept = 16u << 20;
// So much may be announced and not synced; a sync comes early then.
constexpr size_t kUnsyncedBytesMax = 64u << 20;
// After each new range tombstone, RocksDB's next read sorts all those of the memtable again. They
// take too little memory to cause a flush.
constexpr size_t kExpiryRangesMax = 256;

rocksdb::Slice BytesSlice(std::string_view bytes) { return {bytes.data(), bytes.size()}; }

// Undecided groups pass through there, and are as durable as other writes.
bool ChangesMeta(const PendingCommit& commit) {
  for (const Batch& batch : commit.batches) {
    for (size_t i = 0; i < batch.size(); ++i) {
      const Batch::Change change = batch[i];
      if (change.column == Column::kMeta && !change.key.starts_with(kUndecidedGroupPrefix)) {
        return true;
      }
    }
  }
  return false;
}

DeadBytes DeadBytesOf(const PendingCommit& commit) {
  DeadBytes dead;
  for (const Batch& batch : commit.batches) {
    dead.records += batch.dead.records;
    dead.bodies += batch.dead.bodies;
    dead.hints += batch.dead.hints;
  }
  return dead;
}

bool IsInAny(std::span<const Batch::Change> ranges, const Batch::Change& change) {
  return std::ranges::any_of(ranges, [&](const Batch::Change& range) {
    return range.column == change.column && range.key <= change.key && change.key < range.value;
  });
}

// The commit is atomic, so nothing is written that a later change of its key replaces. Walking
// backwards meets that first.
std::vector<Batch::Change> LastingChanges(const PendingCommit& commit) {
  std::array<absl::flat_hash_set<std::string_view>, kColumns> replaced;
  std::vector<Batch::Change> lasting, sorted, ranges;
  size_t changes = 0;
  for (const Batch& batch : commit.batches) {
    changes += batch.size();
    if (!batch.empty()) Prefetch(batch[0].key.data());  // another core has written it
  }
  replaced[static_cast<size_t>(Column::kRecords)].reserve(changes);
  lasting.reserve(changes);
  for (auto batch = commit.batches.rbegin(); batch != commit.batches.rend(); ++batch) {
    for (size_t i = batch->size(); i > 0; --i) {
      const Batch::Change change = (*batch)[i - 1];
      if (change.column == Column::kSearch) {  // whose keys are seldom written twice
        lasting.push_back(change);
        continue;
      }
      if (change.what == Batch::What::kDeleteRange) {  // it goes before all sorted changes
        ranges.push_back(lasting.emplace_back(change));
        continue;
      }
      if (IsInAny(ranges, change)) continue;
      auto& keys = replaced[static_cast<size_t>(change.column)];
      const bool lasts = change.what == Batch::What::kPatch ? !keys.contains(change.key)
                                                            : keys.insert(change.key).second;
      const bool has_patches =
          change.column == Column::kRecords || change.column == Column::kBodies;
      if (lasts) (has_patches ? lasting : sorted).push_back(change);
    }
  }
  std::ranges::reverse(lasting);
  // Each then takes nearly the same way through the skip list as the one before, which is cached.
  std::ranges::sort(sorted, {},
                    [](const Batch::Change& each) { return std::pair(each.column, each.key); });
  lasting.insert(lasting.end(), sorted.begin(), sorted.end());
  return lasting;
}

rocksdb::Status AddTo(rocksdb::WriteBatch* batch, rocksdb::ColumnFamilyHandle* column,
                      const Batch::Change& change) {
  const rocksdb::Slice key = BytesSlice(change.key), value = BytesSlice(change.value);
  if (change.what == Batch::What::kDelete) return batch->Delete(column, key);
  if (change.what == Batch::What::kDeleteRange) {
    CHECK(!IgnoresRangeDeletions(change.column) || change.column == kLogColumn);
    return batch->DeleteRange(column, key, value);
  }
  return change.what == Batch::What::kPatch ? batch->Merge(column, key, value)
                                            : batch->Put(column, key, value);
}

// The changes of all, in their order, as wal/log_format.h has them.
rocksdb::WriteBatch Join(const std::vector<rocksdb::WriteBatch>& batches) {
  std::string bytes(kLogEntryHeaderBytes, '\0');
  uint32_t count = 0;
  for (const rocksdb::WriteBatch& batch : batches) {
    bytes.append(batch.Data(), kLogEntryHeaderBytes);
    count += batch.Count();
  }
  for (size_t i = 0; i < 4; ++i) bytes[8 + i] = static_cast<char>(count >> (8 * i));
  return rocksdb::WriteBatch(bytes);
}

}  // namespace

CommitThread::CommitThread(Database& database, StoredKeys& stored_keys, Reclaimer& reclaimer,
                           ValueLog& log, const RocksSettings& settings, SummaryLogs logs)
    : database_(database),
      stored_keys_(stored_keys),
      reclaimer_(reclaimer),
      settings_(settings),
      queue_(settings.queue_bytes_max),
      logs_(std::move(logs)),
      placer_(log, kUnsyncedBytesMax) {
  std::string format;
  is_finalized_ = !database_.db()
                       ->Get({}, database_.HandleOf(Column::kMeta), kFinalizedFormatKey, &format)
                       .IsNotFound();
  database_.SyncBodiesBy([this] { return AsRocksStatus(placer_.SyncWritten()); });
}

void CommitThread::Start(CommitListeners listeners, std::function<double()> log_pressure) {
  CHECK(!thread_.joinable());
  listeners_ = std::move(listeners);
  log_pressure_ = std::move(log_pressure);
  database_.OnFailure([this] { queue_.Wake(); });
  thread_ = std::thread([this] { Run(); });
}

void CommitThread::Stop() {
  queue_.Close();
  if (thread_.joinable()) thread_.join();
}

uint64_t CommitThread::Submit(LogWork work) {
  {
    std::lock_guard lock(mutex_);
    work_.push_back(std::move(work));
  }
  return AskForCommit();
}

bool CommitThread::WriteAgain(std::vector<Rewrite> rewrites) {
  {
    std::lock_guard lock(mutex_);
    std::ranges::move(rewrites, std::back_inserter(rewrites_));
  }
  const uint64_t sequence = AskForCommit();
  while (!WaitDurable(sequence, kRetryEvery)) {
    if (!healthy() || queue_.closed() || database_.is_closing()) return false;
  }
  return true;
}

uint64_t CommitThread::AskForCommit() {
  Batch nothing{};
  nothing.is_deferrable = true;
  return queue_.Push(std::move(nothing));
}

bool CommitThread::WaitDurable(uint64_t sequence, std::chrono::milliseconds timeout) {
  std::lock_guard lock(mutex_);
  return announced_.wait_for(mutex_, timeout, [&] { return durable() >= sequence; });
}

std::string CommitThread::error() const {
  std::lock_guard lock(mutex_);
  return error_;
}

void CommitThread::Run() {
  rocksdb::SetPerfLevel(rocksdb::kDisable);  // or it would count each comparison of keys
  bool is_disk_usable = true;
  while (is_disk_usable && !queue_.closed()) {
    const TimePoint now = Clock::now();
    if (settings_.sync_interval.count() > 0 && fsync_ == AppendFsync::kAlways) {
      queue_.Gather(kWritersWorthSync, gathering_since_ + settings_.sync_interval);
    } else if (gathering_.batches > 1 && gathering_budget_.Allows(now)) {
      const TimePoint until = gathering_since_ + gathering_.longest;
      gathering_budget_.Note(queue_.Gather(gathering_.batches, until), now);
    }
    is_disk_usable = CommitOnce();
    SyncIfDue();
  }
  // What was pushed before the queue was closed.
  if (is_disk_usable && CommitOnce()) Finish();
}

bool CommitThread::CommitOnce() {
  // Also when there is nothing to write: whoever wants to write next should find the disk well.
  if (!database_.failure().ok() && !TryUntilDone(rocksdb::Status::OK)) return false;
  PendingCommit commit =
      queue_.Take(throttle_.bytes_per_s() == 0 ? sync_due_ : std::min(sync_due_, pressure_due_));
  if (commit.batches.empty()) {
    Throttle(0);
    return true;
  }
  if (!RaiseFormatFor(commit)) return false;
  // A change of the policy syncs, so that the new one holds for earlier commits too.
  const AppendFsync before = std::exchange(fsync_, wanted_fsync_.load());
  bool sync = fsync_ == AppendFsync::kAlways || fsync_ != before || ChangesMeta(commit);
  const std::optional<Placed> placed = Prepare(commit, &sync);
  if (!placed.has_value()) return false;
  DeadBytes dead = DeadBytesOf(commit);
  // The value log counts its own.
  if (placed->replaced != 0) dead.bodies = dead.bodies / placed->replaced * placed->replaced_old;
  reclaimer_.AppendSums(dead, /*is_last=*/false, &batch_);
  const size_t written_bytes = batch_.GetDataSize() + placed->body_bytes;
  if (commit.bytes > kBatchBytesKept) commit.batches.clear();  // before RocksDB makes a third copy
  const TimePoint begun = Clock::now();
  if (!WriteBatchToDisk(sync)) return false;
  const TimePoint ended = Clock::now();
  const auto took = std::chrono::duration_cast<std::chrono::microseconds>(ended - begun);
  if (listeners_.on_written) listeners_.on_written(took, sync);
  if (sync && listeners_.on_synced) listeners_.on_synced(took);
  gathering_ = sync ? NextGathering(commit.writers, queue_.waiting(), took) : Gathering();
  gathering_since_ = begun;
  stored_keys_.OnWritten(written_keys_);
  placer_.OnCommitted(*placed, sync);
  reclaimer_.Report(dead);
  freezes_.WaitUntilNone();  // a snapshot that is taken after this has the commit
  Announce(commit.last_sequence);
  queue_.Done(commit);
  if (expiry_ranges_ >= kExpiryRangesMax && database_.TryFlush(Column::kExpiry)) expiry_ranges_ = 0;
  if (commit.bytes > kBatchBytesKept) batch_ = rocksdb::WriteBatch();
  Throttle(written_bytes);
  return true;
}

void CommitThread::Throttle(size_t written_bytes) {
  const TimePoint now = Clock::now();
  unmeasured_bytes_ += written_bytes;
  if (now >= pressure_due_ || unmeasured_bytes_ >= settings_.memtable_bytes / 32) {
    pressure_due_ = now + kPressureEvery;
    unmeasured_bytes_ = 0;
    const double pressure =
        std::max({database_.Pressure(), reclaimer_.pressure(), log_pressure_()});
    throttle_.SetPressure(pressure);
    database_.pace().set_throttled(pressure > 0);
  }
  const auto wait = throttle_.ChargeCommit(written_bytes, now);
  if (wait > Clock::duration()) queue_.WaitForClose(now + wait);
}

// The format is durable before the commit that needs it. False: the thread is to stop.
bool CommitThread::RaiseFormatFor(const PendingCommit& commit) {
  if (database_.has_value_log()) return true;
  int format = 0;
  for (const Batch& batch : commit.batches) {
    for (size_t i = 0; i < batch.size(); ++i) {
      const Batch::Change change = batch[i];
      int needed = 0;
      if (change.column == Column::kMeta && change.key == kFinalizedFormatKey) {
        is_finalized_ = absl::SimpleAtoi(std::string(change.value), &needed);
      } else if (change.column == Column::kMeta && change.key == kFormatKey) {
        needed = change.value.starts_with(kFormatOfValueLog) ? kFormatOfValueLog : 0;
      } else if (change.column == Column::kBodies && change.what == Batch::What::kPut) {
        needed = static_cast<uint8_t>(is_finalized_ ? kFormatOfHeaders : kFormatOfValueLog);
      } else if (change.column == Column::kBodies) {
        needed = kFormatOfHeaders;
      }
      format = std::max(format, needed);
    }
  }
  if (format < (database_.has_bodies() ? kFormatOfValueLog : kFormatOfHeaders)) return true;
  return TryUntilDone([&] { return database_.RaiseFormat(static_cast<char>(format)); });
}

rocksdb::Status CommitThread::AddRewrites(std::span<const Rewrite> rewrites,
                                          std::vector<Batch::Change>* changes) {
  if (rewrites.empty()) return {};
  absl::flat_hash_set<std::string_view> written;
  for (const Batch::Change& change : *changes) written.insert(change.key);
  for (const Rewrite& each : rewrites) {
    std::string stored;
    const absl::Status status = RocksIndex(database_).Get(Column::kRecords, each.key, &stored);
    if (!status.ok()) return AsRocksStatus(status);
    if (stored == each.stored && written.insert(each.key).second)
      changes->push_back({each.column, Batch::What::kPut, each.key, each.value});
  }
  return {};
}

// Makes the batch, and gives the bodies their places. Nothing: the thread is to stop.
std::optional<Placed> CommitThread::Prepare(const PendingCommit& commit, bool* sync) {
  std::vector<LogWork> work;
  std::vector<Rewrite> rewrites;
  {
    std::lock_guard lock(mutex_);
    work.swap(work_);
    rewrites.swap(rewrites_);
  }
  std::vector<Batch::Change> changes = LastingChanges(commit);
  const auto look_up = [&] {
    rocksdb::Status status = AddRewrites(rewrites, &changes);
    if (!status.ok() || !database_.has_value_log()) return status;
    RocksIndex index(database_, nullptr, &stored_keys_);
    return AsRocksStatus(placer_.LookUp(index, changes, work));
  };
  if (!look_up().ok() && !TryUntilDone(look_up)) return {};
  Placed placed = database_.has_value_log() ? placer_.Place(&changes, work) : Placed();
  for (size_t i = 0; i < placed.entries.size(); ++i) changes.push_back(placed.entries[i]);
  *sync = *sync || placed.needs_sync;

  const size_t bytes = commit.bytes - std::min(commit.bytes, placed.body_bytes);
  if (bytes > kBatchBytesKept) batch_ = rocksdb::WriteBatch(bytes + kBatchBytesKept);
  batch_.Clear();
  CHECK(batch_.PutLogData(all_synced_ ? kAllSyncedBefore : kMaybeNotSyncedBefore).ok());
  if (!*sync && !placed.note.empty()) CHECK(batch_.PutLogData(placed.note).ok());
  BuildBatch(commit, changes);
  logs_.segments.Append(placed.changes, database_.HandleOf(Column::kMeta), &batch_);
  return placed;
}

void CommitThread::BuildBatch(const PendingCommit& commit, std::span<const Batch::Change> changes) {
  written_keys_.clear();
  std::vector<std::string_view> records;
  records.reserve(changes.size());
  for (const Batch::Change& change : changes) {
    if (change.column == Column::kMeta && change.key == kFormatKey) continue;  // see below
    if (change.column == Column::kRecords) records.push_back(change.key);
    if (change.column == Column::kRecords && change.what != Batch::What::kDelete) {
      written_keys_.push_back(StoredKeys::HashOf(change.key));
    }
    if (change.column == Column::kExpiry && change.what == Batch::What::kDeleteRange)
      ++expiry_ranges_;
    const rocksdb::Status status = AddTo(&batch_, database_.HandleOf(change.column), change);
    CHECK(status.ok());
  }
  ExpectRingInserts(records);
  KeepHighestFormat(commit);
  std::vector<CountChange> counts;
  std::vector<DigestChange> digests;
  std::vector<KeptChange> kept;
  digests.reserve(records.size());
  for (const Batch& batch : commit.batches) {
    counts.insert(counts.end(), batch.counts.begin(), batch.counts.end());
    digests.insert(digests.end(), batch.digests.begin(), batch.digests.end());
    kept.insert(kept.end(), batch.kept.begin(), batch.kept.end());
  }
  logs_.counts.Append(counts, database_.HandleOf(Column::kMeta), &batch_);
  logs_.digests.Append(digests, database_.HandleOf(Column::kMeta), &batch_);
  logs_.kept.Append(kept, database_.HandleOf(Column::kMeta), &batch_);
}

// Each stripe raises the format by itself, so a lower one may come behind a higher one.
void CommitThread::KeepHighestFormat(const PendingCommit& commit) {
  bool is_written = false;
  for (const Batch& batch : commit.batches) {
    for (size_t i = 0; i < batch.size(); ++i) {
      const Batch::Change change = batch[i];
      if (change.column != Column::kMeta || change.key != kFormatKey) continue;
      if (change.value > format_) format_ = change.value;
      is_written = true;
    }
  }
  rocksdb::ColumnFamilyHandle* const meta = database_.HandleOf(Column::kMeta);
  if (is_written)
    CHECK(batch_.Put(meta, database_.has_bodies() ? kValueFormatKey : kFormatKey, format_).ok());
}

// Its errors are mended like those of RocksDB.
rocksdb::Status CommitThread::WriteBodies(bool sync) {
  rocksdb::Status status = AsRocksStatus(placer_.Write(sync));
  if (status.IsNoSpace()) GiveUpReserve(database_.dir());
  if (!status.ok()) database_.NoteFailure(status);
  return status;
}

bool CommitThread::WriteBatchToDisk(bool sync) {
  rocksdb::WriteOptions options;
  options.sync = sync;
  is_writing_ = true;
  const bool done = TryUntilDone([&] {
    const rocksdb::Status status = WriteBodies(sync);
    return status.ok() ? database_.Write(options, &batch_) : status;
  });
  is_writing_ = false;
  if (done) NoteWritten(sync);
  return done;
}

// False: the disk fails, and the thread is to stop.
bool CommitThread::TryUntilDone(const std::function<rocksdb::Status()>& step) {
  int retries_left = kRetriesWhenStopping;
  while (true) {
    rocksdb::Status status = Mend();
    if (status.ok()) status = CheckReserve();
    if (status.ok()) status = step();
    SetHealth(status);
    if (status.ok()) return true;
    if (queue_.WaitForClose(Clock::now() + kRetryEvery)) {
      if (--retries_left < 0) return false;
      std::this_thread::sleep_for(kRetryEvery);
    }
  }
}

// Writers are to stop long before that (RocksStore::RoomBytes). What comes all the same, and
// deletions, go on until this.
rocksdb::Status CommitThread::CheckReserve() {
  const TimePoint now = Clock::now();
  if (now < reserve_due_) return rocksdb::Status::OK();
  const uint64_t least = LeastFreeBytes(settings_);
  uint64_t free_bytes = FreeDiskBytes(database_.dir());
  if (free_bytes >= least + kAmpleBytes) reserve_due_ = now + kAmpleFor;
  if (free_bytes < least && GiveUpReserve(database_.dir())) {
    free_bytes = FreeDiskBytes(database_.dir());
  }
  if (free_bytes >= least) return rocksdb::Status::OK();
  return rocksdb::Status::NoSpace(fmt::format("{} bytes are free in {}, and at least {} are kept",
                                              free_bytes, database_.dir(), least));
}

// A sync covers all that was written before it, too.
void CommitThread::NoteWritten(bool sync) {
  all_synced_ = sync;
  if (sync) {
    unsynced_.clear();
    unsynced_bytes_ = 0;
    sync_due_ = TimePoint::max();
  } else {
    unsynced_bytes_ += batch_.GetDataSize();
    unsynced_.push_back(std::exchange(batch_, rocksdb::WriteBatch()));
    if (fsync_ == AppendFsync::kEverysec && sync_due_ == TimePoint::max())
      sync_due_ = Clock::now() + kSyncEvery;
    if (unsynced_bytes_ > kUnsyncedBytesMax) sync_due_ = Clock::now();
  }
}

void CommitThread::SyncIfDue() {
  if (sync_due_ == TimePoint::max() || Clock::now() < sync_due_) return;
  const TimePoint begun = Clock::now();
  rocksdb::Status status = database_.failure();
  if (status.ok()) status = WriteBodies(/*sync=*/true);
  if (status.ok()) status = database_.SyncLog();
  const auto took = std::chrono::duration_cast<std::chrono::microseconds>(Clock::now() - begun);
  if (listeners_.on_synced) listeners_.on_synced(took);
  SetHealth(status);
  if (status.ok()) NoteWritten(true);
}

// OK if the database takes writes, again or still.
rocksdb::Status CommitThread::Mend() {
  rocksdb::Status failure = database_.failure();
  if (failure.ok() || !mending_.MayTry(failure, Clock::now())) return failure;
  placer_.OnMending();
  // So that the opening finds them. If that fails, it is tried again below.
  WriteBodies(/*sync=*/true).PermitUncheckedError();
  const absl::Status opened = database_.Reopen();
  if (!opened.ok()) return rocksdb::Status::IOError(std::string(opened.message()));
  mending_.Done(Clock::now());
  rocksdb::Status status = WriteBodies(/*sync=*/true);
  if (status.ok()) status = WriteUnsynced();
  stored_keys_.Forget();
  placer_.OnMending();
  return status;
}

// Into the new log, as the pages of the old one may be gone. As one commit, since each alone would
// bring back what later ones have replaced. That includes the commit that has failed, which the
// database may have all the same.
rocksdb::Status CommitThread::WriteUnsynced() {
  rocksdb::WriteOptions options;
  options.sync = true;
  rocksdb::WriteBatch all = Join(unsynced_);
  if (is_writing_ && !unsynced_.empty()) all = Join({all, batch_});
  rocksdb::Status status;
  if (!unsynced_.empty()) status = database_.Write(options, &all);
  if (status.ok()) NoteWritten(true);
  return status;
}

void CommitThread::Finish() {
  batch_.Clear();
  logs_.counts.AppendSnapshot(database_.HandleOf(Column::kMeta), &batch_);
  logs_.digests.AppendSnapshot(database_.HandleOf(Column::kMeta), &batch_);
  logs_.kept.AppendSnapshot(database_.HandleOf(Column::kMeta), &batch_);
  if (database_.has_value_log())
    logs_.segments.AppendSnapshot(database_.HandleOf(Column::kMeta), &batch_);
  reclaimer_.AppendSums({}, /*is_last=*/true, &batch_);
  WriteBatchToDisk(true);
}

void CommitThread::SetHealth(const rocksdb::Status& status) {
  if (status.ok() && healthy()) return;
  const bool is_bad = !status.ok() && mending_.is_bad();
  const bool is_news = !status.ok() && (healthy() || is_bad != called_bad_);
  const std::string error =
      status.ok() ? "" : (is_bad ? "the disk is bad: " : "") + status.ToString();
  {
    std::lock_guard lock(mutex_);
    error_ = error;
  }
  called_bad_ = is_bad;
  is_damaged_.store(status.IsCorruption(), std::memory_order_release);
  healthy_.store(status.ok(), std::memory_order_release);
  if (is_news && listeners_.on_error) listeners_.on_error(error);
}

void CommitThread::Announce(uint64_t sequence) {
  {
    std::lock_guard lock(mutex_);
    durable_.store(sequence, std::memory_order_release);
  }
  announced_.notify_all();
  if (listeners_.on_durable) listeners_.on_durable(sequence);
}

}  // namespace kindred
