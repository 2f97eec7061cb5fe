#include "wal/crc32c.h"

#include <gtest/gtest.h>

#include <string>

#include "base/random.h"

namespace kindred {
namespace {

TEST(Crc32c, HasTheStandardCheckValue) { EXPECT_EQ(ExtendCrc32c(0, "123456789"), 0xe3069283u); }

TEST(Crc32c, AgreesWithABitwiseOneForEachLengthAndCut) {
  Random random(1);
  std::string bytes;
  for (uint32_t bitwise = ~0u; bytes.size() < 600;) {
    bytes.push_back(static_cast<char>(random.Below(256)));
    bitwise ^= static_cast<uint8_t>(bytes.back());
    for (int bit = 0; bit < 8; ++bit) bitwise = bitwise >> 1 ^ (bitwise & 1) * 0x82f63b78;
    const std::string_view all = bytes;
    for (size_t cut = 0; cut <= all.size(); ++cut)
      ASSERT_EQ(ExtendCrc32c(ExtendCrc32c(0, all.substr(0, cut)), all.substr(cut)), ~bitwise);
  }
}

}  // namespace
}  // namespace kindred
