// A Bloom filter in a Collection: its layout is the header, and its bits are the first tree.
//
// It throws as the tree does. A value on the stack of one thread.
#ifndef KINDRED_BLOOM_BLOOM_CHAIN_H_
#define KINDRED_BLOOM_BLOOM_CHAIN_H_

#include <cstdint>
#include <string_view>

#include "bloom/bloom_bits.h"
#include "bloom/bloom_layout.h"
#include "collection/collection.h"

namespace kindred {

class BloomChain {
 public:
  enum class Added : uint8_t { kYes, kWasThere, kFull, kCannotGrow };

  // `collection` outlives it.
  explicit BloomChain(Collection& collection);
  // Makes a new collection an empty filter.
  BloomChain(Collection& collection, const BloomLayout& layout);

  const BloomLayout& layout() const { return layout_; }
  BloomBits& bits() { return bits_; }

  bool MayContain(std::string_view item) { return MayContain(HashOf(item)); }
  // It reaches the collection with Save.
  Added Add(std::string_view item);
  void Save();

 private:
  // The i-th bit of an item is first + i * step (Kirsch and Mitzenmacher).
  struct ItemHash {
    uint64_t first = 0, step = 0;
  };

  ItemHash HashOf(std::string_view item) const;
  bool MayContain(ItemHash hash);

  Collection& collection_;
  BloomLayout layout_;
  BloomBits bits_;
};

}  // namespace kindred

#endif  // KINDRED_BLOOM_BLOOM_CHAIN_H_
