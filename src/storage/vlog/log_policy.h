// When the value log is reclaimed, which segment goes next, and how far that may fall behind.
//
// The shares of the live data add up to a half: three eighths are dead before reclaiming starts,
// the log may grow by a twelfth while it runs, and open and spare segments take the rest. Random
// overwrites then move a little less than one body for each that is written.
//
// A plain value; time is an input.
#ifndef KINDRED_VLOG_LOG_POLICY_H_
#define KINDRED_VLOG_LOG_POLICY_H_

#include <chrono>
#include <cstdint>
#include <set>

#include "vlog/value_log.h"

namespace kindred {

class LogPolicy {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  // All constant amounts are multiples of `unit_bytes`, the size of a memtable.
  explicit LogPolicy(uint64_t unit_bytes) : unit_bytes_(unit_bytes) {}

  struct Space {
    uint64_t room_bytes = 0;     // that clients may still write
    uint64_t scratch_bytes = 0;  // that the reclaimer may
  };
  // `moved_bytes`: by the reclaimer since the start.
  void Update(ValueLog::Survey survey, Space space, uint64_t moved_bytes, TimePoint now);

  // The number 0: none is due. An open one has to be sealed first.
  ValueLog::Segment ChooseVictim(const std::set<uint64_t>& passed_over);
  // Snapshots keep more dead bytes than the disk has room left.
  bool PinsTooMuch() const;
  uint64_t SpareBytesKept(uint64_t segment_bytes) const;
  // Whether files are cut down bit by bit: a file system may discard their blocks at once.
  bool PacesDeletions() const;

  const ValueLog::Survey& survey() const { return survey_; }
  bool is_idle() const { return is_idle_; }
  uint64_t overdue_bytes() const { return overdue_bytes_; }
  // Both go from 0 to 1. First the reclaimer rests less, then writers slow down.
  double Urgency() const;
  double Pressure() const;
  // It would not help to slow writers down.
  void DropDebt() { lowest_bytes_ = UINT64_MAX, debt_bytes_ = 0; }

 private:
  void WatchTurnover(uint64_t moved_bytes, TimePoint now);
  uint64_t AllowedBytes() const;
  uint64_t DebtBytesMax() const { return survey_.live_bytes / 12 + 8 * unit_bytes_; }
  uint64_t TrashBytesMax() const { return survey_.live_bytes / 32 + 8 * unit_bytes_; }

  const uint64_t unit_bytes_;
  ValueLog::Survey survey_;
  Space space_;
  ValueLog::Segment victim_;  // as it was chosen
  uint64_t overdue_bytes_ = 0;
  uint64_t lowest_bytes_ = UINT64_MAX;  // of the log, since reclaiming has been due
  uint64_t debt_bytes_ = 0;             // by which it has grown since
  uint64_t unpinned_bytes_ = 0;         // that were dead when it last had no snapshot
  uint64_t sampled_live_ = 0, sampled_written_ = 0;
  TimePoint idle_at_;
  bool is_idle_ = false;       // little was written or has died lately
  bool is_shrinking_ = false;  // far more has died than was written
};

}  // namespace kindred

#endif  // KINDRED_VLOG_LOG_POLICY_H_
