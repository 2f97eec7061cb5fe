// Connections to the server or cluster that an export writes: a Redis, a Valkey or a Kindred. Until
// the switch-over, the key kindred:export of database 0 says that all data there belongs to an
// export:
//
//   marker := run " " attempt (" " node id)*        a later run has a greater number
//
// At a standalone server, each write is a transaction that runs only if the marker is unchanged.
// That fences off an earlier run, and what an earlier connection still has on its way. In a
// cluster the marker is read before each write, and a claim closes the earlier connections.
//
// Nothing is retried, because a target that has restarted may have lost any write. An error that
// may pass is Aborted. One thread.
#ifndef KINDRED_MIRROR_REDIS_TARGET_H_
#define KINDRED_MIRROR_REDIS_TARGET_H_

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "follow/pipeline.h"
#include "follow/source.h"

namespace kindred {

inline constexpr const char* kExportMarkerKey = "kindred:export";

struct TargetFacts {
  SourceMasters masters;  // A standalone server or a Kindred is one, with all slots.
  int64_t databases = 1;  // at most as many as Kindred has
  size_t argument_bytes_max = size_t{512} << 20;
  int64_t evicted_keys = 0;
  std::string node_id;  // of a Kindred
  bool is_valkey = false;
  bool has_field_expiry = false;
  bool has_stream_state = false;  // idempotent producers, and entries that XNACK has released

  bool is_standalone() const { return node_id.empty() && !masters.front().is_in_cluster; }
};

// One run's claim to the target, which outlasts its connections.
struct TargetClaim {
  enum class OtherData : uint8_t { kRefuse, kDelete, kUpdate };

  OtherData other_data = OtherData::kRefuse;  // only at the first attempt
  int64_t run = 0;                            // 0: it has not had the target yet
  int64_t attempts = 0;
};

class RedisTarget {
 public:
  // `servers` outlives it.
  RedisTarget(RedisSource& servers, IsCancelled is_cancelled)
      : servers_(servers), is_cancelled_(std::move(is_cancelled)) {}

  // Finds the masters, and refuses what cannot be a target. It comes before all other calls.
  absl::Status Survey();
  // Sets the marker, if the target is empty, holds a copy of these nodes, or may be changed.
  absl::Status Claim(const std::set<std::string>& node_ids, TargetClaim& claim);
  // Other connections under the same marker. Any thread, after Claim.
  RedisTarget Clone() const;
  // Fails if the marker has changed, a master has become a replica, or keys were evicted.
  absl::Status Check();
  // Deletes the marker.
  absl::Status Release();

  // Returns for each command why it was rejected, or an empty text. InvalidArgument: none has run,
  // because one is unknown or too large.
  absl::StatusOr<std::vector<std::string>> TryWrite(size_t master, int64_t db,
                                                    std::vector<CommandWords> commands);
  // Here any rejection is an InvalidArgument.
  absl::Status Write(size_t master, int64_t db, std::vector<CommandWords> commands);

  size_t MasterOf(std::string_view key) const;
  std::vector<std::vector<std::string>> ByMaster(const std::vector<std::string>& keys) const;
  // The name under which a lane builds a large value, in the slot of its key. What an earlier
  // attempt has left under such a name is deleted like any key that the source lacks.
  std::string ScratchKeyFor(std::string_view key, size_t lane) const;
  bool IsOwnKey(std::string_view key) const;

  RetryingClient& reader(size_t master) { return clients_.at(master); }
  const TargetFacts& facts() const { return facts_; }

 private:
  void MakeClients();
  absl::Status ReadLimits();
  // Returns the number of keys that they have evicted.
  absl::StatusOr<int64_t> CheckMasters();
  absl::Status CheckIsEmpty();
  absl::Status CheckMayTake(const std::set<std::string>& node_ids, const TargetClaim& claim);
  absl::Status DisconnectEarlierExports(RetryingClient& client);
  absl::Status WatchMarker();
  absl::StatusOr<std::vector<std::string>> WriteTransaction(int64_t db,
                                                            std::vector<CommandWords> commands);

  RedisSource& servers_;
  IsCancelled is_cancelled_;
  TargetFacts facts_;
  std::vector<RetryingClient> clients_;  // by master
  std::string marker_;
  std::string scratch_prefix_;  // empty until it is claimed
};

}  // namespace kindred

#endif  // KINDRED_MIRROR_REDIS_TARGET_H_
