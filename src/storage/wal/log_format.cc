#include "wal/log_format.h"

#include <bit>

#include "wal/crc32c.h"

namespace kindred {

uint32_t FragmentChecksum(FragmentType type, std::string_view data) {
  const char type_byte = static_cast<char>(type);
  const uint32_t crc = ExtendCrc32c(ExtendCrc32c(0, {&type_byte, 1}), data);
  // Masked, as the data may hold checksums itself.
  return std::rotr(crc, 15) + 0xa282ead8u;
}

}  // namespace kindred
