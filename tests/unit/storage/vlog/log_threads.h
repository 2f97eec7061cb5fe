// The two threads that drive the value log, cut into steps between which all others may run. They
// make their calls in the order of disk/commit_thread.cc and disk/log_reclaim_thread.cc.
#ifndef KINDRED_TESTS_UNIT_VLOG_LOG_THREADS_H_
#define KINDRED_TESTS_UNIT_VLOG_LOG_THREADS_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tests/unit/storage/vlog/fake_database.h"
#include "vlog/log_policy.h"
#include "vlog/log_reclaimer.h"
#include "vlog/placer.h"
#include "vlog/value_log.h"

namespace kindred {

inline SegmentTable StoredTable(const FakeIndex& index) {
  SegmentTable table;
  SegmentTable::Decode(index.At(Column::kMeta, "segments"), &table);
  return table;
}

class FakeCommitThread {
 public:
  struct Listeners {
    std::function<Batch()> take;
    std::function<void(const Placed&)> on_bodies_written;  // once for each commit
    std::function<void()> on_reopening;
  };

  FakeCommitThread(FakeDatabase& database, ValueLog& log, size_t unsynced_bytes_max,
                   Listeners listeners)
      : database_(database),
        log_(log),
        placer_(log, unsynced_bytes_max),
        listeners_(std::move(listeners)),
        table_(StoredTable(database.index())) {
    database.SyncBodiesBy([this] { return placer_.SyncWritten(); });
  }

  // `sync`: of a commit that begins with this step.
  void Step(bool sync) {
    if (next_ == Next::kAnnounce) return Announce();
    if (is_mending()) return Mend();
    if (next_ == Next::kPrepare) return Prepare(sync);
    if (next_ == Next::kWriteBodies && WriteBodies(sync_)) {
      if (!std::exchange(are_bodies_written_, true)) listeners_.on_bodies_written(placed_);
      next_ = Next::kWriteBatch;
    } else if (next_ == Next::kWriteBatch && database_.Write(batch_, sync_)) {
      NoteWritten(sync_);
      next_ = Next::kAnnounce;
    }
  }

  // As `everysec` does once a second.
  void SyncIfIdle() {
    if (is_idle() && WriteBodies(/*sync=*/true) && database_.SyncLog()) NoteWritten(true);
  }

  uint64_t Submit(LogWork work) {
    work_.push_back(std::move(work));
    return ++submitted_;
  }
  bool IsDurable(uint64_t submitted) const { return durable_ >= submitted; }
  bool is_mending() const { return database_.has_failed() || mending_ != Mending::kNot; }
  bool is_reopened() const { return mending_ == Mending::kWriteUnsynced; }
  bool is_idle() const { return next_ == Next::kPrepare && !is_mending(); }

 private:
  enum class Next { kPrepare, kWriteBodies, kWriteBatch, kAnnounce };
  enum class Mending { kNot, kReopen, kWriteUnsynced };

  void Prepare(bool sync) {
    const Batch taken = listeners_.take();
    std::vector<Batch::Change> changes;
    for (size_t i = 0; i < taken.size(); ++i) changes.push_back(taken[i]);
    const std::vector<LogWork> work = std::exchange(work_, {});
    taken_ = submitted_;
    placer_.LookUp(database_.index(), changes, work).IgnoreError();
    placed_ = placer_.Place(&changes, work);
    sync_ = sync || placed_.needs_sync;
    batch_ = {{}, sync_ ? "" : placed_.note, unsynced_.empty()};
    for (const Batch::Change& change : changes) batch_.Add(change);
    for (size_t i = 0; i < placed_.entries.size(); ++i) batch_.Add(placed_.entries[i]);
    for (const SegmentChange& change : placed_.changes) table_.Apply(change);
    batch_.Add({Column::kMeta, Batch::What::kPut, "segments", table_.Encode()});
    are_bodies_written_ = false;
    next_ = Next::kWriteBodies;
  }

  bool WriteBodies(bool sync) {
    const bool is_written = placer_.Write(sync).ok();
    if (!is_written) database_.NoteFailure();
    return is_written;
  }

  void NoteWritten(bool sync) { sync ? unsynced_.clear() : unsynced_.push_back(batch_); }

  void Announce() {
    placer_.OnCommitted(placed_, sync_);
    durable_ = taken_;
    next_ = Next::kPrepare;
  }

