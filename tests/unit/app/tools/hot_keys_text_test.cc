#include "tools/hot_keys_text.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace kindred {
namespace {

const std::string kHeader = "per second  writes  db  primary                 key\n";

TEST(HotKeysText, AddsUpWhatTheNodesTell) {
  const std::vector<ToldKey> told = {{"a", 0, 1, 30, 0, "h:1"},
                                     {"b", 0, 2, 20, 1, "h:2"},
                                     {"b", 0, 2, 60, 0, "h:2"},
                                     {"b", 1, 2, 5, 0, "h:2"}};
  EXPECT_EQ(HotKeysText(told, 2), kHeader +
                                      "      80.0    25 %   0  h:2                     \"b\"\n"
                                      "      30.0     0 %   0  h:1                     \"a\"\n");
}

TEST(HotKeysText, NoKeyBreaksTheTable) {
  const std::string text = HotKeysText({{"a\n\x1b[2J\x9b", 0, 1, 1, 0, "h:1"}}, 10);
  EXPECT_TRUE(text.ends_with("  \"a\\n\\x1b[2J\\x9b\"\n")) << text;
  EXPECT_EQ(std::count(text.begin(), text.end(), '\n'), 2);
}

TEST(HotKeysText, SaysSoIfThereAreNone) {
  EXPECT_EQ(HotKeysText({}, 10), "No client has used a key in the last minute.\n");
}

}  // namespace
}  // namespace kindred
