#include "base/quoted.h"

#include <gtest/gtest.h>

namespace kindred {
namespace {

TEST(Quoted, IsAsRedisCliHasIt) {
  EXPECT_EQ(Quoted(""), "\"\"");
  EXPECT_EQ(Quoted("it's \"x\" \\"), "\"it's \\\"x\\\" \\\\\"");
  EXPECT_EQ(Quoted(std::string_view("\n\r\t\a\b\0\xff\x7f", 8)),
            "\"\\n\\r\\t\\a\\b\\x00\\xff\\x7f\"");
}

}  // namespace
}  // namespace kindred
