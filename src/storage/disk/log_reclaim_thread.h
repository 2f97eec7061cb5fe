// Gives the space of dead bodies back: it runs the value log's reclaimer (vlog/log_reclaimer.h)
// when and as fast as vlog/log_policy.h says, and deletes the spare files that are too many.
//
// Threads: its own. Start and Stop are the owner's; Pressure and figures are for any.
#ifndef KINDRED_DISK_LOG_RECLAIM_THREAD_H_
#define KINDRED_DISK_LOG_RECLAIM_THREAD_H_

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <set>
#include <thread>

#include "base/mutex.h"
#include "disk/commit_thread.h"
#include "disk/database.h"
#include "vlog/log_policy.h"
#include "vlog/log_reclaimer.h"
#include "vlog/value_log.h"

namespace kindred {

struct ValueLogFigures {
  uint64_t file_bytes = 0;
  uint64_t live_bytes = 0;
  uint64_t dead_bytes = 0;
  uint64_t debt_bytes = 0;   // the dead bytes beyond those that are allowed
  uint64_t moved_bytes = 0;  // since the start
};

class LogReclaimThread {
 public:
  // The references outlive it.
  struct Deps {
    Database& database;
    ValueLog& log;
    CommitThread& commits;
    uint64_t memtable_bytes;
    std::function<LogPolicy::Space()> space;
    std::function<void(const rocksdb::Status&)> on_damage;
  };

  explicit LogReclaimThread(Deps deps);
  ~LogReclaimThread() { Stop(); }

  void Start();
  void Stop();
  // As rocks/write_throttle.h takes it. It goes on rising while a step waits for a slow disk.
  double Pressure();
  ValueLogFigures figures() const;

 private:
  using Clock = std::chrono::steady_clock;

  struct Submitted {
    uint64_t sequence = 0;
    uint64_t emptied = 0;     // the segment that it frees, if any
    bool needs_next = false;  // commit; see Placer::RemoveEmptied
  };

  void Run();
  bool Sleep(Clock::duration time);  // false: it is to stop
  void Measure() REQUIRES(mutex_);
  void Plan();
  void DropDebt();
  // These return how long to rest.
  Clock::duration Reclaim();
  Clock::duration Step();
  std::optional<Clock::duration> DeleteSurplus();  // nothing: there was none
  void Submit(LogWork work);
  void AwaitSubmitted(size_t left);

  const Deps deps_;

  mutable Mutex mutex_;
  std::condition_variable_any stopped_;
  bool stops_ GUARDED_BY(mutex_) = false;
  ValueLogFigures figures_ GUARDED_BY(mutex_);
  LogPolicy policy_ GUARDED_BY(mutex_);
  LogPolicy::Space space_ GUARDED_BY(mutex_);
  Clock::time_point measure_at_ GUARDED_BY(mutex_);
  uint64_t moved_bytes_ GUARDED_BY(mutex_) = 0;
  std::atomic<uint64_t> deleting_bytes_{0};  // that are left of a file which is being deleted

  // Of its thread.
  LogReclaimer reclaimer_;
  ValueLog::Segment victim_;  // as it was chosen
  double urgency_ = 0;        // these four as of the last Plan
  bool is_idle_ = false;
  uint64_t spare_bytes_kept_ = 0;
  bool paces_deletions_ = false;
  Clock::time_point measure_space_at_;
  std::deque<Submitted> submitted_;  // and not known to be durable
  bool is_short_of_room_ = false;
  uint64_t deleting_ = 0;
  std::set<uint64_t> passed_over_;  // victims that have failed, until
  Clock::time_point retry_at_;
  size_t removed_ = 0;  // listings of segments, since their column was flushed

  std::thread thread_;  // of the owner
};

}  // namespace kindred

#endif  // KINDRED_DISK_LOG_RECLAIM_THREAD_H_
