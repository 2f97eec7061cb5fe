// Sets of characters in regular expressions. A set is a formula over ranges and Unicode tables,
// which is evaluated only for the characters that a text has. The tables are RE2's.
//
// Values of one thread.
#ifndef KINDRED_JSON_REGEX_CHARACTERS_H_
#define KINDRED_JSON_REGEX_CHARACTERS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/utf8.h"
#include "json/json_work.h"

namespace re2 {
class RE2;
}

namespace kindred {

inline constexpr std::string_view kRegexTooLarge =
    "ERR a regular expression in the path is too large";

bool IsWhiteSpace(char32_t code);
bool IsWordCharacter(const Utf8Character& character);

class CharacterSet {
 public:
  enum class Operation : uint8_t { kUnion, kIntersection, kDifference, kSymmetricDifference };

  // `ranges` has the first and the last character of each.
  explicit CharacterSet(std::u32string_view ranges = {});
  // `table` matches one character, and outlives it.
  explicit CharacterSet(const re2::RE2& table);
  // \d, \s or \w, by its letter.
  static CharacterSet Perl(char letter, bool is_unicode);

  void Negate() { terms_.back().is_negated = !terms_.back().is_negated; }
  void Combine(Operation operation, const CharacterSet& other);

  bool Contains(const Utf8Character& character) const;
  size_t terms() const { return terms_.size(); }

 private:
  // An operation on the two results before it, or else a table, or else a range.
  struct Term {
    const re2::RE2* table = nullptr;
    char32_t first = 1, last = 0;
    std::optional<Operation> operation = {};
    bool is_negated = false;
  };

  std::vector<Term> terms_;  // in postfix order; never empty
};

// The ranges of [:name:]. Empty: there is no such class.
std::u32string_view PosixClassRanges(std::string_view name);

enum class CaseFolding : uint8_t { kNone, kAscii, kUnicode };

// Makes the sets of one pattern, and owns their tables.
class CharacterTables {
 public:
  CharacterSet Ranges(std::u32string_view ranges, CaseFolding folding, JsonWork& work);
  // \p{name}. It fails the command if it has no table for that name.
  CharacterSet Property(std::string_view name, CaseFolding folding, JsonWork& work);

  // An estimate of their memory.
  size_t bytes() const { return bytes_; }

 private:
  // `items` stand between brackets in RE2's syntax.
  CharacterSet Table(std::string_view items, CaseFolding folding, JsonWork& work);

  std::map<std::string, std::shared_ptr<const re2::RE2>> tables_;
  size_t bytes_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_JSON_REGEX_CHARACTERS_H_
