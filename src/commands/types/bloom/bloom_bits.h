// The bits of a Bloom filter's links, one behind the other, in a Tree. They are cut into chunks,
// and a chunk without a set bit is not stored. So a filter of any size is made at once, and an item
// touches one chunk for each of its hashes.
//
//   key := index:u32      value := 500 bytes, less the zeros at their end
//
// It throws as the tree does. A value on the stack of one thread.
#ifndef KINDRED_BLOOM_BLOOM_BITS_H_
#define KINDRED_BLOOM_BLOOM_BITS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "absl/container/btree_map.h"
#include "tree/tree.h"

namespace kindred {

class BloomBits {
 public:
  // Four fill a page of the default size.
  static constexpr size_t kChunkBytes = 500;

  // `tree` outlives it.
  explicit BloomBits(Tree& tree) : tree_(tree) {}

  bool Test(uint64_t bit);
  // It reaches the tree with Save.
  void Set(uint64_t bit);
  void Save();

  // REQUIRES, for both: nothing is unsaved
  void Read(uint64_t offset, size_t size, std::string* out);
  void Write(uint64_t offset, std::string_view bytes);

 private:
  std::string_view Stored(uint64_t index);

  Tree& tree_;
  absl::btree_map<uint64_t, std::string> changed_;  // by index
};

}  // namespace kindred

#endif  // KINDRED_BLOOM_BLOOM_BITS_H_
