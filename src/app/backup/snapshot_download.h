// Has a node take a snapshot of its cluster, and writes that into a record file. If the node or the
// snapshot is lost meanwhile, it starts again.
//
// Slots that have the same digest as in the base are not read, nor are the large values that it
// has. Without a rate limit it goes at the pace that the nodes tell (repair/pacer.h).
// Unless it is partial, it fails if a collection lacks pages (backup/page_tally.h).
//
// Errors are sentences for the user. Runs on the calling thread.
#ifndef KINDRED_BACKUP_SNAPSHOT_DOWNLOAD_H_
#define KINDRED_BACKUP_SNAPSHOT_DOWNLOAD_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "backup/job_control.h"
#include "backup/record_files.h"
#include "tools/redis_client.h"

namespace kindred {

// It exists while a restore is unfinished (restore.h).
inline constexpr char kRestoringKey[] = "kindred:restoring";

struct SnapshotSource {
  // To any client port of any node.
  std::function<absl::StatusOr<RedisClient>()> connect;
  bool with_keys = true;
  bool with_users = false;
  bool is_partial = false;        // it takes what can be reached
  bool only_collections = false;  // and their pages
  std::vector<bool> slots = {};   // by slot, whether it is wanted; empty: all are
};

// Called for each attempt. It discards what the attempt before has written.
using BeginFile = std::function<absl::StatusOr<ByteSink>()>;

absl::StatusOr<SnapshotSummary> DownloadSnapshot(const SnapshotSource& source,
                                                 const BeginFile& begin_file, RecordFiles& base,
                                                 const JobControl& control);

}  // namespace kindred

#endif  // KINDRED_BACKUP_SNAPSHOT_DOWNLOAD_H_
