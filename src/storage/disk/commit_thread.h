#ifndef KINDRED_DISK_COMMIT_THREAD_H_
#define KINDRED_DISK_COMMIT_THREAD_H_

// The one thread that writes to RocksDB. It takes all batches that are queued, writes them as one
// atomic commit, syncs the log once, and announces the sequence up to which everything is durable.
// Bodies go to the value log first (vlog/placer.h), and a commit that has some syncs that too.
// While it syncs the next commit gathers, and goes on doing so for a moment (disk/gathering.h).
//
// What durable means is the setting's choice: with `always` the commit is synced; with `everysec`
// and `no` it has been handed to the operating system, which outlives the process but not the
// power, and is synced within about a second, or after 64 MiB. A commit that changes
// `meta` is synced in any case: a promise about grants or a new actor must not be forgotten.
//
// When the disk fails a commit, or has less than the settings' reserve free, nothing of it is
// announced. The thread says so once, and tries the same commit again every 100 ms, which is
// harmless however much of it has reached the log; when the disk takes it, all goes on. Until then
// durable() stands still and the queue fills up. After an error of RocksDB, also of its work in the
// background, the database is opened again first (disk/database.h), as soon as the disk takes
// writes. What was announced and not synced is kept in memory for that, and is written again. If
// errors come back soon after, the pauses grow, and the disk is called bad; at once if a file is
// damaged, as no pause helps.
//
// Threads: Commit and the const methods from any; Start and Stop from the owner. The listeners are
// called on the commit thread.

#include <rocksdb/db.h>
#include <rocksdb/write_batch.h>

#include <array>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <thread>
#include <vector>

#include "base/mutex.h"
#include "disk/commit_queue.h"
#include "disk/database.h"
#include "disk/freezes.h"
#include "disk/gathering.h"
#include "disk/mending.h"
#include "disk/reclaimer.h"
#include "disk/rewrite.h"
#include "disk/stored_keys.h"
#include "disk/summary_log.h"
#include "rocks/rocks_options.h"
#include "rocks/write_throttle.h"
#include "store/store.h"
#include "vlog/placer.h"

namespace kindred {

struct CommitListeners {
  std::function<void(uint64_t durable)> on_durable;  // once per commit
  // When the disk begins to fail, and when it turns out to be bad.
  std::function<void(const std::string& error)> on_error;
  // After each commit: how long the disk took for it, with the sync if there was one.
  std::function<void(std::chrono::microseconds took, bool synced)> on_written = {};
  // After each sync of the log, with or without a commit: how long it took.
  std::function<void(std::chrono::microseconds took)> on_synced = {};
};

class CommitThread {
 public:
  // The first four outlive the thread.
  CommitThread(Database& database, StoredKeys& stored_keys, Reclaimer& reclaimer, ValueLog& log,
               const RocksSettings& settings, SummaryLogs logs);
  ~CommitThread() { Stop(); }

  // `log_pressure`: see LogReclaimThread::Pressure.
  void Start(CommitListeners listeners, std::function<double()> log_pressure);
  // Writes what is queued, a snapshot of the counts, and syncs; gives up soon if the disk fails.
  void Stop();

  uint64_t Commit(Batch batch) { return queue_.Push(std::move(batch)); }
  // For the reclaimers. Neither waits for room in the queue. The sequence is durable with the work.
  uint64_t Submit(LogWork work);
  bool WriteAgain(std::vector<Rewrite> rewrites);  // see RewriteAll

  uint64_t last_sequence() const { return queue_.last_sequence(); }
  uint64_t durable() const { return durable_.load(std::memory_order_acquire); }
  // Waits until `sequence` is durable. False if that has not happened after `timeout`.
  bool WaitDurable(uint64_t sequence, std::chrono::milliseconds timeout);

  // For the batches that are committed from now on.
  void set_fsync(AppendFsync fsync) { wanted_fsync_ = fsync; }
  bool syncs_always() const { return wanted_fsync_ == AppendFsync::kAlways; }

  Freezes& freezes() { return freezes_; }
  WriteThrottle& throttle() { return throttle_; }

  bool healthy() const { return healthy_.load(std::memory_order_acquire); }
  // It is not, and will not be: RocksDB has met a damaged file.
  bool is_damaged() const { return is_damaged_.load(std::memory_order_acquire); }
  // What the disk says while it fails; empty while it does not.
  std::string error() const;

 private:
  using TimePoint = CommitQueue::TimePoint;

  void Run();
  bool CommitOnce();  // false: the disk failed, and the thread is to stop
  uint64_t AskForCommit();
  bool RaiseFormatFor(const PendingCommit& commit);
  rocksdb::Status AddRewrites(std::span<const Rewrite> rewrites,
                              std::vector<Batch::Change>* changes);
  std::optional<Placed> Prepare(const PendingCommit& commit, bool* sync);
  void BuildBatch(const PendingCommit& commit, std::span<const Batch::Change> changes);
  void KeepHighestFormat(const PendingCommit& commit);
  rocksdb::Status WriteBodies(bool sync);
  bool WriteBatchToDisk(bool sync);
  bool TryUntilDone(const std::function<rocksdb::Status()>& step);
  rocksdb::Status CheckReserve();
  void NoteWritten(bool sync);
  void Throttle(size_t written_bytes);
  void SyncIfDue();
  rocksdb::Status Mend();
  rocksdb::Status WriteUnsynced();
  void Finish();
  void SetHealth(const rocksdb::Status& status);
  void Announce(uint64_t sequence);

  Database& database_;
  StoredKeys& stored_keys_;
  Reclaimer& reclaimer_;
  const RocksSettings settings_;
  CommitQueue queue_;
  Freezes freezes_;
  WriteThrottle throttle_;
  std::atomic<uint64_t> durable_{0};
  std::atomic<AppendFsync> wanted_fsync_{settings_.fsync};
  std::atomic<bool> healthy_{true};
  std::atomic<bool> is_damaged_{false};

  mutable Mutex mutex_;
  std::condition_variable_any announced_;
  std::string error_ GUARDED_BY(mutex_);
  std::vector<LogWork> work_ GUARDED_BY(mutex_);
  std::vector<Rewrite> rewrites_ GUARDED_BY(mutex_);

  // Of the commit thread.
  AppendFsync fsync_ = settings_.fsync;
  CommitListeners listeners_;
  std::function<double()> log_pressure_;
  SummaryLogs logs_;
  Placer placer_;
  bool is_finalized_ = false;           // `meta` has a finalized format
  std::vector<uint64_t> written_keys_;  // hashes of the records that the batch gives a value
  rocksdb::WriteBatch batch_;
  std::string format_;        // the highest that it has written
  size_t expiry_ranges_ = 0;  // deleted since it last had that column flushed
  GatheringBudget gathering_budget_;
  Gathering gathering_;                    // how long the next commit gathers,
  TimePoint gathering_since_{};            // counted from here
  TimePoint sync_due_ = TimePoint::max();  // when what was written without a sync gets one
  bool all_synced_ = true;
  bool is_writing_ = false;                    // batch_
  std::vector<rocksdb::WriteBatch> unsynced_;  // what was announced and is to be synced in a while
  size_t unsynced_bytes_ = 0;
  TimePoint pressure_due_{};     // when the pressure is measured again,
  size_t unmeasured_bytes_ = 0;  // unless much is written before
  TimePoint reserve_due_{};      // when the free space is measured again
  Mending mending_;
  bool called_bad_ = false;  // in what was last said of the disk

  std::thread thread_;  // of the owner
};

}  // namespace kindred

#endif  // KINDRED_DISK_COMMIT_THREAD_H_
