#include "command/syntax.h"

#include <gtest/gtest.h>

#include <string>

#include "command/table.h"
#include "families/families.h"

namespace kindred {
namespace {

std::string Typed(std::string_view arguments) {
  return SyntaxOf({.name = "x", .arguments = arguments}).substr(1);
}

TEST(Syntax, NamesAndTokensAreInCapitals) {
  EXPECT_EQ(SyntaxOf({.name = "dbsize"}), "DBSIZE");
  EXPECT_EQ(SyntaxOf({.name = "client|id"}), "CLIENT ID");
  EXPECT_EQ(SyntaxOf({.name = "config|get", .arguments = "parameter"}), "CONFIG GET parameter");
  EXPECT_EQ(TypedName({.name = "config|get", .arguments = "parameter"}), "CONFIG GET");
}

TEST(Syntax, BracketsHoldWhatMayBeLeftOut) {
  EXPECT_EQ(Typed("key [GET] [COUNT count]"), " key [GET] [COUNT count]");
  EXPECT_EQ(Typed("[range={start:integer end:integer [unit=BYTE|BIT]}]"),
            " [start end [BYTE | BIT]]");
}

TEST(Syntax, AChoiceIsHeldTogether) {
  EXPECT_EQ(Typed("action=ON|OFF"), " <ON | OFF>");
  EXPECT_EQ(Typed("[expiration=EX seconds|KEEPTTL]"), " [EX seconds | KEEPTTL]");
  EXPECT_EQ(Typed("[TYPE <NORMAL|MASTER>]"), " [TYPE <NORMAL | MASTER>]");
}

TEST(Syntax, WhatIsRepeatedStandsTwice) {
  EXPECT_EQ(Typed("key..."), " key [key ...]");
  EXPECT_EQ(Typed("data={key value}..."), " key value [key value ...]");
  EXPECT_EQ(Typed("[section]..."), " [section [section ...]]");
  EXPECT_EQ(Typed("[ARGS args]..."), " [ARGS args [args ...]]");
  EXPECT_EQ(Typed("[CONFIG {name value}]*"), " [CONFIG name value [CONFIG name value ...]]");
}

// As the pages of redis.io have them; IFEQ is not Redis's.
TEST(Syntax, OfRealCommandsIsThatOfRedissManual) {
  const CommandTable table(DataCommandFamilies());
  EXPECT_EQ(SyntaxOf(*table.Find("set")),
            "SET key value [NX | XX | IFEQ comparison-value | IFNE ifne-value | "
            "IFDEQ ifdeq-digest | IFDNE ifdne-digest] [GET] [EX seconds | PX milliseconds | "
            "EXAT unix-time-seconds | PXAT unix-time-milliseconds | KEEPTTL]");
  EXPECT_EQ(SyntaxOf(*table.Find("bitop")),
            "BITOP <AND | OR | XOR | NOT | DIFF | DIFF1 | ANDOR | ONE> destkey key [key ...]");
  EXPECT_EQ(SyntaxOf(*table.Find("bitfield")),
            "BITFIELD key [GET encoding offset | [OVERFLOW <WRAP | SAT | FAIL>] "
            "<SET encoding offset value | INCRBY encoding offset increment> "
            "[GET encoding offset | [OVERFLOW <WRAP | SAT | FAIL>] "
            "<SET encoding offset value | INCRBY encoding offset increment> ...]]");
}

}  // namespace
}  // namespace kindred
