// Redis's HyperLogLog reads numbers with the lowest byte first. A pure function, any thread.
#ifndef KINDRED_HYPERLOGLOG_LITTLE_ENDIAN_H_
#define KINDRED_HYPERLOGLOG_LITTLE_ENDIAN_H_

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace kindred {

// REQUIRES: bytes.size() <= 8
inline uint64_t LittleEndianWord(std::string_view bytes) {
  uint64_t word = 0;
  for (size_t i = 0; i < bytes.size(); ++i)
    word |= uint64_t{static_cast<uint8_t>(bytes[i])} << 8 * i;
  return word;
}

}  // namespace kindred

#endif  // KINDRED_HYPERLOGLOG_LITTLE_ENDIAN_H_
