#include "base/utf8.h"

#include <gtest/gtest.h>

#include <string>

namespace kindred {
namespace {

TEST(Utf8, WhatIsEncodedIsDecoded) {
  for (const int32_t code : {0, 0x7f, 0x80, 0x7ff, 0x800, 0xfffd, 0xffff, 0x10000, 0x10ffff}) {
    const std::string text = EncodeUtf8(code) + "x";
    EXPECT_EQ(Utf8Character::FirstOf(text).code, static_cast<char32_t>(code));
    EXPECT_TRUE(IsUtf8(text)) << code;
  }
}

TEST(Utf8, TheFirstInvalidByteIsFound) {
  for (const std::string bad :
       {"\x80", "\xe9x", "\xe2\x82", "\xc0\x80", "\xed\xa0\x80", "\xf4\x90\x80\x80"})
    EXPECT_EQ(FindInvalidUtf8("\u00e9" + bad), 2u);
}

}  // namespace
}  // namespace kindred
