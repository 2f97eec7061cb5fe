#include "coordinator/group_job.h"

#include "request/locate.h"
#include "store/keys.h"

namespace kindred {
namespace {

// The database and the name.
std::string_view WithoutPlace(std::string_view record_key) {
  return record_key.substr(kRecordKeyPrefixBytes - 1);
}

}  // namespace

bool IsDecidedPop(const CommandRow& row, const Rules& rules) {
  return (row.flags & kFlagBlocking) != 0 && (row.key_use & kKeyDelete) != 0 && rules.decide_pops;
}

bool MayRunTogether(const Job& first, const Job& next) {
  return first.consistency == next.consistency && first.writer == next.writer &&
         first.commands->protocol == next.commands->protocol && !next.commands->ReadRecords();
}

GroupKeys::GroupKeys(std::span<const Job> jobs, const Topology& topology) {
  all_->keys = jobs.front().commands->keys;
  all_->protocol = jobs.front().commands->protocol;
  all_->located_by = topology.colocation().digest();
  for (const Job& each : jobs.subspan(1)) {
    for (const std::string& record_key : each.commands->keys) AddRecordKey(record_key);
  }
  for (const Job& each : jobs) {
    for (const ScriptWants::Key& key : each.needs->keys) Add(key, topology);
  }
}

void GroupKeys::Add(const ScriptWants::Key& key, const Topology& topology) {
  std::string record_key;
  LocateKey(topology, key.name, key.db, &record_key);
  AddRecordKey(record_key);
}

void GroupKeys::AddRecordKey(const std::string& record_key) {
  if (!Has(record_key)) all_->keys.push_back(record_key);
}

bool GroupKeys::Has(std::string_view record_key) {
  for (size_t i = names_.size(); i < size(); ++i) names_.emplace(WithoutPlace(all_->keys[i]));
  return names_.contains(
      absl::string_view(WithoutPlace(record_key).data(), WithoutPlace(record_key).size()));
}

void ScriptNeeds::AddKeys(std::span<const ScriptWants::Key> more) {
  for (const ScriptWants::Key& key : more) {
    if (keys.insert(key).second) key_bytes += key.name.size();
  }
}

void ScriptNeeds::DropKey(const ScriptWants::Key& key) {
  key_bytes -= keys.erase(key) * key.name.size();
}

}  // namespace kindred
