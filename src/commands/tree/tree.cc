#include "tree/tree.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "tree/node_edit.h"
#include "tree/node_walk.h"
#include "tree/tree_stop.h"

namespace kindred {
namespace {

constexpr uint64_t kSingleInsertsMax = 16;
// What is appended enters the body in so many pages at once, which are then nearly full.
constexpr size_t kAppendedPagesMax = 64;

// A longer value gets a page of its own.
size_t InlineBytesMax(const PageSet& pages) { return pages.page_bytes() / 2; }

// Its rank among the `size` ranks from `begin` on, or the nearest.
uint64_t RankIn(uint64_t rank, uint64_t begin, uint64_t size) {
  return std::clamp(rank, begin, begin + size) - begin;
}

}  // namespace

Tree::Tree(PageSet& pages, Root root, bool is_queue)
    : pages_(pages),
      root_(std::move(root)),
      is_queue_(is_queue),
      front_size_(CountOf(root_.front)),
      body_size_(CountOf(root_.body)),
      back_size_(CountOf(root_.back)) {
  constexpr uint64_t kSizeMax = uint64_t{1} << 48;
  if (LevelOf(root_.front) != 0 || LevelOf(root_.back) != 0 || body_size_ > kSizeMax)
    FailAsDamaged();
}

NodeEntry Tree::EntryAt(uint64_t rank) {
  if (rank < front_size_) return NodeCursor(pages_, root_.front).EntryAt(rank);
  rank -= front_size_;
  if (rank < body_size_) return body_cursor_.EntryAt(rank);
  return NodeCursor(pages_, root_.back).EntryAt(rank - body_size_);
}

Tree::Entry Tree::Loaded(const NodeEntry& entry) {
  return {entry.key, entry.is_link ? pages_.Read(entry.link()) : entry.value};
}

Tree::Entry Tree::At(uint64_t rank) { return Loaded(EntryAt(rank)); }
std::string_view Tree::KeyAt(uint64_t rank) { return EntryAt(rank).key; }

std::optional<Tree::Entry> Tree::AtIfKey(uint64_t rank, std::string_view key) {
  if (rank >= size()) return std::nullopt;
  const NodeEntry entry = EntryAt(rank);
  return entry.key == key ? std::optional(Loaded(entry)) : std::nullopt;
}

uint64_t Tree::LowerBound(std::string_view key) { return Bound(key, false); }
uint64_t Tree::UpperBound(std::string_view key) { return Bound(key, true); }

uint64_t Tree::Bound(std::string_view key, bool is_upper) {
  uint64_t rank = NodeCursor(pages_, root_.front).CountBefore(key, is_upper);
  if (rank == front_size_) rank += body_cursor_.CountBefore(key, is_upper);
  if (rank == front_size_ + body_size_)
    rank += NodeCursor(pages_, root_.back).CountBefore(key, is_upper);
  return rank;
}

bool Tree::Visit(uint64_t from, uint64_t to, Order order, NodeVisit visit) {
  const bool descends = order == Order::kDescending;
  const auto in = [&](const std::string& node, uint64_t begin, uint64_t size) {
    return VisitEntries(pages_, node, RankIn(from, begin, size), RankIn(to, begin, size), descends,
                        visit);
  };
  const auto front = [&] { return in(root_.front, 0, front_size_); };
  const auto body = [&] { return in(root_.body, front_size_, body_size_); };
  const auto back = [&] { return in(root_.back, front_size_ + body_size_, back_size_); };
  return descends ? back() && body() && front() : front() && body() && back();
}

void Tree::LoadAhead(uint64_t from, uint64_t to) {
  const auto in = [&](const std::string& node, uint64_t begin, uint64_t size) {
    VisitPages(pages_, node, RankIn(from, begin, size), RankIn(to, begin, size),
               [](uint64_t, std::string_view) {});
  };
  in(root_.front, 0, front_size_);
  in(root_.body, front_size_, body_size_);
  in(root_.back, front_size_ + body_size_, back_size_);
}

void Tree::Scan(uint64_t from, uint64_t to, Order order,
                absl::FunctionRef<void(const Entry&)> visit) {
  pages_.Spend(RankIn(to, from, size()));
  bool has_missed = false;
  try {
    Visit(from, to, order, [&](const NodeEntry& entry) {
      try {
        visit(Loaded(entry));
      } catch (const PageMissing&) {
        has_missed = true;
      }
      return true;
    });
  } catch (const PageMissing&) {
    LoadAhead(from, to);
    throw;
  }
  if (has_missed) throw PageMissing();
}

// It asks for as much again as it has visited, so a long scan is repeated O(log n) times.
void Tree::ScanWhile(uint64_t from, uint64_t to, Order order,
                     absl::FunctionRef<bool(const Entry&)> visit) {
  to = std::min(to, size());
  uint64_t visited = 0;
  try {
    Visit(from, to, order, [&](const NodeEntry& entry) {
      ++visited;
      return visit(Loaded(entry));
    });
  } catch (const PageMissing&) {
    const uint64_t reach = std::min(2 * visited, to - from);
    order == Order::kAscending ? LoadAhead(from, from + reach) : LoadAhead(to - reach, to);
    throw;
  }
}

std::string_view Tree::Encoded(std::string_view key, std::string_view value) {
  CHECK(key.size() <= kKeyBytesMax);
  encoded_.clear();
  if (value.size() <= InlineBytesMax(pages_)) {
    AppendEntry(key, value, &encoded_);
    return encoded_;
  }
  PageLink link = pages_.Write(0, std::string(value));
  link.size = value.size();
  AppendLink(key, link, &encoded_);
  return encoded_;
}

// Entries that come in order, as in an import, are gathered at their end of the tree. So each page
// is written once, and not once for every entry.
void Tree::Insert(uint64_t rank, std::string_view key, std::string_view value) {
  const bool is_at_end = !is_queue_ && (rank == 0 || rank == size());
  if (is_at_end && ++inserts_at_ends_ > kSingleInsertsMax) return Gather(rank == 0, key, value, 1);
  Splice(rank, rank, Encoded(key, value), 1);
}

void Tree::Append(std::string_view key, std::string_view value) {
  has_appended_ = true;
  Gather(false, key, value, kAppendedPagesMax);
}

void Tree::Gather(bool is_front, std::string_view key, std::string_view value, size_t pages_max) {
  const std::string_view entry = Encoded(key, value);
  std::string& end = is_front ? root_.front : root_.back;
  if (end.empty()) end.push_back(0);
  is_front ? end.insert(1, entry) : end.append(entry);
  ++(is_front ? front_size_ : back_size_);
  if (end.size() > pages_max * pages_.page_bytes()) SpillEnd(is_front, pages_.page_bytes() / 4);
}

void Tree::Replace(uint64_t rank, std::string_view value) {
  Splice(rank, rank + 1, Encoded(KeyAt(rank), value), 1);
}

void Tree::ReplaceRange(uint64_t from, uint64_t to, std::span<const OwnedEntry> entries) {
  std::string encoded;
  for (const OwnedEntry& entry : entries) encoded += Encoded(entry.key, entry.value);
  Splice(from, to, encoded, entries.size());
}

void Tree::Erase(uint64_t from, uint64_t to, std::string* detached) {
  if (from >= to) return;
  if (is_queue_ && from == 0 && to < size() && front_size_ == 0) RefillEnd(true);
  if (is_queue_ && from > 0 && to == size() && back_size_ == 0) RefillEnd(false);
  Splice(from, to, {}, 0, detached);
}

void Tree::EraseRanks(std::vector<uint64_t> ranks) {
  if (ranks.size() == 1) return Erase(ranks.front());
  body_cursor_.Reset();
  std::ranges::sort(ranks);
  if (!ranks.empty() && ranks.back() >= size()) FailAsDamaged();
  const auto apply = [&](auto how, std::string& node, uint64_t begin, uint64_t& size) {
    const std::span its(std::ranges::lower_bound(ranks, begin),
                        std::ranges::lower_bound(ranks, begin + size));
    if (its.empty()) return;
    node = how(pages_, node, RankErasure{its, begin});
    size -= its.size();
  };
  const uint64_t back_begin = front_size_ + body_size_;
  apply(EraseFromRoot, root_.body, front_size_, body_size_);
  apply(EraseFromLeaf, root_.front, 0, front_size_);
  apply(EraseFromLeaf, root_.back, back_begin, back_size_);
}

void Tree::Splice(uint64_t from, uint64_t to, std::string_view entries, uint64_t count,
                  std::string* detached) {
  if (from > to || to > size()) FailAsDamaged();
  body_cursor_.Reset();
  const uint64_t back_begin = front_size_ + body_size_;
  // An entry that goes between the body and an end of a queue joins the end.
  const bool joins_end = is_queue_ && from == to;
  const bool to_back = from > back_begin || (from == back_begin && (joins_end || from < to) &&
                                             (from > 0 || from < to || empty()));
  const bool to_front = !to_back && (from < front_size_ || (from == front_size_ && joins_end));
  const auto edit_in = [&](uint64_t begin, uint64_t size, bool gets_entries) {
    return NodeEdit{RankIn(from, begin, size), RankIn(to, begin, size), gets_entries ? entries : "",
                    true, detached};
  };
  const NodeEdit front = edit_in(0, front_size_, to_front);
  const NodeEdit body = edit_in(front_size_, body_size_, !to_front && !to_back);
  const NodeEdit back = edit_in(back_begin, back_size_, to_back);
  const auto apply = [&](const NodeEdit& edit, auto how, std::string& node, uint64_t& size) {
    if (edit.from == edit.to && edit.entries.empty()) return;
    node = how(pages_, node, edit);
    size += (edit.entries.empty() ? 0 : count) - (edit.to - edit.from);
  };
  try {
    apply(body, EditRoot, root_.body, body_size_);
  } catch (const PageMissing&) {
    if (detached == nullptr) LoadAhead(from, to);
    throw;
  }
  apply(front, EditLeaf, root_.front, front_size_);
  apply(back, EditLeaf, root_.back, back_size_);
  if (root_.front.size() > pages_.page_bytes()) SpillEnd(true, pages_.page_bytes() / 4);
  if (root_.back.size() > pages_.page_bytes()) SpillEnd(false, pages_.page_bytes() / 4);
}

// Moves about a page of entries out of the body.
void Tree::RefillEnd(bool is_front) {
  if (body_size_ == 0) return;
  absl::InlinedVector<std::string_view, 96> taken;
  size_t bytes = 0;
  VisitEntries(pages_, root_.body, 0, body_size_, !is_front, [&](const NodeEntry& entry) {
    taken.push_back(entry.bytes);
    bytes += entry.bytes.size();
    return bytes < pages_.page_bytes() / 2;
  });
  if (!is_front) std::ranges::reverse(taken);
  std::string leaf(1, '\0');
  for (std::string_view entry : taken) leaf += entry;
  const uint64_t from = is_front ? 0 : body_size_ - taken.size();
  body_cursor_.Reset();
  root_.body = EditRoot(pages_, root_.body, {from, from + taken.size(), {}, false});
  body_size_ -= taken.size();
  (is_front ? root_.front : root_.back) = std::move(leaf);
  (is_front ? front_size_ : back_size_) = taken.size();
}

// Moves the inner entries of an end into the body. Some stay, or a pop would fetch them back.
void Tree::SpillEnd(bool is_front, size_t kept_bytes_max) {
  std::string& end = is_front ? root_.front : root_.back;
  uint64_t& end_size = is_front ? front_size_ : back_size_;
  const std::string_view all = EntriesOf(end);
  const auto is_before_cut = [&](const NodeEntry& entry) {
    return is_front ? static_cast<size_t>(entry.bytes.end() - all.begin()) <= kept_bytes_max
                    : static_cast<size_t>(all.end() - entry.bytes.begin()) > kept_bytes_max;
  };
  size_t cut = 0, before_cut = 0;
  for (EntryReader in(all); !in.AtEnd() && is_before_cut(in.Next()); ++before_cut)
    cut = all.size() - in.rest().size();
  const uint64_t kept = is_front ? before_cut : end_size - before_cut;
  const uint64_t at = is_front ? 0 : body_size_;
  body_cursor_.Reset();
  root_.body =
      EditRoot(pages_, root_.body, {at, at, is_front ? all.substr(cut) : all.substr(0, cut)});
  body_size_ += end_size - kept;
  end_size = kept;
  end = MakeNode(0, is_front ? all.substr(0, cut) : all.substr(cut));
}

const Tree::Root& Tree::Finish() {
  if (!is_queue_ && front_size_ > 0) SpillEnd(true, 0);
  if (!is_queue_ && back_size_ > 0) SpillEnd(false, 0);
  if (has_appended_ && root_.back.size() > pages_.page_bytes())
    SpillEnd(false, pages_.page_bytes() / 4);
  return root_;
}

void Tree::CopyPages(PageSet& into) {
  for (const std::string* node : {&root_.front, &root_.body, &root_.back}) {
    VisitPages(pages_, *node, 0, UINT64_MAX, [&](uint64_t number, std::string_view bytes) {
      into.Write(number, std::string(bytes));
    });
  }
}

}  // namespace kindred
