// Writes a backup into an empty cluster by ordinary commands, so that the cluster may have any size
// and any settings. Until it is complete, the key `kindred:restoring` names the backup. A restore
// that finds its own name there starts over.
//
// Errors are sentences for the user. Runs on the calling thread and one more.
#ifndef KINDRED_BACKUP_RESTORE_H_
#define KINDRED_BACKUP_RESTORE_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "backup/job_control.h"
#include "backup/record_files.h"
#include "import/load.h"

namespace kindred {

// `name` tells this backup from all others. `connect` logs in as `user`.
absl::StatusOr<LoadSummary> RestoreBackup(RecordFiles& files, const std::string& name,
                                          const RetryingClient::Connect& connect,
                                          std::string_view user, const JobControl& control);

}  // namespace kindred

#endif  // KINDRED_BACKUP_RESTORE_H_
