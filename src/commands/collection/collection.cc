#include "collection/collection.h"

#include <algorithm>
#include <memory>
#include <span>
#include <utility>

#include "base/check.h"
#include "base/splices.h"
#include "resp/errors.h"
#include "tree/detached.h"
#include "tree/tree_stop.h"

namespace kindred {
namespace {

constexpr size_t kHistorySection = 1;
constexpr size_t kHeaderSection = 2;
constexpr size_t kFirstTreeSection = 3;
constexpr size_t kSectionsOfTree = 3;

bool EndsWithRenamed(std::span<const std::string_view> sections) {
  return sections.size() > kFirstTreeSection &&
         (sections.size() - kFirstTreeSection) % kSectionsOfTree == 1;
}

std::string LengthOf(std::string_view section) {
  std::string length;
  ByteWriter(&length).Varint(section.size());
  return length;
}

// Every section but the head has its length before it.
std::string Joined(std::span<const std::string_view> sections) {
  std::string value(sections.front());
  ByteWriter out(&value);
  for (std::string_view section : sections.subspan(1)) out.Bytes(section);
  return value;
}

// REQUIRES: they have equally many sections
std::string SplicesBetween(std::span<const std::string_view> before,
                           std::span<const std::string_view> after) {
  std::string splices;
  size_t offset = 0;
  const auto add = [&](std::string_view old_bytes, std::string_view new_bytes) {
    AddSplice(offset, old_bytes, new_bytes, &splices);
    offset += new_bytes.size();
  };
  for (size_t i = 0; i < after.size(); ++i) {
    if (i > 0) add(LengthOf(before[i]), LengthOf(after[i]));
    add(before[i], after[i]);
  }
  return splices;
}

}  // namespace

Collection::Collection(Kind kind, const ValueView* value, PageSource& source,
                       std::string_view owner, uint8_t db, const PageChanges& earlier,
                       const CollectionWrite& write)
    : kind_(kind),
      before_(Split(value)),
      renamed_(StoredRenamed()),
      pages_(source, renamed_.has_value() ? renamed_->key : owner, db, HeadOf(before_), earlier,
             write.pages_max),
      write_(write) {
  if (!before_.empty()) header_ = before_[kHeaderSection];
  if (!before_.empty() && is_queue()) detached_ = before_[kHistorySection];
}

Collection::Sections Collection::Split(const ValueView* value) {
  if (value == nullptr) return {};
  ByteReader in(value->payload);
  CollectionHead::Decode(in);
  Sections sections = {value->payload.str().substr(0, value->payload.size() - in.remaining())};
  constexpr size_t kSectionsMax = kFirstTreeSection + kTreesMax * kSectionsOfTree + 1;
  while (in.remaining() > 0 && sections.size() < kSectionsMax) sections.push_back(in.Bytes());
  const bool is_whole = sections.size() >= kFirstTreeSection &&
                        (sections.size() - kFirstTreeSection) % kSectionsOfTree <= 1;
  if (!in.AtEnd() || !is_whole) FailAsDamaged();
  return sections;
}

// An edit may come back long after its key has grown and handed its tree over. So it forgets that.
CollectionHead Collection::HeadOf(const Sections& sections) {
  if (sections.empty()) return {};
  ByteReader in(sections.front());
  CollectionHead head = CollectionHead::Decode(in);
  if (head.ancestor != 0 && head.pages == 0) head.tree = {};
  return head;
}

std::optional<Renamed> Collection::StoredRenamed() const {
  if (!EndsWithRenamed(before_) || HeadOf(before_).tree.time == 0) return std::nullopt;
  const std::optional<Renamed> renamed = Renamed::Decode(before_.back());
  if (!renamed.has_value()) FailAsDamaged();
  return renamed;
}

size_t Collection::stored_trees() const {
  return before_.empty() ? 0 : (before_.size() - kFirstTreeSection) / kSectionsOfTree;
}

AddHistory& Collection::history() {
  if (history_.has_value()) return *history_;
  history_ = AddHistory::Decode(before_.empty() ? "" : before_[kHistorySection]);
  if (write_.is_edit() && !write_.continues_edit) history_->decided = history_->unguarded;
  return *history_;
}

Stamp Collection::stamp() {
  if (stamp_.has_value()) return *stamp_;
  if (!write_.is_edit()) {
    const auto nonce = static_cast<uint16_t>(history().born == 0 ? pages_.random().Next() : 0);
    return stamp_.emplace(history().StampGuarded(write_.now_ms, nonce));
  }
  return stamp_.emplace(write_.dot);
}

// Or as none.
void Collection::MarkAsEdit() {
  if (!write_.is_edit() && head().ancestor == 0) return;
  AddHistory& adds = history();
  Context own;
  if (write_.is_edit()) own.Add(write_.dot);
  adds.AddUnguarded(own);
  if (!write_.is_edit()) adds.decided = {};
  pages_.head().ancestor = write_.ancestor;
  pages_.head().is_empty = write_.is_edit() && IsEmpty();
}

Tree& Collection::tree(size_t index) {
  std::unique_ptr<Tree>& tree = trees_.at(index);
  if (tree != nullptr) return *tree;
  Tree::Root root;
  if (index < stored_trees()) {
    const std::string_view* nodes = &before_[kFirstTreeSection + index * kSectionsOfTree];
    root = {std::string(nodes[0]), std::string(nodes[1]), std::string(nodes[2])};
  }
  tree = std::make_unique<Tree>(pages_, std::move(root), index == 0 && is_queue());
  return *tree;
}

void Collection::SwapTrees(size_t a, size_t b) {
  tree(a);
  tree(b);
  trees_[a].swap(trees_[b]);
}

void Collection::Trim(Tree& tree, uint64_t from, uint64_t to) {
  CHECK(is_queue());
  if (to <= from + write_.pruned_pages_max) return tree.Erase(from, to);
  tree.Erase(from, to, &detached_);
  Prune();
}

void Collection::Prune() { PruneDetached(pages_, write_.pruned_pages_max, &detached_); }

// Pages do not name their tree, so their hashes stay as they are. Detached ones are left out.
void Collection::CopyFrom(Collection& other) {
  CHECK(before_.empty() && kind_ == other.kind_);
  const auto roots =
      std::span(other.before_).subspan(kFirstTreeSection, other.stored_trees() * kSectionsOfTree);
  const bool has_pages = pages_.LeaveCopyToSource(other.pages_, roots);
  const bool is_counted = other.detached_.empty();
  if (!has_pages && is_counted) pages_.CheckChanged(other.head().pages);
  header_ = other.header_;
  if (!is_queue() && !other.before_[kHistorySection].empty()) history_ = other.history();
  pages_.head().due_ms = other.head().due_ms;
  for (size_t i = 0; i < other.stored_trees(); ++i) {
    if (!has_pages) other.tree(i).CopyPages(pages_);
    trees_[i] = std::make_unique<Tree>(pages_, other.tree(i).Finish(), i == 0 && is_queue());
  }
  if (is_counted ? head().pages != other.head().pages : other.pages_.has_missed())
    throw PageMissing();
  pages_.head().next_page = other.head().next_page;
}

std::string Collection::HandOver(std::string_view key, PageChanges* pages) const {
  const uint64_t renames = renamed_.value_or(Renamed()).renames + 1;
  *pages = {head().tree, std::string(pages_.owner()), pages_.earlier().pages};
  pages->pages[kOwnerPage] = std::make_shared<const std::string>(Renamed{renames, key}.Encode());
  const std::string first_owner = Renamed{renames, pages_.owner()}.Encode();
  Sections after = before_;
  after.resize(kFirstTreeSection + stored_trees() * kSectionsOfTree);
  after.push_back(first_owner);
  return Joined(after);
}

Change Collection::Finish(uint64_t expires_ms, bool is_written, PageChanges* pages) {
  Sections after = before_;
  after.resize(kFirstTreeSection + stored_trees() * kSectionsOfTree);
  for (size_t i = 0; i < kTreesMax; ++i) {
    if (trees_[i] == nullptr || (trees_[i]->empty() && i >= stored_trees())) continue;
    const Tree::Root& root = trees_[i]->Finish();
    const size_t at = kFirstTreeSection + i * kSectionsOfTree;
    after.resize(std::max(after.size(), at + kSectionsOfTree));
    after[at] = root.front;
    after[at + 1] = root.body;
    after[at + 2] = root.back;
  }
  after[kHeaderSection] = header_;
  if (is_queue()) after[kHistorySection] = detached_;
  if (EndsWithRenamed(before_)) after.push_back(before_.back());
  if (!is_written && after == before_) return Change::None();
  if (EndsWithRenamed(before_) && !renamed_.has_value()) after.pop_back();
  MarkAsEdit();
  std::string head_bytes;
  ByteWriter out(&head_bytes);
  head().Encode(out);
  after.front() = head_bytes;
  const std::string history_bytes = history_.has_value() ? history_->Encode() : "";
  if (history_.has_value()) after[kHistorySection] = history_bytes;
  *pages = pages_.TakeChanges();
  if (after.size() != before_.size()) return Change::Put({kind_, expires_ms, Joined(after)});
  return Change::Elements({kind_, expires_ms, {}}, SplicesBetween(before_, after));
}

}  // namespace kindred
