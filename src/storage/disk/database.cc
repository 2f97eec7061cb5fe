#include "disk/database.h"

#include <rocksdb/convenience.h>

#include <algorithm>
#include <mutex>
#include <utility>

#include "directory/reserve.h"
#include "rocks/properties.h"
#include "rocks/write_throttle.h"
#include "store/keys.h"
#include "system/log.h"

namespace kindred {

namespace {

constexpr uint64_t kFitEveryBytes = 4u << 20;
constexpr int64_t kDeletedBytesPerSecond = 192 << 20;

}  // namespace

absl::StatusOr<std::unique_ptr<Database>> Database::Open(const std::string& dir,
                                                         const RocksSettings& settings) {
  std::unique_ptr<Database> database(new Database(dir, settings));
  absl::Status status = database->OpenNow();
  if (!status.ok()) return status;
  return database;
}

absl::Status Database::OpenNow() {
  const auto on_failure = [this] {
    std::lock_guard lock(on_failure_mutex_);
    if (on_failure_) on_failure_();
  };
  const auto sync_bodies = [this] {
    ReaderLock lock(sync_bodies_mutex_);
    return sync_bodies_ ? sync_bodies_() : rocksdb::Status();
  };
  auto opened = OpenDataDirectory(dir_, settings_, on_failure, sync_bodies);
  if (!opened.ok()) return opened.status();
  open_ = *std::move(opened);
  FindLaterColumns();
  shape_ = LevelShape::For(0, settings_.memtable_bytes);
  is_dense_ = true;
  is_closing_ = false;
  if (!is_read_only()) FitLevels();
  return absl::OkStatus();
}

void Database::FindLaterColumns() {
  const auto find = [this](Column column) {
    const auto index = static_cast<size_t>(column);
    return index < open_.handles.size() ? open_.handles[index] : nullptr;
  };
  bodies_ = find(Column::kBodies);
  log_column_ = find(kLogColumn);
}

// Where that fails the levels stay as they are, until the next time.
void Database::FitLevels() {
  unfitted_bytes_ = 0;
  rocksdb::ColumnFamilyHandle* const records = HandleOf(Column::kRecords);
  const ColumnBytes bytes = ColumnBytes::Of(*open_.db, records);
  const LevelShape shape = LevelShape::For(bytes.tables, settings_.memtable_bytes);
  if (shape == shape_ || !open_.db->SetOptions(records, shape.AsOptions()).ok()) return;
  shape_ = shape;
  open_.pace->set_memtable_bytes(shape.memtable_bytes);
}

void Database::FitCompression() {
  const bool dense = open_.compression->prefers_dense();
  if (dense != is_dense_ &&
      open_.db->SetOptions(HandleOf(Column::kRecords), LastLevelCompression(dense)).ok())
    is_dense_ = dense;
}

bool Database::TakeSnapshot(uint64_t name, std::shared_ptr<ValueLog::Pin> pin) {
  const auto take = [&](rocksdb::DB& db, rocksdb::ColumnFamilyHandle*) {
    std::lock_guard lock(snapshots_mutex_);
    snapshots_[name] = {new rocksdb::ManagedSnapshot(&db),
                        [pin](rocksdb::ManagedSnapshot* snapshot) { delete snapshot; }};
    if (pin != nullptr) pin->Narrow();
    return rocksdb::Status::OK();
  };
  return Read(Column::kRecords, take).ok();
}

void Database::ReleaseSnapshot(uint64_t name) {
  const auto release = [&](rocksdb::DB&, rocksdb::ColumnFamilyHandle*) {
    std::lock_guard lock(snapshots_mutex_);
    snapshots_.erase(name);
    return rocksdb::Status::OK();
  };
  Read(Column::kRecords, release).PermitUncheckedError();
}

void Database::CancelSnapshots() {
  const auto release = [this](rocksdb::DB&, rocksdb::ColumnFamilyHandle*) {
    if (has_snapshots()) {
      Log(LogLevel::kWarning,
          "a backup or export is cancelled, because its snapshot keeps more dead data than the "
          "disk has room left");
    }
    ReleaseSnapshots();
    return rocksdb::Status::OK();
  };
  Read(Column::kRecords, release).PermitUncheckedError();
}

void Database::ReleaseSnapshots() {
  std::lock_guard lock(snapshots_mutex_);
  snapshots_.clear();
}

bool Database::has_snapshots() const {
  std::lock_guard lock(snapshots_mutex_);
  return !snapshots_.empty();
}

std::shared_ptr<rocksdb::ManagedSnapshot> Database::FindSnapshot(uint64_t name) const {
  std::lock_guard lock(snapshots_mutex_);
  const auto found = snapshots_.find(name);
  return found == snapshots_.end() ? nullptr : found->second;
}

rocksdb::Status Database::Write(const rocksdb::WriteOptions& options, rocksdb::WriteBatch* batch) {
  std::lock_guard lock(log_mutex_);
  rocksdb::Status status = failure();
  if (!status.ok()) return status;
  status = open_.db->Write(options, batch);
  open_.errors->Note(status);
  unfitted_bytes_ += batch->GetDataSize();
  open_.pace->NoteCommitted(batch->GetDataSize());
  if (status.ok() &&
      unfitted_bytes_ >= std::min<uint64_t>(kFitEveryBytes, settings_.memtable_bytes)) {
    FitLevels();
    FitCompression();
  }
  return status;
}

rocksdb::Status Database::SyncLog() {
  std::lock_guard lock(log_mutex_);
  rocksdb::Status status = failure();
  if (!status.ok()) return status;
  status = open_.db->SyncWAL();
  open_.errors->Note(status);
  return status;
}

rocksdb::Status Database::RaiseFormat(char format) {
  std::lock_guard lock(log_mutex_);
  rocksdb::Status status = failure();
  if (!status.ok() || (format < kFormatOfValueLog ? has_bodies() : has_value_log())) return status;
  status = kindred::RaiseFormat(&open_, format);
  open_.errors->Note(status);
  if (status.ok()) FindLaterColumns();
  return status;
}

bool Database::TryFlush(Column column) {
  std::lock_guard lock(log_mutex_);
  uint64_t waiting = 0;
  if (is_closing_ || !failure().ok() || HandleOf(column) == nullptr ||
      !open_.db->GetIntProperty(HandleOf(column), rocksdb::DB::Properties::kNumImmutableMemTable,
                                &waiting) ||
      waiting > 0)
    return false;
  rocksdb::FlushOptions options;
  options.wait = false;
  options.allow_write_stall = true;  // or it would wait
  const rocksdb::Status status = open_.db->Flush(options, HandleOf(column));
  if (!status.IsTryAgain()) open_.errors->Note(status);  // TryAgain: writes are stalled
  return status.ok();
}

void Database::PaceDeletions(uint64_t waiting_bytes_max) const {
  if (open_.files == nullptr) return;
  open_.files->SetMaxTrashDBRatio(static_cast<double>(waiting_bytes_max) /
                                  static_cast<double>(open_.files->GetTotalSize() + 1));
  open_.files->SetDeleteRateBytesPerSecond(waiting_bytes_max == 0 ? 0 : kDeletedBytesPerSecond);
}

double Database::Pressure() {
  double pressure = 0;
  for (rocksdb::ColumnFamilyHandle* column : open_.handles) {
    const uint64_t memtable_bytes = column == HandleOf(Column::kRecords) ? shape_.memtable_bytes
                                    : column == bodies_                  ? settings_.memtable_bytes
                                                                         : kSmallMemtableBytes;
    pressure = std::max(pressure, CompactionPressure(*open_.db, column, memtable_bytes));
  }
  return pressure;
}

void Database::OnFailure(std::function<void()> on_failure) {
  std::lock_guard lock(on_failure_mutex_);
  on_failure_ = std::move(on_failure);
}

void Database::SyncBodiesBy(std::function<rocksdb::Status()> sync_bodies) {
  std::lock_guard lock(sync_bodies_mutex_);
  sync_bodies_ = std::move(sync_bodies);
}

rocksdb::Status Database::failure() const {
  if (open_.db == nullptr) return rocksdb::Status::Busy("the database is not open");
  return open_.errors->first();
}

absl::Status Database::Reopen() {
  absl::Status disk = ProbeDiskOrGiveUpReserve(dir_, BytesToOpen(dir_, settings_));
  // A full disk may be full of what RocksDB was writing. It is opened to be read, once, which
  // removes that.
  if (!disk.ok() && !failure().IsNoSpace()) return disk;
  BeginClosing();
  reopening_.store(true, std::memory_order_release);
  std::lock_guard lock(mutex_);
  ReleaseSnapshots();
  CloseDatabase(&open_);
  absl::Status status = OpenNow();
  reopening_.store(false, std::memory_order_release);
  if (status.ok() && !failure().ok()) status = absl::UnavailableError(failure().ToString());
  return status;
}

void Database::BeginClosing() {
  std::lock_guard lock(log_mutex_);
  is_closing_ = true;
  if (open_.db != nullptr) rocksdb::CancelAllBackgroundWork(open_.db.get(), /*wait=*/false);
}

void Database::Close() {
  std::lock_guard lock(mutex_);
  ReleaseSnapshots();
  CloseDatabase(&open_);
}

}  // namespace kindred
