#include "script/script_queries.h"

#include <algorithm>
#include <iterator>

#include "base/hash.h"
#include "value/type.h"

namespace kindred {

uint64_t CursorOfKey(const Topology& topology, std::string_view key) {
  return CursorOfSlot(topology.SlotOf(key)) | Hash32(key);
}

void KeyListing::AddRange(uint64_t from, uint64_t until, uint64_t examined) {
  examined_ += examined;
  auto next = ranges_.upper_bound(from);
  if (next != ranges_.begin() && std::prev(next)->second >= from) from = (--next)->first;
  for (; next != ranges_.end() && next->first <= until; next = ranges_.erase(next)) {
    until = std::max(until, next->second);
  }
  ranges_.emplace(from, until);
}

uint64_t KeyListing::KnownUntil(uint64_t cursor) const {
  const auto next = ranges_.upper_bound(cursor);
  return next == ranges_.begin() ? cursor : std::max(cursor, std::prev(next)->second);
}

void KeyListing::AddKey(uint64_t cursor, std::string name) {
  keys_.emplace_hint(keys_.end(), cursor, std::move(name));
}

bool ScriptQueries::IsInAllListings(uint64_t cursor, const std::string& name, uint8_t db,
                                    Kind kind) const {
  return !listings.empty() && std::ranges::all_of(listings, [&](const auto& each) {
    const KeyFilter& filter = each.first;
    return filter.db == db && (filter.type.empty() || IsTypeNamed(kind, filter.type)) &&
           each.second.keys().contains({cursor, name});
  });
}

size_t ScriptQueries::ListedKeys() const {
  size_t keys = 0;
  for (const auto& [filter, listing] : listings) keys += listing.keys().size();
  return keys;
}

void ScriptQueries::ForgetKeys() {
  listings.clear();
  std::erase_if(replies, [](const auto& each) { return each.first.args.front() == "dbsize"; });
}

}  // namespace kindred
