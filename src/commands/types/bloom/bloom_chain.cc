#include "bloom/bloom_chain.h"

#include "base/murmur.h"
#include "tree/tree_stop.h"

namespace kindred {
namespace {

constexpr size_t kHashedBytesPerStep = 1024;

BloomLayout LayoutOf(Collection& collection) {
  std::optional<BloomLayout> layout = BloomLayout::Decode(collection.header());
  if (!layout.has_value()) FailAsDamaged();
  return *std::move(layout);
}

}  // namespace

BloomChain::BloomChain(Collection& collection)
    : collection_(collection), layout_(LayoutOf(collection)), bits_(collection.tree()) {}

BloomChain::BloomChain(Collection& collection, const BloomLayout& layout)
    : collection_(collection), layout_(layout), bits_(collection.tree()) {
  Save();
}

BloomChain::ItemHash BloomChain::HashOf(std::string_view item) const {
  collection_.Spend(item.size() / kHashedBytesPerStep);
  if ((layout_.options & BloomLayout::kWideHashes) != 0) {
    const uint64_t first = Murmur64(item, 0xc6a4a7935bd1e995);
    return {first, Murmur64(item, first)};
  }
  const uint32_t first = Murmur32(item, 0x9747b28c);
  return {first, Murmur32(item, first)};
}

// A bit whose page is missing counts as set, so that the pages of an item are loaded together.
bool BloomChain::MayContain(ItemHash hash) {
  bool has_missed = false, is_there = false;
  uint64_t offset = 0;
  for (const BloomLink& link : layout_.links) {
    is_there = true;
    for (uint64_t i = 0; i < link.hashes && is_there; ++i) {
      collection_.Spend(1);
      try {
        is_there = bits_.Test(offset + (hash.first + i * hash.step) % link.modulus());
      } catch (const PageMissing&) {
        has_missed = true;
      }
    }
    if (is_there && !has_missed) break;
    offset += 8 * link.bytes;
  }
  if (has_missed) throw PageMissing();
  return is_there;
}

BloomChain::Added BloomChain::Add(std::string_view item) {
  const ItemHash hash = HashOf(item);
  if (MayContain(hash)) return Added::kWasThere;
  if (layout_.links.back().items >= layout_.links.back().capacity) {
    if (!layout_.scales()) return Added::kFull;
    if (!layout_.Grow()) return Added::kCannotGrow;
  }
  BloomLink& link = layout_.links.back();
  const uint64_t offset = 8 * (layout_.Sum(&BloomLink::bytes) - link.bytes);
  collection_.Spend(link.hashes);
  ForEachElement(link.hashes, [&](uint64_t i) {
    bits_.Set(offset + (hash.first + i * hash.step) % link.modulus());
  });
  ++link.items;
  return Added::kYes;
}

void BloomChain::Save() {
  bits_.Save();
  collection_.header() = layout_.Encode();
}

}  // namespace kindred
