#include "proposer/conclusion.h"

#include <algorithm>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "base/check.h"
#include "replica/stripe.h"
#include "store/keys.h"

namespace kindred {
namespace {

// The newest first, because its base shows which earlier groups it depends on.
void SortByTime(std::vector<UndecidedGroup>* groups) {
  std::ranges::sort(*groups, [](const UndecidedGroup& a, const UndecidedGroup& b) {
    const Dot &x = NameOf(*a), &y = NameOf(*b);
    return x.time != y.time ? x.time > y.time : x.actor > y.actor;
  });
}

bool IsOvertaken(const Record& record, const Dot& dot) {
  return !record.context.Covers(dot) &&
         std::ranges::any_of(record.versions, [&](const Version& version) {
           return version.guarded && version.dot.time > dot.time;
         });
}

}  // namespace

std::vector<Record> Conclude(const std::vector<std::string>& keys, std::vector<Record> shown,
                             std::vector<UndecidedGroup> groups,
                             const std::function<uint64_t(uint8_t db)>& flushed,
                             Rule outlive_flush) {
  CHECK(keys.size() == shown.size());
  std::vector<Record> records = std::move(shown);
  absl::flat_hash_map<std::string_view, size_t> places;
  for (size_t i = 0; i < keys.size(); ++i) places.try_emplace(keys[i], i);
  const auto record_of = [&](const Guarded::Item& item) -> Record& {
    const auto found = places.find(item.key);
    CHECK(found != places.end());
    return records[found->second];
  };
  SortByTime(&groups);
  for (const UndecidedGroup& group : groups) {
    bool decided = false, dropped = false;
    const bool outlives = OutlivesFlush(*group, flushed) && !Sabotaged(outlive_flush);
    for (const Guarded::Item& item : group->items) {
      const Dot& dot = item.dot;
      decided = decided || record_of(item).context.Covers(dot);
      dropped = dropped || (!outlives && dot.time <= flushed(DbOf(item.key))) ||
                IsOvertaken(record_of(item), dot);
    }
    if (!group->decision.empty() || (dropped && !decided)) continue;
    for (const Guarded::Item& item : group->items) {
      record_of(item) = Applied(record_of(item), item);
    }
  }
  for (size_t i = 0; i < keys.size(); ++i) {
    records[i] = DropUpTo(std::move(records[i]), flushed(DbOf(keys[i])));
  }
  return records;
}

bool OutlivesFlush(const Guarded& group, const std::function<uint64_t(uint8_t db)>& flushed) {
  return std::ranges::any_of(group.items, [&](const Guarded::Item& item) {
    return item.flushed >= flushed(DbOf(item.key));
  });
}

bool HasGroup(const std::vector<UndecidedGroup>& groups, const Guarded& group) {
  return std::ranges::any_of(groups,
                             [&](const auto& each) { return NameOf(*each) == NameOf(group); });
}

bool HasGroups(const std::vector<UndecidedGroup>& groups, const std::vector<UndecidedGroup>& some) {
  return std::ranges::all_of(some, [&](const auto& each) { return HasGroup(groups, *each); });
}

absl::InlinedVector<std::string, 1> KeysOf(const std::vector<UndecidedGroup>& groups) {
  absl::InlinedVector<std::string, 1> keys;
  absl::flat_hash_set<std::string_view> seen;
  for (const UndecidedGroup& group : groups) {
    for (const Guarded::Item& item : group->items) {
      if (seen.insert(item.key).second) keys.push_back(item.key);
    }
  }
  return keys;
}

}  // namespace kindred
