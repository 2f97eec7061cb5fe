// Keeps the target up to date for as long as the connections last. It listens for changes first,
// and then compares all keys, so a write is either read by that pass or heard of afterwards. Pages
// of a pass and changed keys take turns. Each gap in the changes is followed by another pass.
//
// After an error it is of no use. The main thread. Times are those of SteadyTimeMs.
#ifndef KINDRED_MIRROR_MIRROR_H_
#define KINDRED_MIRROR_MIRROR_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "mirror/change_listener.h"
#include "mirror/copy_scheduler.h"
#include "mirror/full_pass.h"

namespace kindred {

class Mirror {
 public:
  struct Options {
    uint64_t bytes_per_s = 0;
    bool verifies = false;  // during the switch-over
  };

  Mirror(SourceCluster& cluster, RedisSource& target, const Options& options, LagDisplay& display,
         const IsCancelled& is_interrupted);
  Mirror(const Mirror&) = delete;
  Mirror& operator=(const Mirror&) = delete;
  ~Mirror() { tasks_.Join(); }

  absl::Status Start(TargetClaim& claim);
  // The first pass, with its large keys. Returns the number of keys.
  absl::StatusOr<int64_t> CopyAll();
  absl::Status FollowUntil(const std::function<bool()>& is_done);
  // Does all that can be done before writes stop. Busy large keys are left for afterwards.
  absl::Status PrepareSwitchOver();
  // Copies what changes until `more_ms` from now. It begins no pass.
  absl::Status CatchUp(uint64_t more_ms);
  // The copy is then exact, if no write is acknowledged from the call on.
  absl::Status Complete();
  // How long that would take now, and why if it is long.
  std::string SwitchOverEstimate();

  // While it is on, a change that no expiry can explain ends each of the calls above early.
  void ExpectQuiet(bool is_on);
  bool has_seen_write() const { return has_seen_write_; }
  // The error of another thread, if that has cancelled the call which returned `status`.
  absl::Status CauseOf(const absl::Status& status) const;

  RetryingClient& source() { return source_; }
  RedisTarget& target() { return target_; }
  const Omissions& omissions() const { return omissions_; }

 private:
  absl::Status RunUntil(const std::function<bool()>& is_done);
  absl::Status Step();
  void NoteGaps(const SourceChanges& changes);
  absl::Status CopyChanged(const std::vector<DatabaseKey>& keys);
  absl::Status LookForWrites(int64_t db, const std::vector<std::string>& names);
  absl::Status BeginPass();
  absl::Status ContinuePass();
  absl::Status EndPass();
  absl::Status CopyFunctions();
  absl::Status CopyFunctionsTo(size_t master, const std::map<std::string, std::string>& wanted);
  void ShowLag();

  const Options options_;
  SourceCluster& cluster_;
  LagDisplay& display_;
  TaskGroup tasks_;
  RetryingClient source_;
  RedisTarget target_;
  Omissions omissions_;
  ChangeListener listener_;
  CopyScheduler scheduler_;
  uint64_t current_ms_;             // changes of small keys from before are in the target
  std::optional<uint64_t> gap_ms_;  // since when a pass is needed that has not begun yet
  bool is_gap_open_ = false;
  FullPass pass_;
  uint64_t pass_since_ms_ = 0;  // of the oldest change that it may bring
  uint64_t pass_begun_ms_ = 0;
  uint64_t bytes_before_pass_ = 0;
  std::optional<uint64_t> pass_took_ms_;  // the last whole one
  uint64_t next_pass_ms_ = 0;
  uint64_t next_check_ms_ = 0;
  uint64_t last_gap_ms_ = 0;
  bool expects_quiet_ = false;
  bool has_seen_write_ = false;
};

}  // namespace kindred

#endif  // KINDRED_MIRROR_MIRROR_H_
