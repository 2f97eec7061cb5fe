// Keeps the target up to date for as long as the connections last. It listens for changes first,
// and then compares all keys, so a write is either read by that pass or heard of afterwards. Pages
// of a pass and changed keys take turns. Each gap in the changes is followed by another pass.
//
// After an error it is of no use. The main thread. Times are those of SteadyTimeMs.
#ifndef KINDRED_MIRROR_MIRROR_H_
#define KINDRED_MIRROR_MIRROR_H_

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "mirror/change_listener.h"
#include "mirror/copy_scheduler.h"
#include "mirror/full_pass.h"

namespace kindred {

class Mirror {
 public:
  Mirror(SourceCluster& cluster, const Connector& connect_target, uint64_t bytes_per_s,
         LagDisplay& display, const IsCancelled& is_interrupted);
  ~Mirror() { tasks_.Join(); }

  absl::Status Start(TargetClaim& claim);
  // One pass over all databases, with its large keys. Returns the number of keys. Unless it is the
  // last, it leaves out those that DBSIZE calls empty, which may be wrong while nodes fail.
  absl::StatusOr<int64_t> CopyAll(bool is_last);
  absl::Status FollowUntil(const std::function<bool()>& is_done);
  // Copies what changes until `more_ms` from now. It makes no pass.
  absl::Status CatchUp(uint64_t more_ms);

  // While it is on, a change that no expiry can explain ends each of the three early.
  void ExpectQuiet(bool is_on);
  bool has_seen_write() const { return has_seen_write_; }

  // The error of another thread, if that has cancelled the call which returned `status`.
  absl::Status CauseOf(const absl::Status& status) const;

  RetryingClient& source() { return source_; }
  RedisTarget& target() { return target_; }
  const Omissions& omissions() const { return omissions_; }
  const DatabaseSet& databases() const { return databases_; }

 private:
  absl::Status RunUntil(const std::function<bool()>& is_done);
  absl::Status Step();
  void NoteGaps(const SourceChanges& changes);
  absl::Status CopyChanged(const std::vector<std::string>& names);
  absl::Status LookForWrites(int64_t db, const std::vector<std::string>& names);
  void BeginPass(DatabaseSet databases, CopyCause cause);
  absl::Status ContinuePass();
  absl::Status CopyFunctions();
  void ShowLag();

  SourceCluster& cluster_;
  LagDisplay& display_;
  TaskGroup tasks_;
  RetryingClient source_;
  RedisTarget target_;
  Omissions omissions_;
  ChangeListener listener_;
  CopyScheduler scheduler_;

  DatabaseSet databases_;  // in which either side has had keys
  uint64_t current_ms_;    // changes of small keys from before are in the target
  DatabaseSet stale_;      // These need a pass that has not begun yet.
  uint64_t stale_since_ms_ = UINT64_MAX;
  FullPass pass_;
  CopyCause pass_cause_ = CopyCause::kComparison;
  uint64_t pass_since_ms_ = 0;  // of the oldest change that it may bring
  uint64_t pass_begun_ms_ = 0;
  uint64_t next_pass_ms_ = 0;
  uint64_t next_check_ms_ = 0;
  uint64_t last_gap_ms_ = 0;
  bool expects_quiet_ = false;
  bool has_seen_write_ = false;
};

}  // namespace kindred

#endif  // KINDRED_MIRROR_MIRROR_H_
