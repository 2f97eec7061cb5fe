#include "replica/watched_keys.h"

namespace kindred {

WatchedKeys::Table::iterator WatchedKeys::Add(std::string key) {
  return table_.emplace(std::move(key), Seen());
}

void WatchedKeys::Remove(Table::iterator watch) { table_.erase(watch); }

void WatchedKeys::OnTombstone(std::string_view key, uint64_t digest) {
  for (auto [each, end] = table_.equal_range(key); each != end; ++each)
    each->second.tombstone = digest;
}

void WatchedKeys::OnWrite(std::string_view key, const Dot& dot, uint64_t written) {
  if (written == kNeverWritten) return;
  for (auto [each, end] = table_.equal_range(key); each != end; ++each) {
    Version& last = each->second.last;
    if (dot.time < last.dot.time) continue;
    last.dot = dot;
    last.written = written;
  }
}

}  // namespace kindred
