#include "follow/source_identity.h"

#include <algorithm>

#include "fmt/format.h"
#include "follow/import_state.h"

namespace kindred {
namespace {

absl::StatusOr<std::vector<std::string>> RecordedIds(RetryingClient& target) {
  auto ids = ReadCheckpointIds(target);
  if (!ids.ok()) return ids;
  const auto members = target.Ask(kStateDatabase, {"SMEMBERS", kSourceIdsKey});
  if (!members.ok()) return members.status();
  for (const redisReply* id : ElementsIn(**members)) ids->emplace_back(StringIn(*id));
  return ids;
}

bool HasAnyId(const SourceMaster& master, const std::vector<std::string>& ids) {
  return std::ranges::find_first_of(ids, master.ids) != ids.end();
}

absl::Status RecordMaster(RetryingClient& target, const SourceMaster& master) {
  if (master.ids.empty()) return absl::OkStatus();
  CommandWords command = {"SADD", kSourceIdsKey};
  command.insert(command.end(), master.ids.begin(), master.ids.end());
  return target.Ask(kStateDatabase, command).status();
}

}  // namespace

absl::Status RecordSource(RetryingClient& target, const SourceMasters& masters) {
  absl::Status status = target.Ask(kStateDatabase, {"DEL", kSourceIdsKey}).status();
  for (const SourceMaster& master : masters) {
    if (status.ok()) status = RecordMaster(target, master);
  }
  return status;
}

absl::StatusOr<bool> IsRecordedSource(RetryingClient& target, const SourceMasters& masters,
                                      bool is_resharded) {
  const auto ids = RecordedIds(target);
  if (!ids.ok()) return ids.status();
  bool has_known = false, has_unknown = false;
  for (const SourceMaster& master : masters) {
    if (master.offset) (HasAnyId(master, *ids) ? has_known : has_unknown) = true;
  }
  return has_known && (is_resharded || !has_unknown);
}

absl::StatusOr<SourceMaster> AdmitMaster(const Shard& shard, RedisClient& client,
                                         RetryingClient& target) {
  const auto info = client.Ask({"INFO"});
  if (!info.ok()) return info.status();
  if (absl::Status error = ErrorFrom(client.name(), **info); !error.ok()) return error;
  if (NumberOf(StringIn(**info), "loading") != 0)
    return absl::UnavailableError(client.name() + " is loading its data");
  SourceMaster master{shard.status().address, shard.settings().slots};
  ReadMasterInfo(StringIn(**info), &master);
  if (!shard.settings().follows) return master;

  const auto state = ReadImportState(target);
  if (!state.ok()) return state.status();
  if (state->empty() || *state == kStateFinishing)
    return absl::FailedPreconditionError("another import has taken over, and has switched over");
  const auto ids = RecordedIds(target);
  if (!ids.ok()) return ids.status();
  if (!HasAnyId(master, *ids) && !(master.has_loaded_data && master.keys > 0)) {
    // A replica that has restarted gets its master's id with the data.
    if (master.is_cut_off) return absl::UnavailableError(client.name() + " waits for its master");
    const auto is_empty = AreSlotsEmpty(target, master.slots);
    if (!is_empty.ok()) return is_empty.status();
    if (!*is_empty) {
      return absl::FailedPreconditionError(
          fmt::format("{}{} has restarted without its data, or is another server; the target keeps "
                      "its copy unless you run --follow --replace",
                      master.is_replica ? "the master of " : "", client.name()));
    }
  }
  if (absl::Status status = RecordMaster(target, master); !status.ok()) return status;
  return master;
}

}  // namespace kindred
