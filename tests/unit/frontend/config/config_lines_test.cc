#include "config/config_lines.h"

#include <gtest/gtest.h>

#include "base/saved_text.h"

namespace kindred {
namespace {

std::vector<std::string_view> TextsOf(std::string_view text) {
  std::vector<std::string_view> texts;
  for (const ConfigLine& line : SplitConfigLines(text)) texts.push_back(line.text);
  return texts;
}

TEST(ConfigLines, MayEndLikeThoseOfAnySystem) {
  using Lines = std::vector<std::string_view>;
  EXPECT_EQ(TextsOf("a\nb\n"), (Lines{"a", "b"}));
  EXPECT_EQ(TextsOf("a\r\nb"), (Lines{"a", "b"}));
  EXPECT_EQ(TextsOf("a\rb\r"), (Lines{"a", "b"}));
  EXPECT_EQ(TextsOf("\n\r\n\ra"), (Lines{"", "", "", "a"}));
  EXPECT_EQ(TextsOf("\xEF\xBB\xBF"
                    "a"),
            (Lines{"a"}));
  EXPECT_EQ(TextsOf(""), Lines{});
}

TEST(ConfigLines, WithTheirEndsAreTheWholeText) {
  const std::string_view text = "a\r\n\nb\rc\n\r\n\rd";
  std::string joined;
  for (const ConfigLine& line : SplitConfigLines(text)) {
    joined += std::string(line.text) + std::string(line.end);
  }
  EXPECT_EQ(joined, text);
}

TEST(ConfigLines, OfUtf16AreRefused) {
  using std::literals::operator""s;
  EXPECT_EQ(WhyNoText("port 7001\n"), std::nullopt);
  EXPECT_EQ(WhyNoText("\xFF\xFEp\0o\0"s), "it has zero bytes, as UTF-16 does: save it as UTF-8");
  EXPECT_TRUE(WhyNoText("p\0o\0r\0t\0"s).value_or("").starts_with("it has zero bytes"));
}

}  // namespace
}  // namespace kindred
