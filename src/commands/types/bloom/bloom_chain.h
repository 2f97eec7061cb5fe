// A Bloom filter in a Collection: its layout is the header, and its bits are the first tree.
//
// It throws as the tree does. A value on the stack of one thread.
#ifndef KINDRED_BLOOM_BLOOM_CHAIN_H_
#define KINDRED_BLOOM_BLOOM_CHAIN_H_

#include <cstdint>
#include <span>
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

  // Fails the command if adding these items would clearly change more pages than a command may.
  // It looks up only a sample of them.
  void CheckPageLimit(std::span<const std::string_view> items, size_t page_bytes);
  // Announces that so many items are about to be looked up or added.
  void Prepare(size_t items);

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
  uint64_t EstimateNewItems(std::span<const std::string_view> items);
  double EstimateChangedPages(uint64_t new_items, size_t page_bytes);

  Collection& collection_;
  BloomLayout layout_;
  BloomBits bits_;
};

}  // namespace kindred

#endif  // KINDRED_BLOOM_BLOOM_CHAIN_H_
