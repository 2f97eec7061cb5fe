#include "follow/import_state.h"

#include <vector>

#include "base/number.h"
#include "fmt/format.h"

namespace kindred {
namespace {

constexpr const char* kStateKey = "kindred:import";
constexpr std::string_view kCheckpointPrefix = "kindred:import:";

CommandWords GetAllCheckpoints() {
  CommandWords command = {"MGET"};
  for (size_t i = 0; i < kSourceMastersMax; ++i) command.push_back(CheckpointKey(i));
  return command;
}

bool IsCheckpointKey(std::string_view key) {
  return key.starts_with(kCheckpointPrefix) && ParseInt64(key.substr(kCheckpointPrefix.size()));
}

}  // namespace

std::string CheckpointKey(size_t master) { return fmt::format("{}{}", kCheckpointPrefix, master); }

bool IsStateKey(int64_t db, std::string_view key) {
  return db == kStateDatabase && (key == kStateKey || IsCheckpointKey(key));
}

absl::Status CheckSourceDatabase(int64_t db) {
  if (db >= 0 && db < kTargetDatabases) return absl::OkStatus();
  return absl::OutOfRangeError(fmt::format("the source uses database {}, and Kindred has 0 to {}",
                                           db, kTargetDatabases - 1));
}

absl::StatusOr<std::string> ReadImportState(RetryingClient& target) {
  const auto state = target.Ask(kStateDatabase, {"GET", kStateKey});
  if (!state.ok()) return state.status();
  return std::string(StringIn(**state));
}

absl::Status WriteImportState(RetryingClient& target, std::string_view state) {
  if (state.empty()) return target.Ask(kStateDatabase, {"DEL", kStateKey}).status();
  const auto written = target.Ask(kStateDatabase, {"SET", kStateKey, std::string(state)});
  if (!written.ok()) return written.status();
  const auto checkpoints = target.Ask(kStateDatabase, GetAllCheckpoints());
  if (!checkpoints.ok()) return checkpoints.status();
  std::vector<CommandWords> deletes;
  for (size_t i = 0; i < (*checkpoints)->elements; ++i) {
    if (ElementAt(**checkpoints, i).len > 0) deletes.push_back({"DEL", CheckpointKey(i)});
  }
  return target.Run(kStateDatabase, deletes).status();
}

absl::Status ScanUnlessEmpty(RetryingClient& target, int64_t db,
                             const RetryingClient::OnKeys& on_keys) {
  const CommandWords questions[] = {{"DBSIZE"}, {"EXISTS", kStateKey}};
  const auto counts = target.Run(db, questions);
  if (!counts.ok()) return counts.status();
  const int64_t own_keys = db == kStateDatabase ? (*counts)[1]->integer : 0;
  return db != 0 && (*counts)[0]->integer == own_keys ? absl::OkStatus() : target.Scan(db, on_keys);
}

absl::StatusOr<bool> IsTargetEmpty(RetryingClient& target) {
  // DBSIZE may ask a replica that is behind, and SCAN reads a majority.
  for (int64_t db = 0; db < kTargetDatabases; ++db) {
    absl::Status status = target.Scan(db, [](const std::vector<std::string>& keys) {
      return keys.empty() ? absl::OkStatus() : absl::AlreadyExistsError("a key");
    });
    if (absl::IsAlreadyExists(status)) return false;
    if (!status.ok()) return status;
  }
  const auto libraries = target.Ask(0, {"FUNCTION", "LIST"});
  if (!libraries.ok()) return libraries.status();
  return (*libraries)->elements == 0;
}

absl::Status DeleteSlots(RetryingClient& target, const SlotSet& slots, int64_t db) {
  if (slots.all() && db != kStateDatabase) return target.Ask(db, {"FLUSHDB"}).status();
  return ScanUnlessEmpty(target, db, [&](const std::vector<std::string>& keys) {
    std::vector<CommandWords> deletes;
    for (const std::string& key : keys) {
      if (slots[KeySlot(key)] && !IsStateKey(db, key)) deletes.push_back({"DEL", key});
    }
    return target.Run(db, deletes).status();
  });
}

absl::Status DeleteSlots(RetryingClient& target, const SlotSet& slots) {
  absl::Status status;
  for (int64_t db = 0; status.ok() && db < kTargetDatabases; ++db)
    status = DeleteSlots(target, slots, db);
  return status;
}

}  // namespace kindred
