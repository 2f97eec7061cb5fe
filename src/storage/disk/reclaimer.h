// Gives the space of dead entries in RocksDB back to the file system, and empties the blob files of
// earlier formats. The value log has a reclaimer of its own.
//
// RocksDB learns that a value is dead only when a compaction meets it together with what replaces
// it. On an idle node that never happens, and a few megabytes of deletions can stand for hundreds
// of gigabytes. So batches report what they make dead. When that is more than
// rocks/garbage_policy.h allows, a pass (disk/reclaim_pass.h) merges the levels. Reports are
// estimates: each merge replaces them by RocksDB's own count. Until then their sums are stored, so
// that a restart does not forget them:
//
//   meta  dead-bytes -> u8(1) records:u64 bodies:u64
//
// After the merge, a pass has the live values of some blob files written again (disk/live_blobs.h),
// and the next merge deletes those files. Before format 7 it takes the files with the most garbage.
// In format 7 the values go to the value log, and passes go on until no blob file is left. That is
// the *migration*. It has no state of its own, so a crash loses at most one merge.
//
// It pauses while the store has a snapshot, which would keep the old values anyway. With enough
// room it also waits for the end of a large deletion, or it would copy what is about to die.
//
// Threads: its own. Start, Stop and RunOnce are the owner's; all else is for any.
#ifndef KINDRED_DISK_RECLAIMER_H_
#define KINDRED_DISK_RECLAIMER_H_

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <optional>
#include <thread>
#include <vector>

#include "base/mutex.h"
#include "disk/database.h"
#include "disk/rewrite.h"
#include "rocks/garbage_policy.h"
#include "rocks/properties.h"
#include "store/batch.h"
#include "vlog/value_log.h"

namespace kindred {

class Reclaimer {
 public:
  // `database` and `log` outlive it; without a value log that may be null. `free_bytes` measures
  // the disk.
  Reclaimer(Database& database, ValueLog* log, const RocksSettings& settings,
            std::function<uint64_t()> free_bytes, RewriteAll rewrite);
  ~Reclaimer() { Stop(); }

  void Start();
  // Waits for the step that runs, which Database::BeginClosing cuts short.
  void Stop();

  enum class Outcome { kNothingDue, kDone, kFailed };
  // One pass, if one is due. Its thread calls this over and over.
  Outcome RunOnce(bool is_idle);

  // Of batches that have been written.
  void Report(const DeadBytes& dead);
  // Adds the sums to the commit that will make `dead` more bytes dead, if they have changed by much
  // or it `is_last`. For the commit thread.
  void AppendSums(const DeadBytes& dead, bool is_last, rocksdb::WriteBatch* batch);
  // More may be dead than was reported. It merges the levels if that costs little.
  void Suspect() { is_suspected_ = true; }

  // With less than this free the disk is full. Blocks on the disk.
  uint64_t FreeBytesNeeded() const;
  uint64_t dead_bytes() const { return dead_bytes_; }
  // The dead bytes beyond those that are allowed.
  uint64_t overdue_bytes() const { return overdue_bytes_; }
  uint64_t relocated_bytes() const { return relocated_bytes_; }
  // Of the files that the migration has yet to delete. 0 before format 7.
  uint64_t bytes_to_migrate() const { return database_.has_value_log() ? old_bytes_.load() : 0; }
  // As rocks/write_throttle.h takes it.
  double pressure() const { return pressure_; }

 private:
  using Clock = std::chrono::steady_clock;

  // Records or bodies. They share one allowance, and a pass takes the one with more dead bytes.
  struct Values {
    const Column column;
    std::atomic<uint64_t> reported{0};  // it only grows
    std::atomic<uint64_t> merged{0};    // of those bytes
    uint64_t stored = 0;                // their difference; of the commit thread
    // Of the reclaimer's thread.
    ColumnBytes bytes = {};
    uint64_t dead = 0;
    uint64_t merged_garbage = 0;  // what the last pass has left
    uint64_t pending = 0;         // of the dead bytes, those that go with the next merge
    bool owes_merge = false;      // whatever was reported
    bool migrates = false;
  };

  void LoadSums();
  void Run();
  bool Sleep(Clock::duration time);  // false: it is to stop
  Outcome ReclaimIfDue();
  bool AwaitsDeletion();
  uint64_t DeadHintBytes() const;
  bool AreHintsDue() const;
  bool MergeLevels(Column column);
  bool ReclaimValues(Values& values);
  bool ReclaimHints();
  bool Relocate(Values& values, const std::vector<rocksdb::BlobMetaData>& files);
  void RestAfter(Clock::duration work);
  void FreeLogs();
  void Measure();
  void MeasureMigration();
  void DropDebt();
  std::optional<uint64_t> BeforeStep(bool waits);

  Database& database_;
  ValueLog* const log_;
  const RocksSettings settings_;
  const std::function<uint64_t()> free_bytes_;
  const RewriteAll rewrite_;

  Values records_{Column::kRecords}, bodies_{Column::kBodies};
  // Since the start; they only grow.
  std::atomic<uint64_t> reported_hints_{0}, relocated_bytes_{0};
  std::atomic<uint64_t> dead_bytes_{0}, overdue_bytes_{0}, scratch_bytes_kept_{0};
  std::atomic<uint64_t> old_bytes_{0};  // of blob files, and all else of the column `bodies`
  std::atomic<double> pressure_{0};
  std::atomic<bool> is_suspected_{true};  // as the last process may have suspected it

  Mutex mutex_;
  std::condition_variable_any stopped_;
  bool stops_ GUARDED_BY(mutex_) = false;

  // Of its thread.
  GarbagePolicy policy_;
  bool is_running_ = false;
  ColumnBytes hints_;
  uint64_t merged_hints_ = 0;   // of the reported bytes
  uint64_t scratch_bytes_ = 0;  // that a pass may write
  bool is_migrating_ = false;   // as the log has been told
  bool has_told_unreadable_ = false;
  uint64_t lowest_bytes_ = UINT64_MAX;  // of the records, since a pass has been due
  uint64_t debt_bytes_ = 0;
  bool is_shrinking_ = false;  // far more has died than was written, up to these two counts
  uint64_t sampled_dead_ = 0, sampled_written_ = 0;

  std::thread thread_;  // of the owner
};

}  // namespace kindred

#endif  // KINDRED_DISK_RECLAIMER_H_
