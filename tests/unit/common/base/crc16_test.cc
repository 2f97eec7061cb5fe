#include "base/crc16.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>

namespace kindred {
namespace {

TEST(Crc16, AgreesWithRedisCluster) {
  EXPECT_EQ(Crc16(""), 0);
  EXPECT_EQ(Crc16("123456789"), 0x31c3);
  // CLUSTER KEYSLOT foo / bar / hello on a real Redis.
  EXPECT_EQ(Crc16("foo") % 16384, 12182);
  EXPECT_EQ(Crc16("bar") % 16384, 5061);
  EXPECT_EQ(Crc16("hello") % 16384, 866);
}

// A key's slot is where its data lies: the way to it must not depend on how many bytes are taken at
// a time.
TEST(Crc16, IsTheRemainderOfADivisionBitByBit) {
  std::string bytes;
  unsigned crc = 0;
  for (unsigned i = 0; i < 1000; ++i) {
    EXPECT_EQ(Crc16(bytes), crc) << i;
    bytes.push_back(static_cast<char>(i * 167 + i / 256));
    crc ^= unsigned{static_cast<uint8_t>(bytes.back())} << 8;
    for (int bit = 0; bit < 8; ++bit) crc = (crc << 1 ^ (crc & 0x8000 ? 0x1021 : 0)) & 0xffff;
  }
}

TEST(Crc16, TakesBytesAboveAscii) { EXPECT_EQ(Crc16("\xff"), 0x1ef0); }

}  // namespace
}  // namespace kindred
