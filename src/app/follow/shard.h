#ifndef KINDRED_FOLLOW_SHARD_H_
#define KINDRED_FOLLOW_SHARD_H_

// The import of one master: its thread's state, and what it tells the main thread.

#include <cstdint>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "base/mutex.h"
#include "follow/pipeline.h"
#include "follow/source.h"

namespace kindred {

struct ShardStatus {
  enum class Phase : uint8_t { kCopying, kFollowing, kScanning };

  HostAndPort address;  // of the master; the main thread updates it after a failover
  Phase phase = Phase::kCopying;
  uint64_t keys = 0;        // of the latest copy
  double copied_share = 0;  // of that copy; 0: only `keys` tells
  uint64_t writes = 0;      // applied from the stream
  std::string run_id;       // of the server that the offsets belong to
  int64_t applied_offset = 0;
  int64_t written_offset = 0;  // of the last write that an expiry cannot explain
  uint64_t scans_begun = 0;
  uint64_t last_whole_scan = 0;
  uint64_t scan_ms = 0;            // that it took
  std::vector<std::string> notes;  // for the user, not yet printed
  bool has_ended = false;
  absl::Status result;  // Aborted: the source has been resharded
};

struct ShardSettings {
  size_t index = 0;
  SlotSet slots;
  bool follows = false;  // else it makes one copy, and keeps no state in the target
  bool scans = false;    // in the place of PSYNC
  bool skip_unknown = false;
  uint64_t bytes_per_s = 0;
  Connector connect_target;
  IsCancelled is_cancelled;
};

// Any thread; one lock.
class Shard {
 public:
  // `source` outlives it.
  Shard(ShardSettings settings, const RedisSource& source, HostAndPort address)
      : settings_(std::move(settings)), source_(source) {
    status_.address = std::move(address);
  }

  const ShardSettings& settings() const { return settings_; }
  absl::StatusOr<RedisClient> ConnectToMaster() const { return source_.Connect(status().address); }

  ShardStatus status() const {
    std::lock_guard lock(mutex_);
    return status_;
  }
  template <typename Change>
  auto Update(const Change& change) {
    std::lock_guard lock(mutex_);
    return change(status_);
  }
  void Note(std::string_view text) {
    Update([text](ShardStatus& status) { status.notes.emplace_back(text); });
  }
  // Empty unless what the target rejects is to be skipped.
  RetryingClient::OnRejected NoteSkipped() {
    if (!settings_.skip_unknown) return nullptr;
    return [this](std::string_view sentence) { Note("skipped: " + std::string(sentence)); };
  }
  // The same for the outcome of one command.
  absl::Status SkipIfRejected(const absl::Status& status) {
    if (!settings_.skip_unknown || !absl::IsInvalidArgument(status)) return status;
    NoteSkipped()(std::string(status.message()));
    return absl::OkStatus();
  }

 private:
  const ShardSettings settings_;
  const RedisSource& source_;
  mutable Mutex mutex_;
  ShardStatus status_ GUARDED_BY(mutex_);
};

}  // namespace kindred

#endif  // KINDRED_FOLLOW_SHARD_H_
