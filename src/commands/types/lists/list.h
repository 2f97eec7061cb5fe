// A list: the first tree of its collection, with one entry for each element.
//
//   entry := key "", value element
//
// Methods throw as those of Tree do, and views are good until the next change.
//
// A value on the stack of one thread.
#ifndef KINDRED_LISTS_LIST_H_
#define KINDRED_LISTS_LIST_H_

#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "collection/collection.h"
#include "tree/tree.h"

namespace kindred {

class List {
 public:
  // The left end has rank 0.
  enum class End : uint8_t { kLeft, kRight };

  // `collection` outlives it.
  explicit List(Collection& collection) : collection_(collection), tree_(collection.tree()) {}

  uint64_t size() const { return tree_.size(); }
  // For OBJECT ENCODING: what Redis calls a list of about this many bytes.
  std::string_view encoding() const;

  // REQUIRES: rank < size()
  std::string_view At(uint64_t rank) { return tree_.At(rank).value; }
  // Visits the ranks from `from` up to, but without, `to`.
  void Scan(uint64_t from, uint64_t to, Tree::Order order,
            absl::FunctionRef<void(std::string_view)> visit);
  // Visits the `count` elements at an end, the outermost first. REQUIRES: count <= size()
  void ScanEnd(End end, uint64_t count, absl::FunctionRef<void(std::string_view)> visit);
  // Compares `element` with at most `compared_max` elements, the one at `end` first. Tells the rank
  // of each that is equal, until `found` returns false.
  void Search(std::string_view element, End end, uint64_t compared_max,
              absl::FunctionRef<bool(uint64_t rank)> found);

  void Push(End end, std::string_view element);
  void Insert(uint64_t rank, std::string_view element) { tree_.Insert(rank, {}, element); }
  void Replace(uint64_t rank, std::string_view element) { tree_.Replace(rank, element); }
  void Erase(uint64_t from, uint64_t to) { tree_.Erase(from, to); }
  // The same for a range of any size, which is not read.
  void Trim(uint64_t from, uint64_t to) { collection_.Trim(tree_, from, to); }
  // REQUIRES: count <= size()
  void EraseEnd(End end, uint64_t count);
  void EraseRanks(std::vector<uint64_t> ranks) { tree_.EraseRanks(std::move(ranks)); }

 private:
  Collection& collection_;
  Tree& tree_;
};

}  // namespace kindred

#endif  // KINDRED_LISTS_LIST_H_
