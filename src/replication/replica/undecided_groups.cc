#include "replica/undecided_groups.h"

#include <algorithm>
#include <tuple>

#include "base/bytes.h"
#include "base/check.h"
#include "base/hash.h"

namespace kindred {
namespace {

// Up to here a group costs less than the round trip that fetches it.
constexpr size_t kSmallGroupKeysMax = 4;
constexpr size_t kSmallGroupBytesMax = size_t{16} << 10;

constexpr uint64_t kBelowSlotBits = (uint64_t{1} << 48) - 1;
constexpr size_t kIdleCapacityMax = 1024;  // a larger table is freed when it is empty

// The first two bytes, as the highest of a number.
uint64_t SlotBitsOf(std::string_view key) {
  uint64_t head = 0;
  key.copy(reinterpret_cast<char*>(&head), sizeof(uint16_t));
  return BigEndian(head);
}

uint64_t SlotHashOf(std::string_view key) {
  return SlotBitsOf(key) | (Hash64(key) & kBelowSlotBits);
}

// For a map of lists.
void EraseListed(auto& lists, uint64_t key, const auto& goes) {
  const auto found = lists.find(key);
  if (found == lists.end()) return;
  auto& list = found->second;
  list.erase(std::remove_if(list.begin(), list.end(), goes), list.end());
  if (list.empty()) lists.erase(found);
  if (lists.empty() && lists.capacity() > kIdleCapacityMax) lists.rehash(0);
}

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

std::span<const UndecidedGroups::Write> UndecidedGroups::WritesNear(
    std::string_view record_key) const {
  if (empty()) return {};
  const auto found = writes_.find(SlotHashOf(record_key));
  if (found == writes_.end()) return {};
  return {found->second.data(), found->second.size()};
}

std::vector<UndecidedGroup> UndecidedGroups::Of(std::string_view record_key) const {
  std::vector<UndecidedGroup> groups;
  for (const Write& write : WritesNear(record_key)) {
    if (write.item->key == record_key) groups.push_back(write.group);
  }
  return groups;
}

UndecidedGroup UndecidedGroups::OnlyOf(std::string_view record_key) const {
  UndecidedGroup only;
  for (const Write& write : WritesNear(record_key)) {
    if (write.item->key != record_key) continue;
    if (only != nullptr) return nullptr;
    only = write.group;
  }
  return only;
}

UndecidedGroup UndecidedGroups::Find(std::string_view record_key, const Dot& dot) const {
  for (const Write& write : WritesNear(record_key)) {
    if (write.item->dot == dot && write.item->key == record_key) return write.group;
  }
  return nullptr;
}

const Guarded::Item& UndecidedGroups::WriteOf(const UndecidedGroup& group,
                                              std::string_view record_key) const {
  const std::span<const Write> writes = WritesNear(record_key);
  const auto found = std::ranges::find_if(writes, [&](const Write& write) {
    return write.group == group && write.item->key == record_key;
  });
  CHECK(found != writes.end());
  return *found->item;
}

std::vector<const std::string*> UndecidedGroups::KeysIn(std::string_view from,
                                                        std::string_view until) const {
  const uint64_t first = SlotBitsOf(from);
  const uint64_t last = until.empty() ? UINT64_MAX : SlotBitsOf(until) | kBelowSlotBits;
  std::vector<const std::string*> keys;
  for (const auto& [hash, writes] : writes_) {
    if (hash < first || hash > last) continue;
    for (const Write& write : writes) {
      const std::string& key = write.item->key;
      if (key >= from && (until.empty() || key < until)) keys.push_back(&key);
    }
  }
  std::ranges::sort(keys, [](const auto* a, const auto* b) { return *a < *b; });
  const auto is_same = [](const auto* a, const auto* b) { return *a == *b; };
  keys.erase(std::unique(keys.begin(), keys.end(), is_same), keys.end());
  return keys;
}

std::vector<UndecidedGroup> UndecidedGroups::All() const {
  std::vector<UndecidedGroup> all;
  all.reserve(by_time_.size());
  for (const auto& [time, groups] : by_time_) all.insert(all.end(), groups.begin(), groups.end());
  std::ranges::stable_sort(all, {}, [](const UndecidedGroup& group) {
    return std::tie(group->items.front().key, NameOf(*group).time);
  });
  return all;
}

std::vector<UndecidedGroup> UndecidedGroups::Named(const Dot& name) const {
  std::vector<UndecidedGroup> named;
  const auto found = by_time_.find(name.time);
  if (found == by_time_.end()) return named;
  for (const UndecidedGroup& group : found->second) {
    if (NameOf(*group) == name) named.push_back(group);
  }
  return named;
}

void UndecidedGroups::Add(const UndecidedGroup& group) {
  CHECK(!group->items.empty());
  by_time_[NameOf(*group).time].push_back(group);
  for (const Guarded::Item& item : group->items)
    writes_[SlotHashOf(item.key)].push_back({group, &item});
}

void UndecidedGroups::Remove(const Guarded& group) {
  for (const Guarded::Item& item : group.items) {
    EraseListed(writes_, SlotHashOf(item.key), [&](const Write& write) {
      const bool is_its = (NameOf(*write.group) == NameOf(group) || write.item->dot == item.dot) &&
                          write.item->key == item.key;
      if (is_its && write.item == &write.group->items.front()) {
        EraseListed(by_time_, write.item->dot.time,
                    [&write](const UndecidedGroup& each) { return each == write.group; });
      }
      return is_its;
    });
  }
}

}  // namespace kindred
