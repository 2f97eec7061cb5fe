// The pages of one collection as one command sees them: what it has written, then what earlier
// commands of its batch have, then what its source has. Its trees share them.
//
// A value on the stack of one thread.
#ifndef KINDRED_TREE_PAGE_SET_H_
#define KINDRED_TREE_PAGE_SET_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "absl/container/node_hash_map.h"
#include "causal/collection_head.h"
#include "tree/node.h"
#include "value/pages.h"

namespace kindred {

class PageSet {
 public:
  // What one command may read of one collection.
  static constexpr size_t kReadMax = 250'000;
  // Every page has the name in its own.
  static constexpr size_t kOwnerBytesMax = 16'384;

  // `owner` is the key in the pages' names. It outlives this, and so do `source` and `earlier`.
  PageSet(PageSource& source, std::string_view owner, uint8_t db, const CollectionHead& head,
          const PageChanges& earlier, size_t changed_max = kChangedPagesMax)
      : source_(source),
        owner_(owner),
        db_(db),
        changed_max_(changed_max),
        head_(head),
        earlier_(earlier) {}

  size_t page_bytes() const { return source_.page_bytes(); }
  Random& random() { return source_.random(); }
  std::string_view owner() const { return owner_; }
  const PageChanges& earlier() const { return earlier_; }
  bool has_missed() const { return has_missed_; }
  CollectionHead& head() { return head_; }
  const CollectionHead& head() const { return head_; }

  // See PageSource::Spend. It fails the command if that is too much.
  void Spend(uint64_t fuel);

  // Good until that page is freed. Throws PageMissing.
  std::string_view Read(const PageLink& link);
  // The same, but nothing if it is missing.
  std::optional<std::string_view> TryRead(const PageLink& link);

  // A page is changed by freeing it and writing it again with its number. Number 0: a new one.
  // The link's `size` is left to the caller.
  PageLink Write(uint64_t number, std::string bytes);
  void Free(uint64_t number, size_t bytes);

  // True: the source copies the pages of `other`, whose roots are `nodes`, and this has them now.
  // False: they are to be written here. REQUIRES: it has no tree yet
  bool LeaveCopyToSource(const PageSet& other, std::span<const std::string_view> nodes);

  // Fails if the command may not change so many.
  void CheckChanged(size_t pages) const;
  PageChanges TakeChanges();

 private:
  void NameTree();

  PageSource& source_;
  const std::string_view owner_;
  const uint8_t db_;
  const size_t changed_max_;
  CollectionHead head_;
  const PageChanges& earlier_;
  const uint64_t first_new_page_ = head_.next_page;
  PageChanges changes_;
  bool has_missed_ = false;
  absl::node_hash_map<uint64_t, SharedBytes> read_;  // empty: it is missing
};

}  // namespace kindred

#endif  // KINDRED_TREE_PAGE_SET_H_
