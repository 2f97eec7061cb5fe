#ifndef KINDRED_FOLLOW_IMPORT_STATE_H_
#define KINDRED_FOLLOW_IMPORT_STATE_H_

// What an import with --follow keeps in the target's last database until the switch-over:
//
//   kindred:import         "2:", and the source's slot layout or one of the words below
//   kindred:import:N       the checkpoint of master N (follow/checkpoint.h)
//   kindred:import:source  the ids of the servers that were followed (follow/source_identity.h)
//
// While the first key exists, all data in the target belongs to the import, which may delete it.

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "follow/pipeline.h"
#include "follow/replication_link.h"
#include "follow/source.h"
#include "import/import_file.h"
#include "import/key_scan.h"

namespace kindred {

inline constexpr int64_t kTargetDatabases = 16;
inline constexpr const char* kSourceIdsKey = "kindred:import:source";

inline constexpr std::string_view kStateRestarting = "restarting";  // the checkpoints are void
inline constexpr std::string_view kStateFinishing = "finishing";    // the switch-over has begun
// Stands for any state without the "2:". Releases up to 0.4.0 have left it, with shifted expiry
// times.
inline constexpr std::string_view kStateOfOldRelease = "old";

std::string CheckpointKey(size_t master);
StreamPosition PositionIn(const std::string& checkpoint);
bool IsStateKey(int64_t db, std::string_view key);

// An error for a database of the source that the target lacks.
absl::Status CheckSourceDatabase(int64_t db);

// Empty: no import is under way.
absl::StatusOr<std::string> ReadImportState(RetryingClient& target);
// Any state but the empty one then deletes the checkpoints.
absl::Status WriteImportState(RetryingClient& target, std::string_view state);

// The replication id of each checkpoint; an empty one if it asks for a full copy.
absl::StatusOr<std::vector<std::string>> ReadCheckpointIds(RetryingClient& target);

// A SCAN costs as much in an empty database as in a full one. So this leaves out any but the first
// that DBSIZE calls empty, although a replica that is catching up may be wrong about that.
absl::Status ScanUnlessEmpty(RetryingClient& target, int64_t db, const OnScannedKeys& on_keys);

absl::StatusOr<bool> AreSlotsEmpty(RetryingClient& target, const SlotSet& slots);
// Of keys and functions.
absl::StatusOr<bool> IsTargetEmpty(RetryingClient& target);

// Deletes one master's keys, from one database or from all.
absl::Status DeleteSlots(RetryingClient& target, const SlotSet& slots, int64_t db);
absl::Status DeleteSlots(RetryingClient& target, const SlotSet& slots);

}  // namespace kindred

#endif  // KINDRED_FOLLOW_IMPORT_STATE_H_
