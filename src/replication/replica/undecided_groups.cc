#include "replica/undecided_groups.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/check.h"

namespace kindred {
namespace {

// Up to here a group costs less than the round trip that fetches it.
constexpr size_t kSmallGroupKeysMax = 4;
constexpr size_t kSmallGroupBytesMax = size_t{16} << 10;

}  // namespace

bool IsLargeGroup(const Guarded& group) {
  if (group.items.size() > kSmallGroupKeysMax) return true;
  size_t bytes = 0;
  for (const Guarded::Item& item : group.items) {
    bytes += item.change.bytes.size();
    for (const Version& sibling : item.kept) bytes += sibling.payload.size();
  }
  return bytes > kSmallGroupBytesMax;
}

Guarded::Item OutlineOf(const Guarded::Item& write) {
  Guarded::Item outline;
  outline.key = write.key;
  outline.dot = write.dot;
  outline.change = {Change::What::kDelta, Kind::kString, kNever, {}};
  return outline;
}

const Guarded::Item* ItemOf(const Guarded& group, std::string_view record_key) {
  const auto found = std::ranges::find(group.items, record_key, &Guarded::Item::key);
  return found == group.items.end() ? nullptr : &*found;
}

bool IsConcluded(const Guarded& group, const std::vector<Dot>& concluded) {
  return std::ranges::find(concluded, NameOf(group)) != concluded.end();
}

UndecidedGroups::SortKey UndecidedGroups::SortKeyOf(std::string_view record_key) {
  uint64_t head = 0;
  record_key.copy(reinterpret_cast<char*>(&head), sizeof(head));
  return {BigEndian(head), record_key};
}

std::vector<UndecidedGroup> UndecidedGroups::Of(std::string_view record_key) const {
  std::vector<UndecidedGroup> groups;
  if (empty()) return groups;
  for (auto [each, end] = writes_.equal_range(SortKeyOf(record_key)); each != end; ++each)
    groups.push_back(each->second.group);
  return groups;
}

UndecidedGroup UndecidedGroups::Find(std::string_view record_key, const Dot& dot) const {
  if (empty()) return nullptr;
  for (auto [each, end] = writes_.equal_range(SortKeyOf(record_key)); each != end; ++each) {
    if (each->second.item->dot == dot) return each->second.group;
  }
  return nullptr;
}

const Guarded::Item& UndecidedGroups::WriteOf(const UndecidedGroup& group,
                                              std::string_view record_key) const {
  auto [each, end] = writes_.equal_range(SortKeyOf(record_key));
  while (each != end && each->second.group != group) ++each;
  CHECK(each != end);
  return *each->second.item;
}

std::vector<UndecidedGroup> UndecidedGroups::All() const {
  std::vector<UndecidedGroup> all;
  all.reserve(by_time_.size());
  for (const auto& [time, group] : by_time_) all.push_back(group);
  std::ranges::stable_sort(all, {}, [](const UndecidedGroup& group) -> const std::string& {
    return group->items.front().key;
  });
  return all;
}

std::vector<UndecidedGroup> UndecidedGroups::Named(const Dot& name) const {
  std::vector<UndecidedGroup> named;
  for (auto [each, end] = by_time_.equal_range(name.time); each != end; ++each) {
    if (NameOf(*each->second) == name) named.push_back(each->second);
  }
  return named;
}

void UndecidedGroups::RemoveName(const UndecidedGroup& group) {
  auto [each, end] = by_time_.equal_range(NameOf(*group).time);
  while (each != end && each->second != group) ++each;
  CHECK(each != end);
  by_time_.erase(each);
}

void UndecidedGroups::Add(const UndecidedGroup& group) {
  CHECK(!group->items.empty());
  by_time_.insert({NameOf(*group).time, group});
  for (const Guarded::Item& item : group->items)
    writes_.insert({SortKeyOf(item.key), {group, &item}});
}

void UndecidedGroups::Remove(const Guarded& group) {
  for (const Guarded::Item& item : group.items) {
    const SortKey key = SortKeyOf(item.key);
    for (auto each = writes_.lower_bound(key); each != writes_.end() && each->first == key;) {
      const Write& write = each->second;
      const bool is_its = NameOf(*write.group) == NameOf(group) || write.item->dot == item.dot;
      if (is_its && write.item == &write.group->items.front()) RemoveName(write.group);
      each = is_its ? writes_.erase(each) : std::next(each);
    }
  }
}

}  // namespace kindred
