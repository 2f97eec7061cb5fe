#include "tree/node_edit.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "tree/detached.h"
#include "tree/node_walk.h"
#include "tree/tree_stop.h"

namespace kindred {
namespace {

// A page with less than this fraction of its room is joined with a neighbour.
constexpr size_t kSparseDivisor = 4;
// Of a piece, so that every level has fewer entries than the one below, however long the keys.
constexpr size_t kPieceEntriesMin = 2;
// Pages that are written in bulk keep this fraction free, so that not each next change splits one.
constexpr size_t kSlackDivisor = 16;

using PageNumbers = absl::InlinedVector<uint64_t, 2>;

// Writes the entries of a level as pages, with `numbers` as far as they last, and appends their
// links.
void WritePieces(PageSet& pages, uint8_t level, std::string_view entries,
                 const PageNumbers& numbers, std::string* links) {
  const size_t page = pages.page_bytes();
  const size_t room = entries.size() > 3 * page ? page - page / kSlackDivisor : page;
  const size_t pieces = (entries.size() + room - 1) / room;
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

// The child in which an edit begins.
struct FirstChild {
  NodeEntry link;
  size_t index = 0;
  uint64_t begin = 0;  // rank
};

FirstChild FirstChildOf(std::string_view node, const NodeEdit& edit) {
  EntryReader in(EntriesOf(node));
  for (uint64_t index = 0, begin = 0;; ++index) {
    const NodeEntry link = in.Next();
    const uint64_t end = begin + link.link().size;
    if (in.AtEnd() || end > edit.from) return {link, index, begin};
    begin = end;
  }
}

// The usual edit leaves one child in one page, with its last key. So neither its entries nor the
// other links have to be parsed.
std::string ReplaceChild(PageSet& pages, std::string_view node, const NodeEntry& child,
                         std::string_view entries, const NodeEdit& edit) {
  const PageLink before = child.link();
  pages.Free(before.number, pages.Read(before).size());
  PageLink after = pages.Write(before.number, MakeNode(LevelOf(node) - 1, entries));
  after.size = before.size - (edit.to - edit.from) + ParseEntries(edit.entries).size();
  std::string edited;
  edited.reserve(node.size());
  edited.append(EntriesOf(node).begin(), child.bytes.begin());
  AppendLink(child.key, after, &edited);
  return std::move(edited.append(child.bytes.end(), node.end()));
}

std::string EditInnerEntries(PageSet& pages, std::string_view node, const NodeEdit& edit) {
  const uint8_t level = LevelOf(node);
  auto [child, first, begin] = FirstChildOf(node, edit);

  // The children from `first` up to `end` are replaced by pages of `run`.
  std::string run;
  size_t end = first;
  if (edit.to < begin + child.link().size) {
    run = EditEntries(
        pages, ChildOf(pages, child, level),
        {edit.from - begin, edit.to - begin, edit.entries, edit.frees_values, edit.detached});
    if (run.size() >= pages.page_bytes() / kSparseDivisor && run.size() <= pages.page_bytes())
      return ReplaceChild(pages, node, child, run, edit);
    begin += child.link().size;
    ++end;
  }
  const NodeEntries links = ParseEntries(EntriesOf(node));
  size_t detached_end = 0, detached = 0;  // so many children before that one
  while (end == first || (begin < edit.to && end < links.size())) {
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
  }
  if (!run.empty() && run.size() < pages.page_bytes() / kSparseDivisor) {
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

std::string EraseEntries(PageSet& pages, std::string_view node, RankErasure erasure);

std::string EraseLeafEntries(PageSet& pages, std::string_view entries, RankErasure erasure) {
  std::string kept;
  kept.reserve(entries.size());
  EntryReader in(entries);
  uint64_t rank = erasure.begin;
  for (uint64_t erased : erasure.ranks) {
    for (; rank < erased; ++rank) kept += in.Next().bytes;
    const NodeEntry entry = in.Next();
    if (entry.is_link) pages.Free(entry.link().number, entry.link().size);
    ++rank;
  }
  return std::move(kept.append(in.rest()));
}

// Neighbouring children of a node: one that stays as it is, or the entries of some that are freed.
struct ChildRun {
  const NodeEntry* unchanged = nullptr;
  std::string entries = {};
  PageNumbers numbers = {};
};

ChildRun FreeChild(PageSet& pages, const NodeEntry& link, std::string entries) {
  pages.Free(link.link().number, pages.Read(link.link()).size());
  return {nullptr, std::move(entries), {link.link().number}};
}

// Adds a run behind the others, and joins it with the last if one of the two is too small.
void AddChildRun(PageSet& pages, uint8_t level, ChildRun run, std::vector<ChildRun>* runs) {
  const auto is_sparse = [&](const ChildRun& each) {
    return each.unchanged == nullptr && each.entries.size() < pages.page_bytes() / kSparseDivisor;
  };
  if (run.unchanged == nullptr && run.entries.empty()) return;
  if (runs->empty() || !(is_sparse(run) || is_sparse(runs->back())))
    return runs->push_back(std::move(run));
  for (ChildRun* each : {&runs->back(), &run}) {
    if (const NodeEntry* link = each->unchanged)
      *each = FreeChild(pages, *link, std::string(EntriesOf(ChildOf(pages, *link, level))));
  }
  runs->back().entries += run.entries;
  runs->back().numbers.push_back(run.numbers.front());
}

// It goes on behind a missing page, so that all of them are loaded together.
std::string EraseInnerEntries(PageSet& pages, std::string_view node, RankErasure erasure) {
  const uint8_t level = LevelOf(node);
  const NodeEntries links = ParseEntries(EntriesOf(node));
  std::vector<ChildRun> runs;
  runs.reserve(links.size());
  bool has_missed = false;
  for (const NodeEntry& link : links) {
    const uint64_t end = erasure.begin + link.link().size;
    const std::span ranks(erasure.ranks.begin(), std::ranges::lower_bound(erasure.ranks, end));
    try {
      ChildRun run{&link};
      if (!ranks.empty()) {
        run = FreeChild(pages, link,
                        EraseEntries(pages, ChildOf(pages, link, level), {ranks, erasure.begin}));
      }
      AddChildRun(pages, level, std::move(run), &runs);
    } catch (const PageMissing&) {
      has_missed = true;
      runs.clear();
    }
    erasure = {erasure.ranks.subspan(ranks.size()), end};
  }
  if (has_missed) throw PageMissing();
  std::string edited;
  for (const ChildRun& run : runs) {
    if (run.unchanged != nullptr) {
      edited += run.unchanged->bytes;
    } else {
      WritePieces(pages, level - 1, run.entries, run.numbers, &edited);
    }
  }
  return edited;
}

std::string EraseEntries(PageSet& pages, std::string_view node, RankErasure erasure) {
  return LevelOf(node) == 0 ? EraseLeafEntries(pages, EntriesOf(node), erasure)
                            : EraseInnerEntries(pages, node, erasure);
}

// With fewer or more levels if there are too few or too many entries.
std::string MakeRoot(PageSet& pages, uint8_t level, std::string entries) {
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

}  // namespace

std::string EditLeaf(PageSet& pages, std::string_view leaf, const NodeEdit& edit) {
  return MakeNode(0, EditLeafEntries(pages, EntriesOf(leaf), edit));
}

std::string EditRoot(PageSet& pages, std::string_view root, const NodeEdit& edit) {
  return MakeRoot(pages, LevelOf(root), EditEntries(pages, root, edit));
}

std::string EraseFromLeaf(PageSet& pages, std::string_view leaf, RankErasure erasure) {
  return MakeNode(0, EraseLeafEntries(pages, EntriesOf(leaf), erasure));
}

std::string EraseFromRoot(PageSet& pages, std::string_view root, RankErasure erasure) {
  return MakeRoot(pages, LevelOf(root), EraseEntries(pages, root, erasure));
}

}  // namespace kindred
