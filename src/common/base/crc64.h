#ifndef KINDRED_BASE_CRC64_H_
#define KINDRED_BASE_CRC64_H_

// CRC64 in the Jones variant (polynomial 0xad93d23594c935a9, start 0, everything reflected), which
// ends the payloads of Redis's DUMP. A pure function.

#include <isa-l/crc64.h>

#include <cstdint>
#include <string_view>

namespace kindred {

// `crc` is the checksum of what came before. ISA-L inverts it at both ends, and Redis does not.
inline uint64_t Crc64(std::string_view bytes, uint64_t crc = 0) {
  return ~crc64_jones_refl(~crc, reinterpret_cast<const uint8_t*>(bytes.data()), bytes.size());
}

}  // namespace kindred

#endif  // KINDRED_BASE_CRC64_H_
