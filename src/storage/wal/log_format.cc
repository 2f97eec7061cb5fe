#include "wal/log_format.h"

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

uint32_t Extend(uint32_t crc, std::string_view bytes) {
  // Eight bytes at a time, as a start reads all logs.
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

}  // namespace

uint32_t FragmentChecksum(FragmentType type, std::string_view data) {
  const char type_byte = static_cast<char>(type);
  const uint32_t crc = ~Extend(Extend(~0u, {&type_byte, 1}), data);
  // Masked, as the data may hold checksums itself.
  return std::rotr(crc, 15) + 0xa282ead8u;
}

}  // namespace kindred
