#include "tree/node_walk.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace kindred {
namespace {

// The subrange of [from, to) that lies in the `size` ranks from `begin` on, counted from there.
std::pair<uint64_t, uint64_t> Within(uint64_t from, uint64_t to, uint64_t begin, uint64_t size) {
  return {std::clamp(from, begin, begin + size) - begin,
          std::clamp(to, begin, begin + size) - begin};
}

}  // namespace

std::string_view ChildOf(PageSet& pages, const NodeEntry& entry, uint8_t level) {
  const std::string_view child = pages.Read(entry.link());
  if (LevelOf(child) + 1 != level) FailAsDamaged();
  return child;
}

NodeEntry FindEntry(PageSet& pages, std::string_view node, uint64_t rank) {
  const uint8_t level = LevelOf(node);
  for (EntryReader in(EntriesOf(node));;) {
    const NodeEntry entry = in.Next();
    const uint64_t size = level == 0 ? 1 : entry.link().size;
    if (rank < size)
      return level == 0 ? entry : FindEntry(pages, ChildOf(pages, entry, level), rank);
    rank -= size;
  }
}

uint64_t CountBefore(PageSet& pages, std::string_view node, std::string_view key, bool is_upper) {
  const uint8_t level = LevelOf(node);
  uint64_t count = 0;
  for (EntryReader in(EntriesOf(node)); !in.AtEnd();) {
    const NodeEntry entry = in.Next();
    const bool is_before = is_upper ? entry.key <= key : entry.key < key;
    if (!is_before && level == 0) break;
    if (!is_before) return count + CountBefore(pages, ChildOf(pages, entry, level), key, is_upper);
    count += level == 0 ? 1 : entry.link().size;
  }
  return count;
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
