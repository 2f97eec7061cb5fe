// A sequence of entries, each a key and a value, as a counted B+tree: an entry is found by its
// rank, or by its key, in O(log n). Its root lies in the value of the collection, and so does all
// of a small tree. Its other nodes are pages, and so is each large value.
//
// The tree does not order anything. A caller that looks up keys inserts at the rank that keeps them
// ascending; equal keys may follow each other. A list leaves them all empty.
//
// Look-ups in ascending order, without a change between them, read each node only once.
//
// A queue keeps its first and last leaves in the root too, so most pushes and pops touch no page.
//
// Every method may throw PageMissing or CommandError (tree/tree_stop.h). Views that it returns are
// good until the next change of the tree; they may be passed to that change.
//
// A value on the stack of one thread.
#ifndef KINDRED_TREE_TREE_H_
#define KINDRED_TREE_TREE_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "tree/node_walk.h"
#include "tree/page_set.h"

namespace kindred {

class Tree {
 public:
  static constexpr size_t kKeyBytesMax = 272;

  struct Entry {
    std::string_view key;
    std::string_view value;
  };
  struct OwnedEntry {
    std::string key;
    std::string value;
  };
  enum class Order : uint8_t { kAscending, kDescending };
  // What lies in the value of the collection. The ends are leaves.
  struct Root {
    std::string front, body, back;
  };

  // `pages` outlives it.
  Tree(PageSet& pages, Root root, bool is_queue);

  uint64_t size() const { return front_size_ + body_size_ + back_size_; }
  bool empty() const { return size() == 0; }

  Entry At(uint64_t rank);
  // Nothing, and no large value is loaded, if the entry there has another key, or there is none.
  std::optional<Entry> AtIfKey(uint64_t rank, std::string_view key);
  // Without loading a large value.
  std::string_view KeyAt(uint64_t rank);
  // The rank of the first entry whose key is not less than `key`, and is greater; else size().
  uint64_t LowerBound(std::string_view key);
  uint64_t UpperBound(std::string_view key);

  // Visits all entries of the ranks from `from` up to, but without, `to`. The tree must not be
  // changed meanwhile. Like ForEachElement it goes on behind a visit that misses a page.
  void Scan(uint64_t from, uint64_t to, Order order, absl::FunctionRef<void(const Entry&)> visit);
  // The same until `visit` returns false, for which it loads little more than it visits.
  void ScanWhile(uint64_t from, uint64_t to, Order order,
                 absl::FunctionRef<bool(const Entry&)> visit);

  // The new entry gets this rank. REQUIRES: key.size() <= kKeyBytesMax
  void Insert(uint64_t rank, std::string_view key, std::string_view value);
  // Insert at size(), but quicker for many. Look-ups between them are slow.
  void Append(std::string_view key, std::string_view value);
  // Its key stays.
  void Replace(uint64_t rank, std::string_view value);
  // Puts any number of entries in the place of those in the range, and writes each page once.
  void ReplaceRange(uint64_t from, uint64_t to, std::span<const OwnedEntry> entries);
  // With `detached` it touches only the pages along the two cuts, and adds the subtrees between
  // them to that list (tree/detached.h).
  void Erase(uint64_t from, uint64_t to, std::string* detached = nullptr);
  void Erase(uint64_t rank) { Erase(rank, rank + 1); }
  // Quicker than one by one, as it rewrites a page once for all of its entries. REQUIRES: no rank
  // is there twice
  void EraseRanks(std::vector<uint64_t> ranks);

  // What is to be stored.
  const Root& Finish();
  // Writes all of its pages into `into`, with their numbers.
  void CopyPages(PageSet& into);

 private:
  using NodeVisit = absl::FunctionRef<bool(const NodeEntry&)>;

  uint64_t Bound(std::string_view key, bool is_upper);
  NodeEntry EntryAt(uint64_t rank);
  Entry Loaded(const NodeEntry& entry);
  bool Visit(uint64_t from, uint64_t to, Order order, NodeVisit visit);
  void LoadAhead(uint64_t from, uint64_t to);

  // Good until the next call.
  std::string_view Encoded(std::string_view key, std::string_view value);
  // Puts `count` encoded entries in the place of those in the range.
  void Splice(uint64_t from, uint64_t to, std::string_view entries, uint64_t count,
              std::string* detached = nullptr);
  void Gather(bool is_front, std::string_view key, std::string_view value, size_t pages_max);
  void RefillEnd(bool is_front);
  void SpillEnd(bool is_front, size_t kept_bytes_max);

  PageSet& pages_;
  Root root_;
  NodeCursor body_cursor_{pages_, root_.body};
  const bool is_queue_;
  uint64_t front_size_, body_size_, back_size_;
  uint64_t inserts_at_ends_ = 0;
  bool has_appended_ = false;  // so its back may be many pages long
  std::string encoded_;
};

}  // namespace kindred

#endif  // KINDRED_TREE_TREE_H_
