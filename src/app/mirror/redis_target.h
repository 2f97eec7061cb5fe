// A connection to the Redis or Valkey that an export writes. Until the switch-over, the key
// kindred:export of database 0 says that all data there belongs to an export:
//
//   marker := run " " attempt (" " node id)*        a later run has a greater number
//
// Each write is a transaction that runs only if the marker is unchanged. That fences off an
// earlier run, and what an earlier connection still has on its way.
//
// Nothing is retried, because a target that has restarted may have lost any write. An error that
// may pass is Aborted. One thread.
#ifndef KINDRED_MIRROR_REDIS_TARGET_H_
#define KINDRED_MIRROR_REDIS_TARGET_H_

#include <array>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "follow/pipeline.h"

namespace kindred {

inline constexpr const char* kExportMarkerKey = "kindred:export";
// Large values are built under these names, one for each thread.
inline constexpr std::array kExportScratchKeys = {"kindred:export:0", "kindred:export:1"};

bool IsExportKey(std::string_view key);

struct TargetFacts {
  int64_t databases = 1;  // at most as many as Kindred has
  size_t argument_bytes_max = size_t{512} << 20;
  int64_t evicted_keys = 0;
  bool is_valkey = false;
  bool has_field_expiry = false;
  bool has_stream_state = false;  // idempotent producers, and entries that XNACK has released
};

// One run's claim to the target, which outlasts its connections.
struct TargetClaim {
  bool may_replace = false;  // other data; only at the first attempt
  int64_t run = 0;           // 0: it has not had the target yet
  int64_t attempts = 0;
};

class RedisTarget {
 public:
  RedisTarget(Connector connect, IsCancelled is_cancelled);

  // Refuses a server that cannot be a target. It comes before all other calls.
  absl::Status Survey();
  // Sets the marker, if the target is empty, holds a copy of these nodes, or may be replaced.
  absl::Status Claim(const std::set<std::string>& node_ids, TargetClaim& claim);
  // Another connection under the same marker. Any thread, after Claim.
  RedisTarget Clone() const;
  // Fails if the marker has changed, or if keys were evicted.
  absl::Status Check();
  // Deletes the export's own keys.
  absl::Status Release();

  // Returns for each command why it was rejected, or an empty text. InvalidArgument: none has run,
  // because one is unknown or too large.
  absl::StatusOr<std::vector<std::string>> TryWrite(int64_t db, std::vector<CommandWords> commands);
  // Here any rejection is an InvalidArgument.
  absl::Status Write(int64_t db, std::vector<CommandWords> commands);

  absl::StatusOr<std::map<int64_t, int64_t>> KeyCounts();  // by database
  RetryingClient& reader() { return client_; }
  const TargetFacts& facts() const { return facts_; }

 private:
  absl::Status ReadLimits();
  absl::Status CheckIsEmpty();
  absl::Status CheckMayTake(const std::set<std::string>& node_ids, const TargetClaim& claim);
  absl::Status WatchMarker();
  std::vector<CommandWords> DeleteScratchKeys() const;

  Connector connect_;
  IsCancelled is_cancelled_;
  RetryingClient client_;
  TargetFacts facts_;
  std::string marker_;
};

}  // namespace kindred

#endif  // KINDRED_MIRROR_REDIS_TARGET_H_
