// The shape of a scalable Bloom filter (Almeida et al.): a chain of plain filters, each larger than
// the one before and with half its error rate. Sizes, hashes and this encoding are those of Redis,
// so that a filter moves between the two with its bits.
//
//   layout := items:u64 count:u32 options:u32 expansion:u32 link*      little-endian, not padded
//   link   := bytes:u64 bits:u64 items:u64 error:f64 bits_per_item:f64 hashes:u32 capacity:u64
//             log2_bits:u8
//
// Two older forms are only read: before RedisBloom 2.2.1 `capacity` is a u32, and before 2.2.0
// there is no `expansion` either.
//
// It is the first chunk of BF.SCANDUMP, and the header of the stored collection. Plain values.
#ifndef KINDRED_BLOOM_BLOOM_LAYOUT_H_
#define KINDRED_BLOOM_BLOOM_LAYOUT_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/container/inlined_vector.h"

namespace kindred {

struct BloomLink {
  uint64_t bytes = 0;  // a multiple of 8 in what is made here
  uint64_t items = 0;
  uint64_t capacity = 0;
  double error = 0;
  double bits_per_item = 0;
  uint32_t hashes = 0;
  uint8_t log2_bits = 0;  // not 0: only so many bits are used, as by early versions of Redis

  uint64_t modulus() const { return log2_bits != 0 ? uint64_t{1} << log2_bits : 8 * bytes; }
  // Whether an encoding may state that size. A link that RedisBloom made before 2.2 states 0.
  bool AgreesWith(uint64_t bits) const {
    return bits == 8 * bytes || (bits == 0 && log2_bits != 0);
  }
};

struct BloomLayout {
  // Of all links together. Only the parts with a set bit are stored.
  static constexpr uint64_t kBytesMax = uint64_t{8} << 30;
  // More than an error rate can be halved.
  static constexpr size_t kLinksMax = 1100;

  enum Option : uint32_t {
    kExactSize = 1,  // else that of a new link is a power of two
    kCapacityIsLog2Bits = 2,
    kWideHashes = 4,
    kNonScaling = 8,
  };

  // Nothing: it would be too large.
  static std::optional<BloomLayout> Make(uint64_t capacity, double error, uint32_t expansion,
                                         bool scales);
  // Nothing: it is malformed, or too large.
  static std::optional<BloomLayout> Decode(std::string_view bytes);
  std::string Encode() const;
  bool IsValid() const;

  bool scales() const { return (options & kNonScaling) == 0; }
  uint64_t Sum(uint64_t BloomLink::*field) const;
  // Adds a link. False: it would be too large, or its error rate too small.
  bool Grow();

  uint32_t options = kExactSize | kWideHashes;
  uint32_t expansion = 2;
  absl::InlinedVector<BloomLink, 2> links;
};

}  // namespace kindred

#endif  // KINDRED_BLOOM_BLOOM_LAYOUT_H_
