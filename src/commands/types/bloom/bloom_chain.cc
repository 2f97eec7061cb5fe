#include "bloom/bloom_chain.h"

#include <algorithm>
#include <cmath>
#include <vector>

#include "base/murmur.h"
#include "resp/errors.h"
#include "tree/tree_stop.h"

namespace kindred {
namespace {

constexpr size_t kHashedBytesPerStep = 1024;
constexpr size_t kSampledItems = 1024;
// Up to this estimate a command is tried, and the tree counts its pages.
constexpr double kEstimatedPagesMax = 1.1 * kChangedPagesMax;

// How many of so many places are hit by random draws.
double ExpectedHits(double places, double draws) { return -places * std::expm1(-draws / places); }

// How many pages a link with items has if they are full. A chunk ends with its last set bit.
double ExpectedPages(const BloomLink& link, size_t page_bytes) {
  const double chunks = static_cast<double>(link.bytes) / BloomBits::kChunkBytes;
  const double bits = static_cast<double>(link.items) * link.hashes;
  return static_cast<double>(link.bytes) * (1 - ExpectedHits(chunks, bits) / bits) /
         static_cast<double>(std::max(page_bytes, BloomBits::kChunkBytes));
}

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

uint64_t BloomChain::EstimateNewItems(std::span<const std::string_view> items) {
  collection_.Spend(items.size());
  std::vector<std::string_view> distinct(items.begin(), items.end());
  std::ranges::sort(distinct);
  distinct.erase(std::unique(distinct.begin(), distinct.end()), distinct.end());
  const size_t sampled = std::min(distinct.size(), kSampledItems);
  uint64_t absent = 0;
  ForEachElement(sampled, [&](size_t i) {
    if (!MayContain(distinct[i * distinct.size() / sampled])) ++absent;
  });
  return absent * distinct.size() / sampled;
}

double BloomChain::EstimateChangedPages(uint64_t new_items, size_t page_bytes) {
  BloomLayout layout = layout_;
  const double pages_per_chunk = static_cast<double>(collection_.head().pages) /
                                 static_cast<double>(collection_.tree().size() + 1);
  double changed = 0;
  do {
    BloomLink& link = layout.links.back();
    const uint64_t added = std::min(new_items, link.capacity - std::min(link.items, link.capacity));
    if (added == 0) continue;
    new_items -= added;
    link.items += added;
    const uint64_t chunks = bits_.StoredChunksFrom(layout.Sum(&BloomLink::bytes) - link.bytes);
    const double pages =
        std::max(pages_per_chunk * static_cast<double>(chunks), ExpectedPages(link, page_bytes));
    // A bit that is set already changes nothing.
    const double unset = std::exp(-static_cast<double>(link.items) * link.hashes /
                                  static_cast<double>(link.modulus()));
    changed += ExpectedHits(pages, unset * static_cast<double>(added) * link.hashes);
  } while (new_items > 0 && layout.scales() && layout.Grow());
  return changed;
}

void BloomChain::CheckPageLimit(std::span<const std::string_view> items, size_t page_bytes) {
  if (items.size() * layout_.links.back().hashes <= kChangedPagesMax ||
      EstimateChangedPages(items.size(), page_bytes) <= kEstimatedPagesMax ||
      EstimateChangedPages(EstimateNewItems(items), page_bytes) <= kEstimatedPagesMax)
    return;
  Fail(std::string(kTooManyPagesChanged) + std::to_string(kChangedPagesMax) +
       " pages of a collection; nothing was done");
}

// An item that is absent tests up to two bits on average, so these would read most pages anyway.
void BloomChain::Prepare(size_t items) {
  if (items > 1 && collection_.head().pages <= std::min(2 * items, PageSet::kReadMax))
    bits_.LoadAll();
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
