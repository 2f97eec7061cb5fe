#include "wal/crc32c.h"

#include <isa-l/crc.h>

#include <climits>

namespace kindred {

uint32_t ExtendCrc32c(uint32_t crc, std::string_view bytes) {
  // ISA-L takes the length as an int, and only reads the bytes.
  while (!bytes.empty()) {
    const std::string_view part = bytes.substr(0, INT_MAX / 2);
    auto* const data = reinterpret_cast<uint8_t*>(const_cast<char*>(part.data()));
    crc = ~crc32_iscsi(data, static_cast<int>(part.size()), ~crc);
    bytes.remove_prefix(part.size());
  }
  return crc;
}

// In the place of rocksdb::crc32c::Extend.
uint32_t ExtendForRocksDb(uint32_t crc, const char* bytes,
                          size_t size) asm("__wrap__ZN7rocksdb6crc32c6ExtendEjPKcm");
uint32_t ExtendForRocksDb(uint32_t crc, const char* bytes, size_t size) {
  return ExtendCrc32c(crc, {bytes, size});
}

}  // namespace kindred
