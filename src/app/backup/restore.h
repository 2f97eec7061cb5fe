// Writes a backup into an empty cluster by ordinary commands, so that the cluster may have any size
// and any settings. Until it is complete, the key `kindred:restoring` names the backup. A restore
// that finds its own name there starts over.
//
// A selection of its keys can also be written into a cluster that is in use.
//
// Errors are sentences for the user. Runs on the calling thread and one more.
#ifndef KINDRED_BACKUP_RESTORE_H_
#define KINDRED_BACKUP_RESTORE_H_

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "backup/job_control.h"
#include "backup/key_selection.h"
#include "backup/live_loader.h"
#include "backup/record_files.h"
#include "import/load.h"

namespace kindred {

struct RestoreTarget {
  RetryingClient::Connect connect;
  std::string user;  // as whom that logs in
  bool replaces_users = false;
  // Called when all keys are there, and while the login still works.
  std::function<void()> on_keys_restored;
};

struct RestoreSummary {
  LoadSummary loaded;
  std::vector<std::string> about_users;  // sentences
};

// `name` tells this backup from all others.
absl::StatusOr<RestoreSummary> RestoreBackup(RecordFiles& files, const std::string& name,
                                             const RestoreTarget& cluster,
                                             const JobControl& control);

// The progress is reported on the other thread.
absl::StatusOr<LiveLoadSummary> RestoreSelection(RecordFiles& files, const KeySelection& selection,
                                                 bool replaces,
                                                 const RetryingClient::Connect& connect,
                                                 const JobControl& control);

}  // namespace kindred

#endif  // KINDRED_BACKUP_RESTORE_H_
