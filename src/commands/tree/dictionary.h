// Names with values in a Tree: the fields of a hash, the members of a set. They are ordered by a
// hash of the name, so a cursor of HSCAN is a number that stays good however the tree changes.
//
//   key   := the upper 48 bits of Hash64(name), big-endian
//   value := name:bytes value
//
// It throws, and its views last, as the tree's do. A value on the stack of one thread.
#ifndef KINDRED_TREE_DICTIONARY_H_
#define KINDRED_TREE_DICTIONARY_H_

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "tree/tree.h"

namespace kindred {

class Dictionary {
 public:
  struct Item {
    std::string_view name;
    std::string_view value;
  };
  // Where a name is, or would be put. Good until the next change.
  struct Place {
    uint64_t rank = 0;
    std::optional<std::string_view> value;  // nothing: the name is not there
  };

  // `tree` outlives it.
  explicit Dictionary(Tree& tree) : tree_(tree) {}

  // Names ascend by this number.
  static uint64_t OrderOf(std::string_view name);

  uint64_t size() const { return tree_.size(); }

  Place Find(std::string_view name);
  Item At(uint64_t rank);
  // All of them, in the order of their hashes. Another dictionary finds them fastest in that order.
  void ForEach(absl::FunctionRef<void(const Item&)> visit) { ForRanks(0, size(), visit); }
  void ForRanks(uint64_t from, uint64_t to, absl::FunctionRef<void(const Item&)> visit);
  // About `count` of them from `cursor` on. Returns the next cursor; both are 0 at the end.
  uint64_t Scan(uint64_t cursor, uint64_t count, absl::FunctionRef<void(const Item&)> visit);

  // REQUIRES: `place` is that of `name`
  void Put(const Place& place, std::string_view name, std::string_view value);
  void Erase(uint64_t rank) { tree_.Erase(rank); }
  void EraseRanks(std::vector<uint64_t> ranks) { tree_.EraseRanks(std::move(ranks)); }
  // Quicker than to put them one by one. REQUIRES: it is empty, and no name is there twice
  void Fill(std::span<const Item> items);
  // REQUIRES: the name is new, and no other has a higher OrderOf
  void Append(const Item& item);

 private:
  Tree& tree_;
  std::string encoded_;
};

}  // namespace kindred

#endif  // KINDRED_TREE_DICTIONARY_H_
