#include "snapshot/recovery.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/hash.h"
#include "proposer/conclusion.h"
#include "replica/hints.h"
#include "replica/stored_entries.h"
#include "replica/stored_group.h"
#include "request/decision_key.h"
#include "state/boot.h"
#include "store/keys.h"

namespace kindred {
namespace {

std::string_view StoredIn(const RecoveryInput& input, const std::string& key) {
  const auto found = input.records.find(key);
  return found == input.records.end() ? std::string_view() : found->second;
}

bool HoldsKey(Peer peer, const std::string& key, const ClusterView& view) {
  return view.ReplicasOf(view.VnodeOfRecordKey(key)).Counts(peer);
}

Record MergedOf(const Recovery::Inputs& inputs, const std::string& key, const ClusterView& view) {
  Record merged;
  for (const auto& [peer, input] : inputs) {
    if (!HoldsKey(peer, key, view)) continue;
    merged = Merge(merged, DecodeStoredRecord(StoredIn(input, key)).value_or(Record()));
  }
  return merged;
}

// Each once, with whole values.
std::vector<Guarded> UndecidedIn(const Recovery::Inputs& inputs, const ClusterView& view) {
  std::vector<Guarded> groups;
  std::set<std::string> names;
  for (const auto& each : inputs) {
    const auto complete = [&](Guarded::Item& item) {
      return item.change.what != Change::What::kDelta ||
             CompleteStoredDelta(StoredIn(each.second, item.key), &item);
    };
    for (const auto& stored : StoredIdentity(each.second.meta).groups) {
      Guarded group = *stored;
      if (!HoldsKey(each.first, group.items.front().key, view)) continue;
      if (!std::ranges::all_of(group.items, complete)) continue;
      if (names.insert(MetaKeyOfGroup(group)).second) groups.push_back(std::move(group));
    }
  }
  return groups;
}

bool IsCommitted(const Record& decision) {
  const Version* newest = Newest(decision);
  return newest != nullptr && SaysDone(newest->payload);
}

}  // namespace

std::set<std::string> Recovery::KeysToRead(const Inputs& inputs) {
  std::set<std::string> keys;
  for (const auto& [peer, input] : inputs) {
    for (const auto& group : StoredIdentity(input.meta).groups) {
      for (const Guarded::Item& item : group->items) keys.insert(item.key);
      if (!group->decision.empty()) keys.insert(group->decision);
    }
  }
  return keys;
}

Recovery::Recovery(const Inputs& inputs, const ClusterView& view, const Rules& rules) {
  for (const auto& [peer, input] : inputs) {
    const Identity stored = StoredIdentity(input.meta);
    for (size_t db = 0; db < kDatabases; ++db)
      flushed_[db] = std::max(flushed_[db], stored.flushed[db]);
    for (const Entry& entry : input.hints) {
      const auto [key, record] = Hints::DecodeEntry(entry);
      hinted_[key] = Merge(hinted_[key], record);
    }
  }
  if (!Sabotaged(rules.snapshot_groups)) ConcludeGroups(inputs, view, rules);
}

void Recovery::ConcludeGroups(const Inputs& inputs, const ClusterView& view, const Rules& rules) {
  std::vector<UndecidedGroup> groups;
  for (Guarded& group : UndecidedIn(inputs, view)) {
    const bool is_done =
        !group.decision.empty() && IsCommitted(MergedOf(inputs, group.decision, view));
    if (is_done || Sabotaged(rules.snapshot_decisions)) group.decision.clear();
    groups.push_back(std::make_shared<const Guarded>(std::move(group)));
  }
  std::vector<std::string> keys;
  std::vector<Record> records;
  for (std::string& key : KeysOf(groups)) {
    records.push_back(MergedOf(inputs, key, view));
    keys.push_back(std::move(key));
  }
  records = Conclude(keys, std::move(records), std::move(groups),
                     [this](uint8_t db) { return flushed_[db]; });
  for (size_t i = 0; i < keys.size(); ++i) concluded_[keys[i]] = std::move(records[i]);
}

// A concluded record replaces the stored one, so that a group stays whole if its keys are read from
// different replicas.
void Recovery::ApplyTo(std::string_view from, std::string_view until, RecordsByKey* records) const {
  for (auto it = concluded_.lower_bound(from); it != concluded_.end() && it->first < until; ++it) {
    (*records)[it->first] = it->second;
  }
  for (auto it = hinted_.lower_bound(from); it != hinted_.end() && it->first < until; ++it) {
    Record& record = (*records)[it->first];
    record = Merge(record, it->second);
  }
  for (auto& [key, record] : *records) record = DropUpTo(std::move(record), flushed_[DbOf(key)]);
}

bool Recovery::AddsTo(std::string_view from, std::string_view until) const {
  const auto has_any = [&](const RecordsByKey& records) {
    return records.lower_bound(from) != records.lower_bound(until);
  };
  return has_any(concluded_) || has_any(hinted_);
}

uint64_t Recovery::DigestOfFlushes() const {
  std::string times;
  for (const uint64_t time : flushed_) ByteWriter(&times).U64(time);
  return Hash64(times);
}

}  // namespace kindred
