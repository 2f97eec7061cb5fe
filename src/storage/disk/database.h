#ifndef KINDRED_DISK_DATABASE_H_
#define KINDRED_DISK_DATABASE_H_

// The RocksDB of a store, which can be closed and opened again while others read from it.
//
// That is how it gets over an error. RocksDB's own way, DB::Resume, is none for us: it refuses
// after most errors (a quota, a descriptor too few, a failed sync), and after others it may go on
// with the log whose write has failed, where RocksDB 7.8 as Debian builds it runs into an assertion
// and ends the process. So the first error of an open database, be it met by a write, a sync or in
// the background, is the end of all writes to it; it goes on being read. Reopen has RocksDB read
// its logs back into new, synced files, and begin a new log. What was not known to be synced the
// caller writes again, as the old log's pages may be gone after a failed sync.
//
// Threads: Read from any, and within a Read also TryFlush and the const methods; all else from the
// one that writes, and from the owner before it starts and after it has ended. Blocks on the disk.

#include <rocksdb/db.h>
#include <rocksdb/snapshot.h>

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "directory/data_directory.h"
#include "rocks/level_shape.h"
#include "rocks/rocks_options.h"
#include "vlog/place.h"
#include "vlog/value_log.h"

namespace kindred {

class Database {
 public:
  // An error is one sentence for the user.
  static absl::StatusOr<std::unique_ptr<Database>> Open(const std::string& dir,
                                                        const RocksSettings& settings);
  ~Database() { Close(); }

  // `read` is a function of (DB&, ColumnFamilyHandle*) that returns a status, which is passed on.
  // Busy: it is being opened again. NotFound: it lacks the column.
  template <typename Function>
  rocksdb::Status Read(Column column, const Function& read) const {
    if (reopening_.load(std::memory_order_acquire)) return rocksdb::Status::Busy();
    ReaderLock lock(mutex_);
    if (open_.db == nullptr) return rocksdb::Status::Busy();
    rocksdb::ColumnFamilyHandle* const handle = HandleOf(column);
    if (handle == nullptr) return rocksdb::Status::NotFound();
    return read(*open_.db, handle);
  }

  // The disk took no writes when it was opened. REQUIRES: it is called within a Read
  bool is_read_only() const { return open_.lock != nullptr; }

  // Snapshots, by name; from any thread. They go when the database is closed or opened again.
  bool TakeSnapshot(uint64_t name, std::shared_ptr<ValueLog::Pin> pin = nullptr);
  void ReleaseSnapshot(uint64_t name);
  void CancelSnapshots();
  bool has_snapshots() const;
  // Null: there is none. REQUIRES: it is called, and its result dropped, within a Read
  std::shared_ptr<rocksdb::ManagedSnapshot> FindSnapshot(uint64_t name) const;

  rocksdb::Status Write(const rocksdb::WriteOptions& options, rocksdb::WriteBatch* batch);
  rocksdb::Status SyncLog();
  // Raises the directory to format 6 or 7, unless it has that.
  rocksdb::Status RaiseFormat(char format);
  bool has_bodies() const { return bodies_ != nullptr; }
  bool has_value_log() const { return log_column_ != nullptr; }
  // Begins a flush, unless the column has one waiting: more would stall the writes.
  bool TryFlush(Column column);

  // Where the file system discards what it frees, deleting a large file holds up the log's syncs.
  // So files are cut down bit by bit, while no more than this waits for that. 0: they go at once.
  void PaceDeletions(uint64_t waiting_bytes_max) const;
  // The highest of any column, as rocks/write_throttle.h takes it.
  double Pressure();

  // The first error since the database was opened, after which it takes no writes; OK: there was
  // none. `on_failure` is called when one comes, on any thread.
  rocksdb::Status failure() const;
  void OnFailure(std::function<void()> on_failure);
  void NoteFailure(const rocksdb::Status& error) const { open_.errors->Note(error); }
  // It is called before each sync of the log, on any thread, until Close.
  void SyncBodiesBy(std::function<rocksdb::Status()> sync_bodies);

  // Opens it again, if the disk takes as much as that needs. Until it has succeeded, failure() is
  // an error. Where the disk does not take it, the old one goes on being read.
  absl::Status Reopen();

  // For what is written; as long as it is not opened again. Null: it lacks the column.
  rocksdb::ColumnFamilyHandle* HandleOf(Column column) const {
    if (column == kLogColumn) return log_column_;
    return column == Column::kBodies ? bodies_.load() : open_.handles[static_cast<size_t>(column)];
  }
  rocksdb::DB* db() const { return open_.db.get(); }
  const std::string& dir() const { return dir_; }
  BackgroundPace& pace() const { return *open_.pace; }

  // Ends all compactions for good. A long Read has to end soon after.
  void BeginClosing();
  bool is_closing() const { return is_closing_; }
  void Close();

 private:
  Database(const std::string& dir, const RocksSettings& settings)
      : dir_(dir), settings_(settings) {}

  absl::Status OpenNow();
  void ReleaseSnapshots();
  void FindLaterColumns();
  void FitLevels();
  void FitCompression();

  const std::string dir_;
  const RocksSettings settings_;
  Mutex on_failure_mutex_;
  std::function<void()> on_failure_ GUARDED_BY(on_failure_mutex_);
  SharedMutex sync_bodies_mutex_;
  std::function<rocksdb::Status()> sync_bodies_ GUARDED_BY(sync_bodies_mutex_);
  std::atomic<bool> reopening_{false};  // keeps readers from holding a Reopen up for ever
  std::atomic<bool> is_closing_{false};
  // A flush touches the log, so none may begin between a failed write and the note of its error.
  Mutex log_mutex_;
  mutable SharedMutex mutex_;
  OpenDatabase open_;  // written under mutex_, by the writing thread
  // These may come while others read.
  std::atomic<rocksdb::ColumnFamilyHandle*> bodies_{nullptr}, log_column_{nullptr};
  mutable Mutex snapshots_mutex_;
  std::map<uint64_t, std::shared_ptr<rocksdb::ManagedSnapshot>> snapshots_
      GUARDED_BY(snapshots_mutex_);
  // Owned by the writing thread.
  LevelShape shape_;             // of the records
  bool is_dense_ = true;         // their last level's compression
  uint64_t unfitted_bytes_ = 0;  // written since those were looked at
};

}  // namespace kindred

#endif  // KINDRED_DISK_DATABASE_H_
