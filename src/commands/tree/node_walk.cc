#include "tree/node_walk.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/bytes.h"

namespace kindred {
namespace {

// The subrange of [from, to) that lies in the `size` ranks from `begin` on, counted from there.
std::pair<uint64_t, uint64_t> Within(uint64_t from, uint64_t to, uint64_t begin, uint64_t size) {
  return {std::clamp(from, begin, begin + size) - begin,
          std::clamp(to, begin, begin + size) - begin};
}

// The first eight bytes as a number, padded with zeros. It decides most comparisons without a call.
inline uint64_t HeadOf(std::string_view key) {
  const size_t size = std::min(key.size(), sizeof(uint64_t));
  if (size >= sizeof(uint32_t)) {
    const uint64_t first = ByteReader(key).U32();
    const uint64_t last = ByteReader(key.substr(size - sizeof(uint32_t))).U32();
    return first << 32 | last << (64 - 8 * size);
  }
  uint64_t head = 0;
  for (size_t i = 0; i < size; ++i) head |= uint64_t{static_cast<uint8_t>(key[i])} << (56 - 8 * i);
  return head;
}

}  // namespace

[[gnu::noinline]] std::string_view ChildOf(PageSet& pages, const NodeEntry& entry, uint8_t level) {
  const std::string_view child = pages.Read(entry.link());
  if (LevelOf(child) + 1 != level) FailAsDamaged();
  return child;
}

const NodeCursor::Place& NodeCursor::Seek(const auto& is_before) {
  if (path_.empty()) path_.push_back({root_});
  for (size_t depth = 0;; ++depth) {
    Place place = path_[depth];
    if (place.rank != place.node_rank && !is_before(place.key_before, place.rank))
      place = {place.node, place.node_rank};
    const uint8_t level = LevelOf(place.node);
    for (EntryReader in(place.rest); !in.AtEnd(); place.rest = in.rest()) {
      const NodeEntry entry = in.Next();
      const uint64_t end = place.rank + (level == 0 ? 1 : entry.link().size);
      if (!is_before(entry.key, end)) break;
      place.rank = end;
      place.key_before = entry.key;
    }
    if (place.rest.size() != path_[depth].rest.size()) {
      path_.erase(path_.begin() + depth + 1, path_.end());
      path_[depth] = place;
    }
    if (level == 0 || place.rest.empty()) return path_[depth];
    if (depth + 1 == path_.size()) {
      path_.push_back({ChildOf(pages_, EntryReader(place.rest).Next(), level), place.rank});
    } else {
      pages_.Spend(1);
    }
  }
}

NodeEntry NodeCursor::EntryAt(uint64_t rank) {
  const auto is_before = [rank](std::string_view, uint64_t end) { return end <= rank; };
  return EntryReader(Seek(is_before).rest).Next();
}

[[gnu::flatten]] uint64_t NodeCursor::CountBefore(std::string_view key, bool is_upper) {
  if (root_.empty()) return 0;
  const auto is_before = [=, head = HeadOf(key)](std::string_view other, uint64_t) {
    if (const uint64_t its_head = HeadOf(other); its_head != head) return its_head < head;
    return is_upper ? other <= key : other < key;
  };
  return Seek(is_before).rank;
}

bool VisitEntries(PageSet& pages, std::string_view node, uint64_t from, uint64_t to, bool descends,
                  absl::FunctionRef<bool(const NodeEntry&)> visit) {
  if (from >= to) return true;
  struct Reached {
    NodeEntry entry;
    uint64_t from, to;
  };
  const uint8_t level = LevelOf(node);
  const auto enter = [&](const Reached& each) {
    if (level == 0) return visit(each.entry);
    return VisitEntries(pages, ChildOf(pages, each.entry, level), each.from, each.to, descends,
                        visit);
  };
  absl::InlinedVector<Reached, 4> later;
  EntryReader in(EntriesOf(node));
  for (uint64_t begin = 0; begin < to;) {
    const NodeEntry entry = in.Next();
    const uint64_t size = level == 0 ? 1 : entry.link().size;
    if (size > UINT64_MAX - begin) FailAsDamaged();
    const auto [first, last] = Within(from, to, begin, size);
    begin += size;
    if (first == last) continue;
    if (descends) later.push_back({entry, first, last});
    if (!descends && !enter({entry, first, last})) return false;
  }
  return std::all_of(later.rbegin(), later.rend(), enter);
}

void VisitPages(PageSet& pages, std::string_view node, uint64_t from, uint64_t to,
                absl::FunctionRef<void(uint64_t number, std::string_view bytes)> visit) {
  const uint8_t level = LevelOf(node);
  EntryReader in(EntriesOf(node));
  for (uint64_t begin = 0; begin < to && !in.AtEnd();) {
    const NodeEntry entry = in.Next();
    const uint64_t size = level == 0 ? 1 : entry.link().size;
    if (size > UINT64_MAX - begin) FailAsDamaged();
    const auto [first, last] = Within(from, to, begin, size);
    begin += size;
    if (first >= last || !entry.is_link) continue;
    const std::optional<std::string_view> page = pages.TryRead(entry.link());
    if (!page.has_value()) continue;
    visit(entry.link().number, *page);
    if (level > 0) VisitPages(pages, ChildOf(pages, entry, level), first, last, visit);
  }
}

}  // namespace kindred
