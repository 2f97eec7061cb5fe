#include "script/script_queries.h"

#include <algorithm>
#include <iterator>

#include "base/hash.h"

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
  keys_.emplace(cursor, std::move(name));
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
