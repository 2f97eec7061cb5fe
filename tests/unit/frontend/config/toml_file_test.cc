#include "config/toml_file.h"

#include <gtest/gtest.h>

#include "base/random.h"
#include "base/utf8.h"
#include "config/config.h"
#include "config/config_rewrite.h"
#include "fmt/format.h"

namespace kindred {
namespace {

// The value that the file gives the option, or why it is refused.
std::string ValueIn(std::string_view text, std::string_view option = "requirepass") {
  Config config;
  const absl::Status status = config.LoadText(text, "k.toml");
  return status.ok() ? config.GetText(option) : std::string(status.message());
}

constexpr std::string_view kExpected =
    "expected `name = value` with one word, a quoted string or an array";

TEST(TomlFile, IntegersMayHaveAnyOfTheirForms) {
  for (const std::string number : {"5_000", "+5000", "0x1388", "0o11610", "0b1001110001000"}) {
    EXPECT_EQ(ValueIn("maxclients = " + number, "maxclients"), "5000");
  }
  EXPECT_EQ(ValueIn("maxmemory = 1_000_000", "maxmemory"), "1000000");
  EXPECT_EQ(ValueIn("unixsocketperm = 0o770", "unixsocketperm"), "770");
  EXPECT_EQ(ValueIn("unixsocketperm = 770", "unixsocketperm"), "770");
}

TEST(TomlFile, StringsAndKeysMayHaveAnyOfTheirForms) {
  EXPECT_EQ(ValueIn(R"("requirepass" = "\u00e9\U0001F600\b#" # x)"), "\u00e9\U0001F600\b#");
  EXPECT_EQ(ValueIn(R"('requirepass' = '''it's\n''')"), R"(it's\n)");
  EXPECT_EQ(ValueIn("requirepass = \"\"\"\r\na \\\r\n  \u00a7b\"\"\""), "a \u00a7b");
}

TEST(TomlFile, BooleansStandForYesAndNo) {
  EXPECT_EQ(ValueIn("tls-auth-clients = false", "tls-auth-clients"), "no");
  EXPECT_EQ(ValueIn("tls-cluster = true", "tls-cluster"), "yes");
  EXPECT_EQ(ValueIn("tls-cluster = false", "tls-cluster"), "no");
  EXPECT_EQ(ValueIn("protected-mode = 'false'", "protected-mode"), "no");
}

TEST(TomlFile, ListsMayBeArrays) {
  EXPECT_EQ(ValueIn(R"(bind=["::1"])", "bind"), "::1");
  EXPECT_EQ(ValueIn("join = [ # all\n 'a:1', # ]\n\n '[::1]:2',\n]", "join"), "a:1,[::1]:2");
  EXPECT_EQ(ValueIn("join = []", "join"), "");
  const std::string percentiles = "latency-tracking-info-percentiles";
  EXPECT_EQ(ValueIn(percentiles + " = [50,\n99.9]", percentiles), "50 99.9");
  EXPECT_TRUE(Config().LoadText("bind = [\n'::1',\n]", "kindred.conf").ok());
}

TEST(TomlFile, AWordWithoutQuotesIsTextAsItIsWritten) {
  for (const std::string word :
       {"0x10", "1_000", "+1", "007", "1.50", "1e3", "true", "inf", "[1]", "{}", "2024-01-01",
        "a=b", "it's", "[::1]:7", "caf\u00e9", "\u00a71", "(x", "[}"}) {
    EXPECT_EQ(ValueIn("requirepass = " + word), word);
    EXPECT_EQ(ValueIn(" requirepass=" + word + " # caf\u00e9\nport = 1"), word);
  }
}

TEST(TomlFile, WhatOnlyLooksLikeASpaceOrAQuoteIsRefused) {
  for (const char* text : {"dir\u00a0= 'x'", "dir =\u00a0'x'", "dir = x\u00a0", "dir = 'x'\u00a0",
                           "\u00a0dir = 'x'", "dir =\u202fx", "dir = \u200bx",
                           "\uFEFF\uFEFFdir = 'x'", "dir = \u201cx\u201d", "dir = \u2018x\u2019",
                           "dir = \u201ex\u201c", "dir = \"x\u201d", "bind = [\u201cx\u201d]"}) {
    EXPECT_TRUE(ValueIn(text).starts_with(
        fmt::format("k.toml:1: {}; look for typographic quotes and no-break spaces", kExpected)))
        << ValueIn(text);
  }
  EXPECT_EQ(ValueIn("requirepass = '\u00a0' #\u00a0"), "\u00a0");
}

TEST(TomlFile, AMistakeIsReportedWithItsLine) {
  EXPECT_EQ(ValueIn("bind = [\n'a']\ndir = ['x']"), "k.toml:3: dir takes one value, not an array");
  EXPECT_EQ(ValueIn("\nbind = [\n'a',"),
            "k.toml:2: the array or string that begins here is not closed");
  EXPECT_EQ(ValueIn("dir = \"\"\"a\nport = 1"),
            "k.toml:1: the array or string that begins here is not closed");
  EXPECT_TRUE(ValueIn("bind = [\n'a,\n]").starts_with(fmt::format("k.toml:2: {} (", kExpected)));
  EXPECT_EQ(ValueIn("port = 1\n# caf\xE9"),
            "k.toml:2: this is not UTF-8 text: save the file as UTF-8");
  EXPECT_EQ(ValueIn("bind = [['a']]"), "k.toml:1: an array may hold only strings and numbers");
  EXPECT_EQ(ValueIn("tls.port = 1"), "k.toml:1: sections are not used here: write `name = value`");
  std::string deep;
  for (int i = 0; i < 100'000; ++i) deep += "a.";
  EXPECT_EQ(ValueIn(deep + "a = 1"), "k.toml:1: this entry is too long");
}

TEST(TomlFile, NoErrorQuotesAPassword) {
  for (const std::string name : {"requirepass", "MasterAuth", "'requirepass'", "requirpass"}) {
    for (const char* rest : {R"( = "a\sesame")", " = 'sesame", " = true sesame", " sesame"})
      EXPECT_EQ(ValueIn(name + rest), fmt::format("k.toml:1: {}", kExpected));
  }
}

TEST(TomlFile, ARewriteKeepsOrReplacesAllLinesOfAnEntry) {
  const std::string kept = "'timeout' = 5_000\nbind = [\n  '::1', # six\n]\n";
  const std::string text = kept + "tls-protocols = [\n'\u00e9#'] # why\n";
  Config config;
  ASSERT_TRUE(config.LoadText(text, "k.toml").ok());
  ASSERT_TRUE(config.Set("tls-protocols", "TLSv1.3").ok());
  EXPECT_EQ(RewriteConfig(text, "k.toml", config).value(),
            kept + "tls-protocols = \"TLSv1.3\"  # why\n");
}

TEST(TomlFile, AnyCharactersOfAStringAreReadBack) {
  std::string text;
  for (int32_t code = 1; code < 0x10100; ++code) {
    if (code != '\r' && code != '\n' && (code < 0xd800 || code > 0xdfff)) text += EncodeUtf8(code);
  }
  EXPECT_TRUE(ValueIn("requirepass = " + TomlString(text)) == text);
}

// In these ranges toml++ 3.3 reaches an unreachable branch when it looks for a space.
TEST(TomlFile, NoLetterIsTakenForASpace) {
  for (const std::string letter : {"\u00e9", "\u0436", "\u2c80", "\u3042", "\ufb01", "\ufe8d"}) {
    EXPECT_EQ(ValueIn("requirepass = " + letter), letter);
    EXPECT_EQ(ValueIn("requirepass = 1" + letter), "1" + letter);
    EXPECT_EQ(ValueIn("requirepass = \"\"\"\\\n" + letter + "\"\"\""), letter);
  }
}

TEST(TomlFile, RandomTextIsRefusedWithItsPlaceOrSurvivesARewrite) {
  constexpr std::string_view kPieces[] = {
      "\nzone = ", "\n", " ",   "=",      "[",      "]",    "{",      "}",         ",",
      "#",         "'",  "'''", "\"",     "\"\"\"", "\\",   "0x",     "1",         "_",
      ".",         "-",  "\1",  "\u00e9", "a",      "true", "\u00a0", "2024-01-01"};
  Random random(1);
  size_t loaded = 0;
  for (int round = 0; round < 2000; ++round) {
    std::string text = "bind = ";
    for (uint64_t n = random.Below(8); n > 0; --n)
      text += kPieces[random.Below(std::size(kPieces))];
    Config config;
    if (!config.LoadText(text, "k.toml").ok()) {
      EXPECT_TRUE(ValueIn(text).starts_with("k.toml:")) << text;
      continue;
    }
    ++loaded;
    ASSERT_TRUE(config.Set("bind", "::1").ok());
    const std::string rewritten = RewriteConfig(text, "k.toml", config).value();
    EXPECT_EQ(ValueIn(rewritten, "bind"), "::1") << text;
    EXPECT_EQ(ValueIn(rewritten, "zone"), config.GetText("zone")) << text;
  }
  EXPECT_GT(loaded, 200u);
}

}  // namespace
}  // namespace kindred
