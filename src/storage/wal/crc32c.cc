#include "wal/crc32c.h"

#include <array>
#include <bit>
#include <cstring>

namespace kindred {
namespace {

constexpr uint32_t kPolynomial = 0x82f63b78;  // Castagnoli's, lowest bit first
constexpr size_t kStride = 8;

// tables[n][b]: what the byte b does to the checksum when n more bytes follow it.
constexpr std::array<std::array<uint32_t, 256>, kStride> MakeTables() {
  std::array<std::array<uint32_t, 256>, kStride> tables{};
  for (uint32_t byte = 0; byte < 256; ++byte) {
    uint32_t crc = byte;
    for (int bit = 0; bit < 8; ++bit) crc = crc >> 1 ^ (crc & 1 ? kPolynomial : 0);
    tables[0][byte] = crc;
  }
  for (size_t n = 1; n < kStride; ++n) {
    for (size_t byte = 0; byte < 256; ++byte) {
      const uint32_t before = tables[n - 1][byte];
      tables[n][byte] = before >> 8 ^ tables[0][before & 0xff];
    }
  }
  return tables;
}

constexpr auto kTables = MakeTables();

uint32_t ExtendByTables(uint32_t crc, std::string_view bytes) {
  while (std::endian::native == std::endian::little && bytes.size() >= kStride) {
    uint64_t next = 0;
    std::memcpy(&next, bytes.data(), kStride);
    next ^= crc;
    crc = 0;
    for (size_t i = 0; i < kStride; ++i) crc ^= kTables[kStride - 1 - i][next >> (8 * i) & 0xff];
    bytes.remove_prefix(kStride);
  }
  for (const char byte : bytes)
    crc = crc >> 8 ^ kTables[0][(crc ^ static_cast<uint8_t>(byte)) & 0xff];
  return crc;
}

#ifdef __x86_64__
[[gnu::target("sse4.2")]] uint32_t ExtendBySse(uint64_t crc, std::string_view bytes) {
  for (; bytes.size() >= kStride; bytes.remove_prefix(kStride)) {
    uint64_t next = 0;
    std::memcpy(&next, bytes.data(), kStride);
    crc = __builtin_ia32_crc32di(crc, next);
  }
  return ExtendByTables(static_cast<uint32_t>(crc), bytes);
}
#endif

}  // namespace

uint32_t ExtendCrc32c(uint32_t crc, std::string_view bytes) {
#ifdef __x86_64__
  if (__builtin_cpu_supports("sse4.2")) return ~ExtendBySse(~crc, bytes);
#endif
  return ~ExtendByTables(~crc, bytes);
}

// In the place of rocksdb::crc32c::Extend.
uint32_t ExtendForRocksDb(uint32_t crc, const char* bytes,
                          size_t size) asm("__wrap__ZN7rocksdb6crc32c6ExtendEjPKcm");
uint32_t ExtendForRocksDb(uint32_t crc, const char* bytes, size_t size) {
  return ExtendCrc32c(crc, {bytes, size});
}

}  // namespace kindred
