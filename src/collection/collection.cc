#include "collection/collection.h"

#include <algorithm>
#include <span>
#include <utility>

#include "base/check.h"
#include "tree/tree_stop.h"
#include "value/splices.h"
#include "resp/errors.h"

namespace kindred {
namespace {

constexpr size_t kFirstTreeSection = 2;
constexpr size_t kSectionsOfTree = 3;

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
                       std::string_view owner, uint8_t db, const PageChanges& earlier)
    : kind_(kind), before_(Split(value)), pages_(source, owner, db, HeadOf(before_), earlier) {
  if (!before_.empty()) header_ = before_[1];
}

Collection::Sections Collection::Split(const ValueView* value) {
  if (value == nullptr) return {};
  ByteReader in(value->payload);
  CollectionHead::Decode(in);
  Sections sections = {value->payload.substr(0, value->payload.size() - in.remaining())};
  constexpr size_t kSectionsMax = kFirstTreeSection + kTreesMax * kSectionsOfTree;
  while (in.remaining() > 0 && sections.size() < kSectionsMax) sections.push_back(in.Bytes());
  if (!in.AtEnd() || sections.size() % kSectionsOfTree != kFirstTreeSection) FailAsDamaged();
  return sections;
}

CollectionHead Collection::HeadOf(const Sections& sections) {
  if (sections.empty()) return {};
  ByteReader in(sections.front());
  return CollectionHead::Decode(in);
}

size_t Collection::stored_trees() const { return before_.size() / kSectionsOfTree; }

Tree& Collection::tree(size_t index) {
  std::unique_ptr<Tree>& tree = trees_.at(index);
  if (tree != nullptr) return *tree;
  Tree::Root root;
  if (index < stored_trees()) {
    const std::string_view* nodes = &before_[kFirstTreeSection + index * kSectionsOfTree];
    root = {std::string(nodes[0]), std::string(nodes[1]), std::string(nodes[2])};
  }
  const bool is_queue = index == 0 && (kind_ == Kind::kList || kind_ == Kind::kStream);
  tree = std::make_unique<Tree>(pages_, std::move(root), is_queue);
  return *tree;
}

// Pages do not name their tree, so their hashes stay as they are.
void Collection::CopyFrom(Collection& other) {
  CHECK(before_.empty() && kind_ == other.kind_);
  if (other.head().pages > PageSet::kChangedMax) Fail(kTooManyPages);
  header_ = other.header_;
  pages_.head().due_ms = other.head().due_ms;
  for (size_t i = 0; i < other.stored_trees(); ++i) {
    other.tree(i).CopyPages(pages_);
    const bool is_queue = i == 0 && (kind_ == Kind::kList || kind_ == Kind::kStream);
    trees_[i] = std::make_unique<Tree>(pages_, other.tree(i).Finish(), is_queue);
  }
  if (head().pages != other.head().pages) throw PageMissing();
  pages_.head().next_page = other.head().next_page;
}

Change Collection::Finish(uint64_t expires_ms, PageChanges* pages) {
  Sections after = before_;
  after.resize(std::max(after.size(), kFirstTreeSection));
  for (size_t i = 0; i < kTreesMax; ++i) {
    if (trees_[i] == nullptr || (trees_[i]->empty() && i >= stored_trees())) continue;
    const Tree::Root& root = trees_[i]->Finish();
    const size_t at = kFirstTreeSection + i * kSectionsOfTree;
    after.resize(std::max(after.size(), at + kSectionsOfTree));
    after[at] = root.front;
    after[at + 1] = root.body;
    after[at + 2] = root.back;
  }
  std::string head_bytes;
  ByteWriter out(&head_bytes);
  head().Encode(out);
  after[0] = head_bytes;
  after[1] = header_;
  if (after == before_) return Change::None();
  *pages = pages_.TakeChanges();
  if (after.size() != before_.size()) return Change::Put({kind_, expires_ms, Joined(after)});
  return Change::Elements({kind_, expires_ms, {}}, SplicesBetween(before_, after));
}

}  // namespace kindred
