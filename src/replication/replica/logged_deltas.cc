#include "replica/logged_deltas.h"

#include <algorithm>

#include "base/hash.h"

namespace kindred {

void LoggedDeltas::Add(const UndecidedGroup& group, std::vector<Change> changes) {
  Remove(*group);
  Logged& logged = by_name_[{NameOf(*group).actor, NameOf(*group).time}];
  logged = {group, std::move(changes)};
  by_key_hash_.reserve(group->items.size());
  for (const Guarded::Item& item : group->items) by_key_hash_[Hash64(item.key)].push_back(&logged);
}

std::vector<Change> LoggedDeltas::Remove(const Guarded& group) {
  const auto removed = by_name_.extract({NameOf(group).actor, NameOf(group).time});
  if (removed.empty()) return {};
  Logged& logged = removed.mapped();
  if (by_name_.empty()) {
    by_key_hash_.clear();
    return std::move(logged.changes);
  }
  for (const Guarded::Item& item : logged.group->items) {
    const auto found = by_key_hash_.find(Hash64(item.key));
    found->second.erase(std::ranges::find(found->second, &logged));
    if (found->second.empty()) by_key_hash_.erase(found);
  }
  return std::move(logged.changes);
}

UndecidedGroup LoggedDeltas::AnyOf(std::string_view record_key) const {
  if (by_name_.empty()) return nullptr;
  const auto found = by_key_hash_.find(Hash64(record_key));
  return found == by_key_hash_.end() ? nullptr : found->second.front()->group;
}

}  // namespace kindred
