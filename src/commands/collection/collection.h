// A hash, list, set, sorted set, stream or Bloom filter while a command works on it: a few trees,
// and a few bytes of its type's own. A small one is one value. A large one has the roots of its
// trees in that value.
//
//   value := head history:bytes header:bytes (front:bytes body:bytes back:bytes)*     for each tree
//            [renamed:bytes]                 if its pages have been handed over (value/pages.h)
//
// causal/collection_head.h has the head, collection/add_history.h the history of a hash or a set,
// and tree/node.h the nodes. The first tree of a list or a stream is a queue. A collection whose
// first tree is empty is deleted, unless it is a stream, a Bloom filter or an edit.
// In the place of a history, a list or a stream has its detached subtrees (tree/detached.h).
//
// A value on the stack of one thread.
#ifndef KINDRED_COLLECTION_COLLECTION_H_
#define KINDRED_COLLECTION_COLLECTION_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "collection/add_history.h"
#include "tree/page_set.h"
#include "tree/tree.h"
#include "value/change.h"

namespace kindred {

// The write that changes a collection.
struct CollectionWrite {
  uint64_t now_ms = 0;
  // Of an unguarded one, which makes an edit (causal/collection_head.h).
  Dot dot = {};
  uint64_t ancestor = 0;
  bool continues_edit = false;          // what it changes is one already
  size_t pages_max = kChangedPagesMax;  // that it may change
  size_t pruned_pages_max = kPrunedPagesMax;

  bool is_edit() const { return ancestor != 0; }
};

class Collection {
 public:
  static constexpr size_t kTreesMax = 10;

  // `value` null: a new one. All of them outlive it.
  Collection(Kind kind, const ValueView* value, PageSource& source, std::string_view owner,
             uint8_t db, const PageChanges& earlier, const CollectionWrite& write = {});
  Collection(const Collection&) = delete;

  Kind kind() const { return kind_; }
  Tree& tree(size_t index = 0);
  // References to the two change places, too. REQUIRES: neither is a queue
  void SwapTrees(size_t a, size_t b);
  // Counters and flags of its type; empty at first. It is rewritten with the root: keep it short.
  std::string& header() { return header_; }
  // When the first of its elements expires. The key's primary is then sent `_trim key`.
  void set_due_ms(uint64_t due_ms) { pages_.head().due_ms = due_ms; }
  const CollectionHead& head() const { return pages_.head(); }

  // Spends fuel beside that of its trees (PageSource::Spend).
  void Spend(uint64_t fuel) { pages_.Spend(fuel); }

  AddHistory& history();
  // For the elements that this write adds to a hash or a set.
  Stamp stamp();
  // For a merge, whose elements keep their own.
  void set_stamp(const Stamp& stamp) { stamp_ = stamp; }

  // Erases a range of any size from one of the trees of a list or a stream. The pages that one
  // Prune does not delete are left to the reaper.
  void Trim(Tree& tree, uint64_t from, uint64_t to);
  // Deletes some of its detached pages.
  void Prune();

  // Becomes the same as `other`, with pages of its own. REQUIRES: it is new, and of that kind
  void CopyFrom(Collection& other);
  // Its value for another key of the slot, which gets its pages. `pages` are those to be written
  // with that value. REQUIRES: it has pages, and this command has not changed it
  std::string HandOver(std::string_view key, PageChanges* pages) const;

  bool IsEmpty() { return kind_ != Kind::kStream && kind_ != Kind::kBloom && tree().empty(); }
  // What the command has made of it; then it is not used any more. None if that is what it was,
  // unless it `is_written` all the same, which fails a WATCH.
  Change Finish(uint64_t expires_ms, bool is_written, PageChanges* pages);

 private:
  // The head, the history, the header, three for each tree, and maybe one that tells of renames.
  using Sections = absl::InlinedVector<std::string_view, 9>;

  static Sections Split(const ValueView* value);
  static CollectionHead HeadOf(const Sections& sections);
  size_t stored_trees() const;
  std::optional<Renamed> StoredRenamed() const;
  bool is_queue() const { return kind_ == Kind::kList || kind_ == Kind::kStream; }
  void MarkAsEdit();

  const Kind kind_;
  const Sections before_;  // empty if it is new
  const std::optional<Renamed> renamed_;
  PageSet pages_;
  const CollectionWrite write_;
  std::optional<AddHistory> history_;  // if it was asked for
  std::optional<Stamp> stamp_;
  std::string header_;
  std::string detached_;
  std::array<std::unique_ptr<Tree>, kTreesMax> trees_;  // those that were asked for
};

}  // namespace kindred

#endif  // KINDRED_COLLECTION_COLLECTION_H_
