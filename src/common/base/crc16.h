#ifndef KINDRED_BASE_CRC16_H_
#define KINDRED_BASE_CRC16_H_

// CRC16 in the XMODEM variant (polynomial 0x1021, start 0, nothing reflected), which is what Redis
// Cluster's specification asks for: clients that route by slot compute the same. Pure functions.

#include <array>
#include <cstdint>
#include <string_view>

namespace kindred {

namespace crc16_internal {

using Table = std::array<uint16_t, 256>;

// What a byte does to the CRC, and in the tables after the first, what it has done when one, two,
// or three more have followed it: so four are looked up side by side.
constexpr std::array<Table, 4> MakeTables() {
  std::array<Table, 4> tables{};
  for (unsigned i = 0; i < 256; ++i) {
    unsigned crc = i << 8;
    for (int bit = 0; bit < 8; ++bit) {
      crc = (crc & 0x8000) != 0 ? crc << 1 ^ 0x1021 : crc << 1;
    }
    tables[0][i] = static_cast<uint16_t>(crc);
  }
  for (size_t later = 1; later < tables.size(); ++later) {
    for (size_t i = 0; i < 256; ++i) {
      const unsigned crc = tables[later - 1][i];
      tables[later][i] = static_cast<uint16_t>(crc << 8 ^ tables[0][crc >> 8]);
    }
  }
  return tables;
}

inline constexpr std::array<Table, 4> kTables = MakeTables();

}  // namespace crc16_internal

constexpr uint16_t Crc16(std::string_view bytes) {
  const auto& tables = crc16_internal::kTables;
  const auto byte = [&](size_t i) { return unsigned{static_cast<uint8_t>(bytes[i])}; };
  unsigned crc = 0;
  size_t i = 0;
  for (; i + 4 <= bytes.size(); i += 4) {
    crc = unsigned{tables[3][crc >> 8 ^ byte(i)]} ^ tables[2][(crc & 0xff) ^ byte(i + 1)] ^
          tables[1][byte(i + 2)] ^ tables[0][byte(i + 3)];
  }
  for (; i < bytes.size(); ++i) {
    crc = (crc << 8 ^ tables[0][crc >> 8 ^ byte(i)]) & 0xffff;
  }
  return static_cast<uint16_t>(crc);
}

// The check value of the variant, as every catalogue of CRCs gives it.
static_assert(Crc16("123456789") == 0x31c3);

}  // namespace kindred

#endif  // KINDRED_BASE_CRC16_H_
