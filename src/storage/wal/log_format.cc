#include "wal/log_format.h"

#include <bit>

#include "wal/crc32c.h"

namespace kindred {

FragmentHeader FragmentHeader::Of(std::string_view bytes) {
  const auto byte = [bytes](size_t i) { return uint32_t{static_cast<uint8_t>(bytes[i])}; };
  return {byte(0) | byte(1) << 8 | byte(2) << 16 | byte(3) << 24, byte(4) | byte(5) << 8,
          static_cast<FragmentType>(bytes[6])};
}

uint32_t FragmentChecksum(FragmentType type, std::string_view data) {
  const char type_byte = static_cast<char>(type);
  const uint32_t crc = ExtendCrc32c(ExtendCrc32c(0, {&type_byte, 1}), data);
  // Masked, as the data may hold checksums itself.
  return std::rotr(crc, 15) + 0xa282ead8u;
}

}  // namespace kindred