  void Mend() {
    switch (std::exchange(mending_, Mending::kNot)) {
      case Mending::kNot:
        placer_.OnMending();
        WriteBodies(/*sync=*/true);
        mending_ = Mending::kReopen;
        break;
      case Mending::kReopen:
        listeners_.on_reopening();
        database_.LoseUnsynced();
        if (database_.Open(log_.files(), log_.rules())) mending_ = Mending::kWriteUnsynced;
        break;
      case Mending::kWriteUnsynced:
        if (WriteBodies(/*sync=*/true)) WriteUnsynced();
        placer_.OnMending();
        if (next_ == Next::kWriteBatch) next_ = Next::kWriteBodies;
        break;
    }
  }

  void WriteUnsynced() {
    if (unsynced_.empty()) return;
    FakeCommit all{{}, unsynced_.front().note, unsynced_.front().all_synced_before};
    const auto join = [&](const FakeCommit& each) {
      all.changes.insert(all.changes.end(), each.changes.begin(), each.changes.end());
    };
    std::ranges::for_each(unsynced_, join);
    if (next_ != Next::kPrepare) join(batch_);
    if (database_.Write(all, /*sync=*/true)) NoteWritten(true);
  }

  FakeDatabase& database_;
  ValueLog& log_;
  Placer placer_;
  const Listeners listeners_;
  SegmentTable table_;
  std::vector<LogWork> work_;
  uint64_t submitted_ = 0, taken_ = 0, durable_ = 0;
  Next next_ = Next::kPrepare;
  Mending mending_ = Mending::kNot;
  Placed placed_;
  FakeCommit batch_;
  bool sync_ = false;
  bool are_bodies_written_ = false;
  std::vector<FakeCommit> unsynced_;
};

class FakeReclaimThread {
 public:
  FakeReclaimThread(ValueLog& log, FakeCommitThread& commits, uint64_t unit_bytes)
      : log_(log), commits_(commits), policy_(unit_bytes), reclaimer_(log) {}

  void Measure(uint64_t free_bytes, LogPolicy::TimePoint now) {
    const uint64_t needed = std::min(free_bytes, 2 * log_.segment_bytes());
    policy_.Update(log_.Look(), {free_bytes - needed, free_bytes}, moved_bytes_, now);
  }

  // The next step is prepared while the last one waits for its commit.
  absl::Status Step(BodyIndex& index, uint64_t bytes) {
    if (prepared_.has_value() || reclaimer_.victim() == 0) {
      if (!commits_.IsDurable(submitted_)) return {};
      prepared_.has_value() ? SubmitPrepared() : Begin(policy_.ChooseVictim(passed_over_));
      return {};
    }
    const uint64_t victim = reclaimer_.victim();
    LogWork work;
    absl::Status status = reclaimer_.Step(index, bytes, &work);
    for (const LogWork::Move& move : work.moves) moved_bytes_ += move.to.bytes;
    if (!work.empty()) prepared_ = std::move(work);
    if (!status.ok()) passed_over_.insert(victim);
    return status;
  }

  // REQUIRES: is_idle()
  void Begin(const ValueLog::Segment& victim) {
    if (victim.is_open) {
      prepared_ = reclaimer_.SealAll();
    } else if (victim.number != 0) {
      reclaimer_.Begin(victim);
    }
  }

  // False: there was nothing to delete.
  bool DeleteSurplus(uint64_t cut_bytes) {
    if (deleting_.number == 0)
      deleting_ = log_.TakeSurplus(policy_.SpareBytesKept(log_.segment_bytes()));
    if (deleting_.number == 0) return false;
    deleting_.bytes -= std::min(deleting_.bytes, cut_bytes);
    log_.files().Truncate(deleting_.number, deleting_.bytes);
    if (deleting_.bytes == 0) deleting_ = {};
    return true;
  }

  void RetryVictims() { passed_over_.clear(); }
  bool is_idle() const { return reclaimer_.victim() == 0 && !prepared_.has_value() && !waits(); }
  bool waits() const { return !commits_.IsDurable(submitted_); }
  const LogPolicy& policy() const { return policy_; }
  uint64_t moved_bytes() const { return moved_bytes_; }

 private:
  // An emptied segment takes a second commit.
  void SubmitPrepared() {
    const bool is_emptied = !prepared_->emptied.empty();
    submitted_ = commits_.Submit(*std::exchange(prepared_, {}));
    if (is_emptied) prepared_.emplace();
  }

  ValueLog& log_;
  FakeCommitThread& commits_;
  LogPolicy policy_;
  LogReclaimer reclaimer_;
  std::optional<LogWork> prepared_;
  uint64_t submitted_ = 0;
  uint64_t moved_bytes_ = 0;
  ValueLog::Segment deleting_;
  std::set<uint64_t> passed_over_;
};

}  // namespace kindred

#endif  // KINDRED_TESTS_UNIT_VLOG_LOG_THREADS_H_
