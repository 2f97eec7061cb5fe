#include "bloom/bloom_layout.h"

#include <algorithm>
#include <bit>
#include <cmath>

#include "base/little_endian.h"

namespace kindred {
namespace {

// With Redis's digits, since they decide the size of a filter.
constexpr double kLn2 = 0.693147180559945;
constexpr double kLn2Squared = 0.480453013918201;
constexpr uint32_t kBloomHashesMax = 1100;
constexpr size_t kLayoutHeadBytes = 20, kLinkBytes = 53;
constexpr size_t kOldLinkBytes = 49, kExpansionBytes = 4;

bool AddLink(BloomLayout& layout, uint64_t capacity, double error) {
  if (capacity == 0 || !(error > 0) || layout.links.size() == BloomLayout::kLinksMax) return false;
  BloomLink link = {.capacity = capacity, .error = error};
  link.bits_per_item = -std::log(error) / kLn2Squared;
  link.hashes = static_cast<uint32_t>(std::ceil(kLn2 * link.bits_per_item));
  const double wanted = std::max(static_cast<double>(capacity) * link.bits_per_item, 1.0);
  if (wanted > 8.0 * BloomLayout::kBytesMax) return false;
  auto bits = static_cast<uint64_t>(wanted);
  if ((layout.options & BloomLayout::kExactSize) == 0) {
    link.log2_bits = static_cast<uint8_t>(std::bit_width(bits));
    bits = link.modulus();
    link.capacity +=
        static_cast<uint64_t>(std::floor(static_cast<double>(bits) - wanted) / link.bits_per_item);
  }
  link.bytes = (bits + 63) / 64 * 8;
  if (layout.Sum(&BloomLink::bytes) + link.bytes > BloomLayout::kBytesMax) return false;
  layout.links.push_back(link);
  return true;
}

bool IsValidLink(const BloomLink& link) {
  return link.bytes > 0 && link.bytes <= BloomLayout::kBytesMax && link.error > 0 &&
         link.error < 1 && link.log2_bits < 64 && link.modulus() <= 8 * link.bytes &&
         link.hashes > 0 && link.hashes <= kBloomHashesMax &&
         link.hashes == std::ceil(kLn2 * link.bits_per_item);
}

}  // namespace

std::optional<BloomLayout> BloomLayout::Make(uint64_t capacity, double error, uint32_t expansion,
                                             bool scales) {
  BloomLayout layout;
  layout.expansion = expansion;
  if (!scales) layout.options |= kNonScaling;
  // The rates of all links to come add up to `error`.
  if (!AddLink(layout, capacity, scales ? error / 2 : error)) return std::nullopt;
  return layout;
}

bool BloomLayout::Grow() {
  uint64_t capacity = 0;
  return !__builtin_mul_overflow(links.back().capacity, expansion, &capacity) &&
         AddLink(*this, capacity, links.back().error / 2);
}

uint64_t BloomLayout::Sum(uint64_t BloomLink::*field) const {
  uint64_t sum = 0;
  for (const BloomLink& link : links) sum += link.*field;
  return sum;
}

bool BloomLayout::IsValid() const {
  return !links.empty() && links.size() <= kLinksMax && options < 2 * kNonScaling &&
         std::ranges::all_of(links, IsValidLink) && Sum(&BloomLink::bytes) <= kBytesMax;
}

std::string BloomLayout::Encode() const {
  std::string bytes;
  bytes.reserve(kLayoutHeadBytes + links.size() * kLinkBytes);
  const auto put = [&](auto number) { AppendLittleEndian(number, sizeof(number), &bytes); };
  put(Sum(&BloomLink::items));
  put(static_cast<uint32_t>(links.size()));
  put(options);
  put(expansion);
  for (const BloomLink& link : links) {
    put(link.bytes);
    put(8 * link.bytes);
    put(link.items);
    put(std::bit_cast<uint64_t>(link.error));
    put(std::bit_cast<uint64_t>(link.bits_per_item));
    put(link.hashes);
    put(link.capacity);
    put(link.log2_bits);
  }
  return bytes;
}

std::optional<BloomLayout> BloomLayout::Decode(std::string_view bytes) {
  if (bytes.size() < kLayoutHeadBytes) return std::nullopt;
  const auto take = [&](size_t size) {
    const uint64_t number = LittleEndianWord(bytes.substr(0, size));
    bytes.remove_prefix(size);
    return number;
  };
  const uint64_t items = take(8), count = take(4);
  BloomLayout layout;
  layout.options = static_cast<uint32_t>(take(4));
  if (bytes.size() != count * kOldLinkBytes)
    layout.expansion = static_cast<uint32_t>(take(kExpansionBytes));
  const bool is_old = bytes.size() == count * kOldLinkBytes;
  if (count > kLinksMax || !(is_old || bytes.size() == count * kLinkBytes)) return std::nullopt;
  layout.links.resize(count);
  for (BloomLink& link : layout.links) {
    link.bytes = take(8);
    const uint64_t bits = take(8);
    link.items = take(8);
    link.error = std::bit_cast<double>(take(8));
    link.bits_per_item = std::bit_cast<double>(take(8));
    link.hashes = static_cast<uint32_t>(take(4));
    link.capacity = take(is_old ? 4 : 8);
    link.log2_bits = static_cast<uint8_t>(take(1));
    if (!link.AgreesWith(bits)) return std::nullopt;
  }
  if (!layout.IsValid() || items != layout.Sum(&BloomLink::items)) return std::nullopt;
  return layout;
}

}  // namespace kindred
