#include "replica/undecided_groups.h"

#include <algorithm>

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
    bytes += std::string_view(item.change.bytes).size();
    for (const Version& sibling : item.kept) bytes += std::string_view(sibling.payload).size();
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

std::span<const UndecidedGroups::Write> UndecidedGroups::WritesOf(
    std::string_view record_key) const {
  if (by_key_.empty()) return {};
  const auto found = by_key_.find(record_key);
  return found == by_key_.end() ? std::span<const Write>() : found->second;
}

std::vector<UndecidedGroup> UndecidedGroups::Of(std::string_view record_key) const {
  std::vector<UndecidedGroup> groups;
  for (const Write& write : WritesOf(record_key)) groups.push_back(write.group);
  return groups;
}

UndecidedGroup UndecidedGroups::Find(std::string_view record_key, const Dot& dot) const {
  for (const Write& write : WritesOf(record_key)) {
    if (write.item->dot == dot) return write.group;
  }
  return nullptr;
}

const Guarded::Item& UndecidedGroups::WriteOf(const UndecidedGroup& group,
                                              std::string_view record_key) const {
  const std::span<const Write> writes = WritesOf(record_key);
  const auto found = std::ranges::find(writes, group, &Write::group);
  CHECK(found != writes.end());
  return *found->item;
}

std::vector<UndecidedGroup> UndecidedGroups::All() const {
  std::vector<UndecidedGroup> all;
  for (const auto& [key, writes] : by_key_) {
    for (const Write& write : writes) {
      if (write.group->items.front().key == key) all.push_back(write.group);
    }
  }
  return all;
}

void UndecidedGroups::Add(const UndecidedGroup& group) {
  CHECK(!group->items.empty());
  for (const Guarded::Item& item : group->items) by_key_[item.key].push_back({group, &item});
}

void UndecidedGroups::Remove(const Guarded& group) {
  for (const Guarded::Item& item : group.items) {
    const auto found = by_key_.find(item.key);
    if (found == by_key_.end()) continue;
    std::erase_if(found->second, [&](const Write& each) {
      return each.group->items.front().dot == group.items.front().dot || each.item->dot == item.dot;
    });
    if (found->second.empty()) by_key_.erase(found);
  }
}

}  // namespace kindred
