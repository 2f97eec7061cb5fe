// Austin Appleby's MurmurHash64A and MurmurHash2, on which Redis's HyperLogLogs and Bloom filters
// are built. Pure functions.
#ifndef KINDRED_BASE_MURMUR_H_
#define KINDRED_BASE_MURMUR_H_

#include <cstdint>
#include <string_view>

#include "base/little_endian.h"

namespace kindred {

inline uint64_t Murmur64(std::string_view bytes, uint64_t seed) {
  constexpr uint64_t kFactor = 0xc6a4a7935bd1e995;
  const auto fold = [](uint64_t word) { return word ^ (word >> 47); };
  uint64_t hash = seed ^ (bytes.size() * kFactor);
  for (; bytes.size() >= 8; bytes.remove_prefix(8)) {
    const uint64_t word = LittleEndianWord(bytes.substr(0, 8));
    hash = (hash ^ (fold(word * kFactor) * kFactor)) * kFactor;
  }
  if (!bytes.empty()) hash = (hash ^ LittleEndianWord(bytes)) * kFactor;
  return fold(fold(hash) * kFactor);
}

inline uint32_t Murmur32(std::string_view bytes, uint32_t seed) {
  constexpr uint32_t kFactor = 0x5bd1e995;
  const auto fold = [](uint32_t word, int bits) { return word ^ (word >> bits); };
  uint32_t hash = seed ^ static_cast<uint32_t>(bytes.size());
  for (; bytes.size() >= 4; bytes.remove_prefix(4)) {
    const auto word = static_cast<uint32_t>(LittleEndianWord(bytes.substr(0, 4)));
    hash = (hash * kFactor) ^ (fold(word * kFactor, 24) * kFactor);
  }
  if (!bytes.empty()) hash = (hash ^ static_cast<uint32_t>(LittleEndianWord(bytes))) * kFactor;
  return fold(fold(hash, 13) * kFactor, 15);
}

}  // namespace kindred

#endif  // KINDRED_BASE_MURMUR_H_
