#include "tree/node_edit.h"

#include <algorithm>
#include <utility>

#include "tree/detached.h"
#include "tree/node_walk.h"

namespace kindred {
namespace {

// A page with less than this part of its room is joined with a neighbour.
constexpr size_t kSparseParts = 4;
// Of a piece, so that every level has fewer entries than the one below, however long the keys.
constexpr size_t kPieceEntriesMin = 2;

using PageNumbers = absl::InlinedVector<uint64_t, 2>;

// Writes the entries of a level as pages, with `numbers` as far as they last, and appends their
// links.
void WritePieces(PageSet& pages, uint8_t level, std::string_view entries,
                 const PageNumbers& numbers, std::string* links) {
  const size_t pieces = (entries.size() + pages.page_bytes() - 1) / pages.page_bytes();
  for (size_t piece = 0; !entries.empty(); ++piece) {
    const size_t wanted_bytes = entries.size() / (piece < pieces ? pieces - piece : 1);
    EntryReader in(entries);
    NodeEntry last;
    uint64_t size = 0;
    for (size_t taken = 0; !in.AtEnd() && (taken < kPieceEntriesMin ||
                                           entries.size() - in.rest().size() < wanted_bytes);
         ++taken) {
      last = in.Next();
      size += level == 0 ? 1 : last.link().size;
    }
    const std::string_view its = entries.substr(0, entries.size() - in.rest().size());
    PageLink link = pages.Write(piece < numbers.size() ? numbers[piece] : 0, MakeNode(level, its));
    link.size = size;
    AppendLink(last.key, link, links);
    entries = in.rest();
  }
}

std::string EditEntries(PageSet& pages, std::string_view node, const NodeEdit& edit);

std::string EditLeafEntries(PageSet& pages, std::string_view entries, const NodeEdit& edit) {
  EntryReader in(entries);
  for (uint64_t rank = 0; rank < edit.from; ++rank) in.Next();
  const std::string_view before = entries.substr(0, entries.size() - in.rest().size());
  for (uint64_t rank = edit.from; rank < edit.to; ++rank) {
    const NodeEntry entry = in.Next();
    if (entry.is_link && edit.frees_values) pages.Free(entry.link().number, entry.link().size);
  }
  std::string edited;
  edited.reserve(before.size() + edit.entries.size() + in.rest().size());
  return std::move(edited.append(before).append(edit.entries).append(in.rest()));
}

std::string EditInnerEntries(PageSet& pages, std::string_view node, const NodeEdit& edit) {
  const uint8_t level = LevelOf(node);
  const NodeEntries links = ParseEntries(EntriesOf(node));
  if (links.empty()) FailAsDamaged();
  size_t first = 0;
  uint64_t begin = 0;
  for (; first + 1 < links.size() && begin + links[first].link().size <= edit.from; ++first)
    begin += links[first].link().size;

  // The children from `first` up to `end` are replaced by pages of `run`.
  std::string run;
  size_t end = first;
  size_t detached_end = 0, detached = 0;  // so many children before that one
  do {
    const uint64_t size = links[end].link().size;
    const NodeEdit its{std::max(edit.from, begin) - begin, std::min(edit.to - begin, size),
                       end == first ? edit.entries : "", edit.frees_values, edit.detached};
    if (edit.detached != nullptr && its.to - its.from == size) {
      DetachNode(links[end++].link(), edit.detached);
      detached_end = end;
      ++detached;
    } else {
      run += EditEntries(pages, ChildOf(pages, links[end++], level), its);
    }
    begin += size;
  } while (begin < edit.to && end < links.size());
  if (!run.empty() && run.size() < pages.page_bytes() / kSparseParts) {
    if (end < links.size()) {
      run += EntriesOf(ChildOf(pages, links[end++], level));
    } else if (first > 0) {
      run.insert(0, EntriesOf(ChildOf(pages, links[--first], level)));
    }
  }

  PageNumbers numbers;
  for (size_t i = first; i < end; ++i) {
    if (i >= detached_end - detached && i < detached_end) continue;
    numbers.push_back(links[i].link().number);
    pages.Free(numbers.back(), pages.Read(links[i].link()).size());
  }
  const std::string_view all = EntriesOf(node);
  std::string edited(all.begin(), links[first].bytes.begin());
  WritePieces(pages, level - 1, run, numbers, &edited);
  return std::move(edited.append(links[end - 1].bytes.end(), all.end()));
}

// The node's entries after the edit, however many.
std::string EditEntries(PageSet& pages, std::string_view node, const NodeEdit& edit) {
  return LevelOf(node) == 0 ? EditLeafEntries(pages, EntriesOf(node), edit)
                            : EditInnerEntries(pages, node, edit);
}

}  // namespace

std::string EditLeaf(PageSet& pages, std::string_view leaf, const NodeEdit& edit) {
  return MakeNode(0, EditLeafEntries(pages, EntriesOf(leaf), edit));
}

std::string EditRoot(PageSet& pages, std::string_view root, const NodeEdit& edit) {
  uint8_t level = LevelOf(root);
  std::string entries = EditEntries(pages, root, edit);
  while (level > 0 && !entries.empty()) {
    EntryReader in(entries);
    const NodeEntry only = in.Next();
    if (!in.AtEnd()) break;
    const std::string child(ChildOf(pages, only, level--));
    pages.Free(only.link().number, child.size());
    entries = EntriesOf(child);
  }
  while (entries.size() > 2 * pages.page_bytes() &&
         ParseEntries(entries).size() >= 2 * kPieceEntriesMin) {
    std::string links;
    WritePieces(pages, level++, entries, {}, &links);
    entries = std::move(links);
  }
  return MakeNode(level, entries);
}

}  // namespace kindred
