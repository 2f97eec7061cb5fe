// A regular expression as a nondeterministic automaton over characters (Thompson's construction).
// The syntax is that of Rust's regex crate, which Redis uses. A filter asks only whether there is a
// match, so captures and greediness leave no trace.
//
//   choice   := sequence ("|" sequence)*
//   sequence := (atom repeat* | "(?" flags ")")*
//   repeat   := ("?" | "*" | "+" | "{" count ["," [count]] "}") ["?"]
//   atom     := "(" ["?" flags ":" | "?" ["P"] "<" name ">"] choice ")"
//             | class | "." | "^" | "$" | escape | character
//   class    := "[" ["^"] union (("&&" | "--" | "~~") union)* "]"
//   union    := (class | "[:" ["^"] name ":]" | item ["-" item])*
//   item     := escape | character
//
// A value of one thread.
#ifndef KINDRED_JSON_REGEX_PROGRAM_H_
#define KINDRED_JSON_REGEX_PROGRAM_H_

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "json/regex_scanner.h"

namespace kindred {

struct RegexInstruction {
  enum class What : uint8_t {
    kTake,    // a character of sets[operand]
    kAssert,  // that the position is one of those in `operand`
    kJump,    // by `operand` instructions
    kFork,    // both jump and go on
  };

  What what = What::kAssert;
  int64_t operand = 0;
};

struct RegexProgram {
  // Of the pattern's bytes, and of the instructions.
  static constexpr size_t kSizeMax = size_t{256} << 10;

  // As in Redis, a malformed pattern matches nothing. It fails the command if the pattern is too
  // large, or needs a Unicode table that is missing.
  static RegexProgram Compile(std::string_view pattern, JsonWork& work);

  // An estimate of its memory.
  size_t bytes() const {
    return sizeof(RegexInstruction) * (code.size() + 2 * terms) + tables.bytes();
  }

  std::vector<RegexInstruction> code;  // to reach its end is to match
  CharacterTables tables;
  std::vector<CharacterSet> sets;
  size_t terms = 0;  // of all sets
  bool has_word_boundary = false;
};

}  // namespace kindred

#endif  // KINDRED_JSON_REGEX_PROGRAM_H_
