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
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "tree/tree.h"

namespace kindred {

class BloomBits {
 public:
  // Four fill a page of the default size.
  static constexpr size_t kChunkBytes = 500;

  // `tree` outlives it.
  explicit BloomBits(Tree& tree) : tree_(tree) {}

  // Reads the tree in one pass, so that Test and Set need not search it.
  // REQUIRES: nothing is unsaved
  void LoadAll();
  // How many chunks are stored from the one with that byte on.
  uint64_t StoredChunksFrom(uint64_t offset);

  bool Test(uint64_t bit);
  // It reaches the tree with Save.
  void Set(uint64_t bit);
  void Save();

  // REQUIRES, for both: no Test or Set since the last Save
  void Read(uint64_t offset, size_t size, std::string* out);
  void Write(uint64_t offset, std::string_view bytes);

 private:
  struct Chunk {
    uint64_t rank = 0;        // that it has in the tree, or would get
    std::string_view stored;  // empty: it is not in the tree
    std::string changed;      // empty: it has not changed

    uint64_t next_rank() const { return rank + (stored.empty() ? 0 : 1); }
  };

  Chunk Find(uint64_t index);
  Chunk& ChunkOf(uint64_t bit);

  Tree& tree_;
  absl::flat_hash_map<uint64_t, Chunk> chunks_;  // those looked at since the last Save, by index
  std::vector<uint64_t> stored_indexes_;         // after LoadAll, by rank
};

}  // namespace kindred

#endif  // KINDRED_BLOOM_BLOOM_BITS_H_
