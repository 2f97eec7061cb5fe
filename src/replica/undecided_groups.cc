#include "replica/undecided_groups.h"

#include <algorithm>

#include "base/check.h"

namespace kindred {

const Guarded::Item* ItemOf(const Guarded& group, std::string_view record_key) {
  const auto found = std::ranges::find(group.items, record_key, &Guarded::Item::key);
  return found == group.items.end() ? nullptr : &*found;
}

bool IsConcluded(const Guarded& group, const std::vector<Dot>& concluded) {
  return std::ranges::find(concluded, group.items.front().dot) != concluded.end();
}

std::vector<UndecidedGroup> UndecidedGroups::Of(std::string_view record_key) const {
  if (by_key_.empty()) return {};
  const auto found = by_key_.find(record_key);
  return found == by_key_.end() ? std::vector<UndecidedGroup>() : found->second;
}

UndecidedGroup UndecidedGroups::Find(std::string_view record_key, const Dot& dot) const {
  for (const UndecidedGroup& group : Of(record_key)) {
    if (ItemOf(*group, record_key)->dot == dot) return group;
  }
  return nullptr;
}

std::vector<UndecidedGroup> UndecidedGroups::All() const {
  std::vector<UndecidedGroup> all;
  for (const auto& [key, groups] : by_key_) {
    for (const UndecidedGroup& group : groups) {
      if (group->items.front().key == key) all.push_back(group);
    }
  }
  return all;
}

void UndecidedGroups::Add(const UndecidedGroup& group) {
  CHECK(!group->items.empty());
  for (const Guarded::Item& item : group->items) by_key_[item.key].push_back(group);
}

void UndecidedGroups::Remove(const Guarded& group) {
  for (const Guarded::Item& item : group.items) {
    const auto found = by_key_.find(item.key);
    if (found == by_key_.end()) continue;
    std::erase_if(found->second, [&](const UndecidedGroup& each) {
      const bool is_same = each->items.front().dot == group.items.front().dot;
      return is_same || ItemOf(*each, item.key)->dot == item.dot;
    });
    if (found->second.empty()) by_key_.erase(found);
  }
}

}  // namespace kindred
