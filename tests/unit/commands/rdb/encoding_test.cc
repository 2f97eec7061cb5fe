#include "rdb/encoding.h"

#include <gtest/gtest.h>

#include "tree/tree_stop.h"

namespace kindred {
namespace {

TEST(RdbEncoding, TheSizeOfAStringIsKnownWithoutWritingIt) {
  for (const size_t length : {0, 1, 63, 64, 16383, 16384}) {
    const std::string value(length, 'x');
    std::string written;
    RdbWriter(&written).String(value);
    EXPECT_EQ(RdbStringBytes(value), written.size()) << length;
  }
  EXPECT_EQ(RdbStringBytes("5"), 2u);
  EXPECT_EQ(RdbStringBytes("20000"), 3u);
  EXPECT_EQ(RdbStringBytes("12345678901"), 12u);
}

TEST(RdbEncoding, WhatAPayloadUnpacksToIsBounded) {
  RdbReader in("", SIZE_MAX);
  in.CountElement(RdbReader::kUnpackedBytesMax - RdbReader::kElementBytes);
  EXPECT_THROW(in.CountElement(0), CommandError);
}

}  // namespace
}  // namespace kindred
