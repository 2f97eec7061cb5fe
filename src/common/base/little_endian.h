// Redis's formats have numbers with the lowest byte first. Pure functions.
#ifndef KINDRED_BASE_LITTLE_ENDIAN_H_
#define KINDRED_BASE_LITTLE_ENDIAN_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace kindred {

// REQUIRES: bytes.size() <= 8
inline uint64_t LittleEndianWord(std::string_view bytes) {
  uint64_t word = 0;
  for (size_t i = 0; i < bytes.size(); ++i)
    word |= uint64_t{static_cast<uint8_t>(bytes[i])} << 8 * i;
  return word;
}

inline void AppendLittleEndian(uint64_t number, size_t bytes, std::string* out) {
  for (size_t i = 0; i < bytes; ++i) out->push_back(static_cast<char>(number >> 8 * i & 0xff));
}

}  // namespace kindred

#endif  // KINDRED_BASE_LITTLE_ENDIAN_H_
