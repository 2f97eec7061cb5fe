#include "coordinator/group_job.h"

#include <algorithm>

#include "command/run_command.h"
#include "primary/full_disk.h"
#include "request/internal_commands.h"
#include "request/locate.h"
#include "request/part.h"
#include "store/keys.h"

namespace kindred {
namespace {

// The database and the name.
std::string_view WithoutPlace(std::string_view record_key) {
  return record_key.substr(kRecordKeyPrefixBytes - 1);
}

}  // namespace

bool IsDecidedPop(const CommandRow& row, const Rules& rules) {
  return (row.flags & kFlagBlocking) != 0 && (row.key_use & kKeyDelete) != 0 &&
         !Sabotaged(rules.decide_pops);
}

bool IsLarge(const Job& job) { return KeyCountOf(job) > Share::kKeysMax; }

bool CannotWrite(const Job& job) { return OnlyReads(*job.commands); }

bool RunsAlone(const Job& job) {
  return job.needs->is_slow || job.needs->queries != nullptr ||
         (job.needs->is_long && IsLarge(job));
}

bool Overwrites(const Commands::Command& command) {
  const CommandRow& row = *command.row;
  return row.blind != nullptr && row.group == "string" && row.blind(command.args.args());
}

bool NeedsValue(const Commands::Command& command, size_t i) {
  const CommandRow& row = *command.row;
  const Args args = command.args.args();
  if (&row == &RecordRow()) return args.size() == 2;
  if (row.kind == RowKind::kScript) return false;  // It asks for those that it reads.
  return row.name.starts_with('_') || NeedsValue(row, args, i);
}

bool NeedsRoom(const Job& job) {
  return job.commands->AddsData() || (job.commands->HasScripts() && !job.needs->is_full);
}

bool MayRunTogether(const Job& first, const Job& next) {
  return first.consistency == next.consistency && first.writer == next.writer &&
         first.commands->protocol == next.commands->protocol && !next.commands->ReadRecords() &&
         !RunsAlone(first) && !RunsAlone(next);
}

GroupKeys::GroupKeys(std::span<const Job> jobs, const Topology& topology) {
  all_->keys = jobs.front().commands->keys;
  all_->protocol = jobs.front().commands->protocol;
  all_->located_by = topology.colocation().digest();
  for (const Job& each : jobs.subspan(1)) {
    for (const std::string& record_key : each.commands->keys) AddRecordKey(record_key);
  }
  for (const Job& each : jobs) {
    for (const MissingInputs::Key& key : each.needs->keys) Add(key, topology);
  }
}

void GroupKeys::Add(const MissingInputs::Key& key, const Topology& topology) {
  std::string record_key;
  LocateKey(topology, key.name, key.db, &record_key);
  AddRecordKey(record_key);
}

void GroupKeys::AddRecordKey(const std::string& record_key) {
  if (!Find(record_key).has_value()) all_->keys.push_back(record_key);
}

std::optional<size_t> GroupKeys::Find(std::string_view record_key) {
  for (size_t i = places_.size(); i < size(); ++i) places_.emplace(WithoutPlace(all_->keys[i]), i);
  const std::string_view name = WithoutPlace(record_key);
  const auto found = places_.find(absl::string_view(name.data(), name.size()));
  return found == places_.end() ? std::nullopt : std::optional(found->second);
}

void ScriptNeeds::AddKeys(std::span<const MissingInputs::Key> more) {
  for (const MissingInputs::Key& key : more) {
    if (keys.insert(key).second) key_bytes += key.name.size();
  }
}

void ScriptNeeds::DropKey(const MissingInputs::Key& key) {
  key_bytes -= keys.erase(key) * key.name.size();
}

}  // namespace kindred
