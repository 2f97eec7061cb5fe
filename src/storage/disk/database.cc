#include "disk/database.h"

#include <rocksdb/convenience.h>

#include <algorithm>
#include <mutex>
#include <utility>

#include "disk/reserve.h"
#include "rocks/properties.h"
#include "rocks/write_throttle.h"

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
  auto opened = OpenDataDirectory(dir_, settings_, [this] {
    std::lock_guard lock(on_failure_mutex_);
    if (on_failure_) on_failure_();
  });
  if (!opened.ok()) return opened.status();
  open_ = *std::move(opened);
  bodies_ = open_.handles.size() == kColumns ? open_.handles.back() : nullptr;
  shape_ = LevelShape::For(0, settings_.memtable_bytes);
  is_dense_ = true;
  is_closing_ = false;
  if (!is_read_only()) FitLevels();
  return absl::OkStatus();
}

// Where that fails the levels stay as they are, until the next time.
void Database::FitLevels() {
  unfitted_bytes_ = 0;
  rocksdb::ColumnFamilyHandle* const records = HandleOf(Column::kRecords);
  const ColumnBytes bytes = ColumnBytes::Of(*open_.db, records);
  const LevelShape shape = LevelShape::For(bytes.tables, settings_.memtable_bytes, bytes.blobs);
  if (shape == shape_ || !open_.db->SetOptions(records, shape.AsOptions()).ok()) return;
  shape_ = shape;
  open_.pace->set_memtable_bytes(shape.memtable_bytes);
}

// Beside blobs, tables take little space and are rewritten often.
void Database::FitCompression() {
  const bool dense = !shape_.is_for_blobs && open_.compression->prefers_dense();
  if (dense != is_dense_ &&
      open_.db->SetOptions(HandleOf(Column::kRecords), LastLevelCompression(dense)).ok())
    is_dense_ = dense;
}

bool Database::TakeSnapshot(uint64_t name) {
  const auto take = [&](rocksdb::DB& db, rocksdb::ColumnFamilyHandle*) {
    std::lock_guard lock(snapshots_mutex_);
    snapshots_[name] = std::make_shared<rocksdb::ManagedSnapshot>(&db);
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

rocksdb::Status Database::AddBodies() {
  std::lock_guard lock(log_mutex_);
  rocksdb::Status status = failure();
  if (!status.ok() || has_bodies()) return status;
  status = AddBodiesColumn(&open_);
  open_.errors->Note(status);
  if (status.ok()) bodies_ = open_.handles.back();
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
