// The expected answers are those of Rust's regex crate.
#include <string>
#include <vector>

#include "base/random.h"
#include "json/regex_matcher.h"
#include "tests/unit/commands/types/json/json_test.h"

namespace kindred {
namespace {

using JsonRegexes = JsonFixture;

std::string Searched(std::string_view pattern, std::string_view text) {
  JsonWork work(nullptr);
  try {
    return RegexMatcher().Matches(text, pattern, work) ? "yes" : "no";
  } catch (const CommandError& error) {
    return error.text;
  }
}

TEST_F(JsonRegexes, MeanWhatTheyDoInRedis) {
  const std::string_view cases[][3] = {
      {R"(^\w+$)", "Müller_Ⅷⓐ\u0301\u200d", "a²"},
      {R"(^\d\D$)", "٣½", "3٣"},
      {R"(^\s+\S$)", "\v\u00a0\u3000\u200b", " \u2028"},
      {R"([^\W\d])", "é", "٣-"},
      {R"(\bber\b)", "«ber»", "über"},
      {R"(\Bber)", "über", "ber"},
      {R"((?-u:\b)ber)", "über", "aber"},
      {R"(\<é\>)", "a é", "éé"},
      {R"(\b{start}a\b{end}\b{2})", "a", "aa"},
      {R"(\b{start-half}-\b{end-half})", "-", "a- -a"},
      {R"((?-u)^\w+$)", "a_1", "ü"},
      {"[a-z&&[^aeiou]]", "b", "a&]"},
      {"[a-z--b-y~~a-c]", "b", "ad-~"},
      {"^[]a][--b][a-]$", "]--", "]a-"},
      {"[[:alpha:]][[:^digit:]]", "aé", "éa1"},
      {"[[:none:]]", ":", "a"},
      {"(?i)^äksσß$", "Ä\u212aſςẞ", "äksσss"},
      {"(?i-u)k", "K", "\u212a"},
      {"(?i)[^a-z]", "1", "Aſ"},
      {"(a(?i)b|c)d", "Cd", "cD"},
      {"(?x) a [ b ] {1, 2} \\  # comment\n c", "abb c", "a  c"},
      {"a$", "a", "a\n"},
      {"(?m)^a$", "b\na\nb", "a\r\n"},
      {"(?mR)^$", "a\r\rb", "a\r\nb"},
      {R"((?m)\Aa\z)", "a", "a\na"},
      {"^.(?s:.)(?R:.)$", "\r\n😀", "\r\n\r"},
      {R"(\u00e9\u{e9}\U0001F600\xe9\t\%)", "éé😀é\t%", "é"},
      {"^(?<é>a)(?P<b.c>b)(?U)c+?$", "abcc", "ab"},
      {"^a{ 2 }{2,}b**(|c)$", "aaaaaa", "aaaaa"},
      {"^a{2,2000}b{0}$", "aaa", "aab"},
      {R"(\p{Uppercase Letter}\p{sc=greek}\p{IsHan}\PL\p{gc:Nd})", "Éα世-1", "éα世-1"},
      {R"(\pC\p{White_Space}\p{ascii})", "\u0378 a", "a a"},
      {R"((?i)\P{Lu})", "1", "a"}};
  for (const auto& [pattern, matching, other] : cases) {
    EXPECT_EQ(Searched(pattern, matching), "yes") << pattern;
    EXPECT_EQ(Searched(pattern, other), "no") << pattern;
  }
}

TEST_F(JsonRegexes, AMalformedOneMatchesNothing) {
  for (const std::string part : {"(",         ")",
                                 "[",         "[]",
                                 "*",         "a{",
                                 "a{,2}",     "a{2,1}",
                                 "\\",        "\\1",
                                 "\\Qa\\E",   "\\C",
                                 "\\Z",       "\\x{d800}",
                                 "\\b{x}",    "[\\b]",
                                 "[\\w-a]",   "[b-a]",
                                 "(?=a)",     "(?<!b)",
                                 "(?)",       "(?ii)",
                                 "(?i-)",     "(?i)*",
                                 "(?<1>)",    "(?<a>)(?<a>)",
                                 "(?-u).",    "(?-u)\\W",
                                 "(?-u)[^a]", "(?-u)\\xff",
                                 "(?-u)\\pL"})
    EXPECT_EQ(Searched("a|" + part, "a"), "no") << part;
}

TEST_F(JsonRegexes, OneThatCannotBeRunIsAnError) {
  for (const char* pattern :
       {"\\p{Emoji}", "\\P{Alphabetic}", "\\p{scx=Han}", "\\p{Age:6.0}", "\\p{Grek}"})
    EXPECT_TRUE(Searched(pattern, "a").ends_with("unsupported Unicode property")) << pattern;
  EXPECT_TRUE(Searched("(?<a²>a)", "a").ends_with("unsupported group name"));
  for (const std::string& pattern :
       {std::string("a{999}{999}"), std::string(9999, '('), std::string(9999, '[')})
    EXPECT_EQ(Searched(pattern, "a"), "ERR a regular expression in the path is too large");
}

TEST_F(JsonRegexes, DeleteOnlyWhatMatches) {
  Put(R"({"p":"\\W","v":["Müller","Meier","a b"]})");
  EXPECT_EQ(Do({"json.del", "d", "$.v[?(@ =~ $.p)]"}), ":1");
  EXPECT_TRUE(Do({"json.del", "d", R"($.v[?(@ =~ '\\P{Emoji}')])"}).starts_with("-ERR a regular"));
  EXPECT_EQ(Get(R"($.v[?(@ =~ '^\\w+$')])"), R"(["Müller","Meier"])");
}

TEST_F(JsonRegexes, OrdinaryOnesAreAnsweredForManyTexts) {
  Put("[" + Numbered(R"({"id":#,"mail":"first.läst#@mail.example.org"})", 30'000) +
      R"(,{"id":0,"mail":"none"}])");
  std::string words = Numbered("word#", 2000) + ",example";
  std::ranges::replace(words, ',', '|');
  for (const std::string pattern : {"^[^@]{1,64}@[^@]{1,255}$", R"((?i)\\b[\\w.]{1,64}@\\pL{2,63})",
                                    ".{5,1000}$", words.c_str()})
    EXPECT_TRUE(Get("$[?(@.mail =~ '" + pattern + "')].id") == "[" + Numbered("#", 30'000) + "]")
        << pattern;
}

TEST_F(JsonRegexes, ASearchOutlastsItsStatesButNotTheLimitOfSteps) {
  Random random(1);
  std::string text;
  while (text.size() < 100'000) text += random.Chance(0.5) ? 'a' : 'b';
  const std::string pattern = "^c[ab]*a[ab]{20}$";
  EXPECT_EQ(Searched(pattern, "c" + text + "a" + text.substr(0, 20)), "yes");
  EXPECT_EQ(Searched(pattern, "c" + text + "b" + text.substr(0, 20)), "no");
  JsonWork work(nullptr);
  work.Visit(JsonWork::kVisitsBase - text.size());
  EXPECT_TRUE(RegexMatcher().Matches(text, "^(a*b*)*$", work));
  EXPECT_THROW(RegexMatcher().Matches("c" + text, pattern, work), CommandError);
}

}  // namespace

}  // namespace kindred
