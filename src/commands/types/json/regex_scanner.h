// Reads the pieces of a regular expression that stand for one character or one position: literals,
// escapes, classes and anchors. json/regex_program.h has the grammar.
//
// A value on the stack of one thread.
#ifndef KINDRED_JSON_REGEX_SCANNER_H_
#define KINDRED_JSON_REGEX_SCANNER_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "json/regex_characters.h"

namespace kindred {

// What an assertion can tell about one side of a position in the text.
enum class RegexSide : uint8_t { kEdge, kLineFeed, kReturn, kAsciiWord, kOtherWord, kOther };

// A set of positions has a bit for each pair of sides.
constexpr int64_t RegexPosition(RegexSide before, RegexSide after) {
  return int64_t{1} << (8 * static_cast<int>(before) + static_cast<int>(after));
}

// The positions for which `holds(before, after)`.
template <typename Test>
constexpr int64_t RegexPositions(Test holds) {
  constexpr int kSides = static_cast<int>(RegexSide::kOther) + 1;
  int64_t positions = 0;
  for (int i = 0; i < kSides * kSides; ++i) {
    const auto before = static_cast<RegexSide>(i / kSides),
               after = static_cast<RegexSide>(i % kSides);
    if (holds(before, after)) positions |= RegexPosition(before, after);
  }
  return positions;
}

struct RegexAtom {
  CharacterSet set = CharacterSet();
  int64_t positions = 0;  // not 0: it is an assertion, which holds at these
  bool is_word_boundary = false;
};

class RegexScanner {
 public:
  static constexpr std::string_view kFlags = "uimsxRU";
  static constexpr size_t kTermsMax = size_t{256} << 10;
  static constexpr size_t kDepthMax = 250;  // of groups, and of classes

  // All three outlive it.
  RegexScanner(std::string_view pattern, CharacterTables& tables, JsonWork& work)
      : rest_(pattern), tables_(tables), work_(work) {}

  std::string_view rest() const { return rest_; }
  bool is_malformed() const { return is_malformed_; }
  // Otherwise the pattern is malformed, and nothing is left to read.
  bool Expect(bool condition);

  // A bit for each of kFlags.
  unsigned flags() const { return flags_; }
  void set_flags(unsigned flags) { flags_ = flags; }

  Utf8Character Take();
  bool Skip(std::string_view token);
  // White space and comments, if the flag x is set.
  void SkipIgnored();

  RegexAtom Atom();
  // A decimal number, with any white space around it.
  uint32_t Count();

 private:
  bool Has(char flag) const { return (flags_ >> kFlags.find(flag) & 1) != 0; }
  CaseFolding folding() const;
  std::string TakeUntilBrace();

  // These three take nothing if they return nothing.
  std::optional<CharacterSet> NamedClass();
  std::optional<CharacterSet> PosixClass();
  std::optional<int64_t> WordBoundary();

  int64_t Anchor(bool is_start, bool is_of_line) const;
  char32_t Literal();
  char32_t HexLiteral(size_t digits);
  CharacterSet Range(char32_t first, char32_t last);
  CharacterSet Class(size_t depth);
  CharacterSet ClassItem(size_t depth);
  bool SkipRangeDash();
  void Combine(CharacterSet::Operation operation, const CharacterSet& other, CharacterSet* set);
  CharacterSet Finished(CharacterSet set, bool is_negated);

  std::string_view rest_;
  CharacterTables& tables_;
  JsonWork& work_;
  unsigned flags_ = 1;  // u
  bool is_malformed_ = false;
};

}  // namespace kindred

#endif  // KINDRED_JSON_REGEX_SCANNER_H_
