#include "url/percent_encoding.h"

#include <gtest/gtest.h>

#include <string>

namespace kindred {
namespace {

TEST(PercentEncoding, KeepsLettersDigitsAndTheChosenCharacters) {
  EXPECT_EQ(PercentEncode("aZ0 /~%41\xff", "/"), "aZ0%20/%7E%2541%FF");
  EXPECT_EQ(PercentEncode("A,", "", /*lower_case=*/true), "A%2c");
}

TEST(PercentEncoding, AllBytesAreReadBack) {
  std::string bytes;
  for (int byte = 0; byte < 256; ++byte) {
    EXPECT_EQ(PercentDecode(PercentEncode(bytes, "+")), bytes);
    bytes.push_back(static_cast<char>(byte));
  }
  EXPECT_EQ(PercentDecode("%2c%2C+ \xff"), ",,+ \xff");
}

TEST(PercentEncoding, MalformedEscapesAreRefused) {
  for (const char* text : {"%", "%4", "a%4", "%4g", "%-1", "%41%"})
    EXPECT_EQ(PercentDecode(text), std::nullopt) << text;
}

}  // namespace
}  // namespace kindred
