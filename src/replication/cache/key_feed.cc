#include "cache/key_feed.h"

#include <algorithm>
#include <mutex>
#include <utility>

#include "store/keys.h"

namespace kindred {
namespace {

constexpr size_t kFeedPageBytesMax = size_t{1} << 20;

bool HasOnlyTombstones(const Record& record) {
  return std::ranges::all_of(record.versions,
                             [](const Version& each) { return each.kind == Kind::kTombstone; });
}

bool HaveSameVersions(const Record& a, const Record& b) {
  const auto are_same = [](const Version& x, const Version& y) {
    return x.dot == y.dot && x.kind == y.kind;
  };
  return std::ranges::equal(a.versions, b.versions, are_same);
}

}  // namespace

// A tombstone counts even where the key was absent, since this replica may have missed its value.
void KeyFeed::Add(std::string_view record_key, const Record& before, const Record& after) {
  const bool is_collected = after.versions.empty() && HasOnlyTombstones(before);
  if (FlaggedDbOf(record_key) >= kDatabases || is_collected || HaveSameVersions(before, after))
    return;
  const Version* const newest = Newest(after);
  Entry entry{std::string(record_key), newest != nullptr && newest->guarded ? newest->dot : Dot()};
  const std::lock_guard lock(mutex_);
  if (is_on_) Append(std::move(entry));
}

void KeyFeed::Append(Entry entry) {
  bytes_ += sizeof(Entry) + entry.record_key.size();
  entries_.push_back(std::move(entry));
  for (; bytes_ > kBytesMax; ++first_.number) {
    bytes_ -= sizeof(Entry) + entries_.front().record_key.size();
    entries_.pop_front();
  }
}

KeyFeed::Page KeyFeed::Read(Position from, bool tells_all, IsSettled is_settled, uint64_t new_feed,
                            uint64_t now_ms) {
  const std::lock_guard lock(mutex_);
  read_ms_ = now_ms;
  if (!is_on_.exchange(true)) first_ = {new_feed, 0};
  const uint64_t end = first_.number + entries_.size();
  Page page{{}, from};
  page.has_gap = from.feed != first_.feed || from.number < first_.number || from.number > end;
  // The reader makes up for a gap by reading all keys, which finds the settled writes.
  if (page.has_gap) page.next = {first_.feed, end};
  const uint64_t page_end = std::min<uint64_t>(end, page.next.number + kPageEntriesMax);
  std::vector<Entry> repeats;
  for (size_t bytes = 0; page.next.number < page_end && bytes < kFeedPageBytesMax;) {
    Entry& entry = entries_[page.next.number++ - first_.number];
    bytes += entry.record_key.size();
    if (!entry.has_repeat && entry.dot.time != 0 && !is_settled(entry.dot)) {
      repeats.push_back({entry.record_key, entry.dot, /*is_repeat=*/true});
      entry.has_repeat = true;
    }
    if (tells_all || !entry.is_repeat || !entry.has_repeat)
      page.record_keys.push_back(entry.record_key);
  }
  page.has_more = page.next.number < end;
  for (Entry& repeat : repeats) Append(std::move(repeat));
  return page;
}

void KeyFeed::EndIfUnread(uint64_t now_ms) {
  const std::lock_guard lock(mutex_);
  if (!is_on_ || now_ms < read_ms_ + kUnreadMsMax) return;
  is_on_ = false;
  entries_ = {};
  bytes_ = 0;
}

}  // namespace kindred
