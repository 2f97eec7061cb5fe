// Turns a snapshot into an RDB file, in bounded memory.
//
// Errors are sentences for the user. Runs on the calling thread.
#ifndef KINDRED_BACKUP_RDB_EXPORT_H_
#define KINDRED_BACKUP_RDB_EXPORT_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "backup/key_selection.h"
#include "backup/snapshot_download.h"

namespace kindred {

// The first auxiliary field of the files that are written here.
inline constexpr std::string_view kKindredAuxField = "kindred-export";

enum class RdbVersion : uint8_t { kRedis70 = 10, kRedis74 = 12, kRedis88 = 14 };
std::string_view OldestRedisFor(RdbVersion version);  // such as "7.4"

// By default, a file has the oldest version that holds the expiry of its hash fields, and the
// producers and XNACK marks of its streams. Finding that takes one more pass over the snapshot.
// JSON documents and Bloom filters fit any version, but only Redis 8 comes with their modules.
struct RdbFormat {
  std::optional<RdbVersion> version = {};
  bool may_omit = false;  // what `version` cannot hold; otherwise that is an error

  bool has_modules() const { return !version.has_value() || *version >= RdbVersion::kRedis88; }
};

struct ExportSummary {
  RdbVersion version = RdbVersion::kRedis70;
  uint64_t keys = 0;
  uint64_t bytes = 0;
  bool needs_modules = false;
  // Keys of which the file lacks something, or all.
  uint64_t omitted_module_keys = 0;
  uint64_t with_field_expiry = 0;
  uint64_t with_stream_state = 0;
  uint64_t with_active_times = 0;
  uint64_t with_siblings = 0;
  bool has_indexes = false;  // which only Kindred reads from the file
  // Of a partial snapshot: what it may lack, and the keys that were left out as they lack pages.
  std::string lack = {};
  std::vector<std::string> damaged = {};

  // "the field expiry of 2 hashes, the older siblings of 1 key"; empty: nothing.
  std::string Omitted() const;
  // The same for a partial snapshot, in sentences.
  std::vector<std::string> Gaps() const;
};

absl::StatusOr<ExportSummary> WriteRdb(RecordFiles& files, RdbFormat format, const ByteSink& sink,
                                       const JobControl& control,
                                       const KeySelection& selection = {});

// The snapshot passes through a temporary file in `dir`, since a collection's pages arrive in
// another order than they are read.
absl::StatusOr<ExportSummary> ExportCluster(const SnapshotSource& source, const std::string& dir,
                                            RdbFormat format, const ByteSink& sink,
                                            const JobControl& control);

// The cluster's collections that lack pages, as in ExportSummary.
absl::StatusOr<std::vector<std::string>> FindDamagedKeys(
    const std::function<absl::StatusOr<RedisClient>()>& connect, const std::string& dir,
    const JobControl& control);

}  // namespace kindred

#endif  // KINDRED_BACKUP_RDB_EXPORT_H_
