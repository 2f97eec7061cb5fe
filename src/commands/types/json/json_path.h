// A JSONPath as Redis 8.8 has it, or a legacy path. Spaces may stand between the tokens.
//
//   path     := "$" steps | legacy                 a legacy path is the same without "$" or "$."
//   steps    := [name | "*"] step*
//   step     := "." (name | "*") | ".." (name | "*" | bracket) | ["."] bracket
//   bracket  := "[" (slice | integer ("," integer)* | string ("," string)* | "*" | "?" any) "]"
//   slice    := [integer] ":" [integer] [":" [positive]]
//   any      := all ("||" all)*
//   all      := test ("&&" test)*
//   test     := operand [("==" | "!=" | "<" | "<=" | ">" | ">=" | "=~") operand] | "(" any ")"
//   operand  := ("@" | "$") steps | number | string | "true" | "false" | "null"
//   name     := (letter | digit | any of -_`~+#%$^/: | any character beyond ASCII)+
//   string   := in ' or in ", where \ escapes that quote and itself
//
// Values of one thread.
#ifndef KINDRED_JSON_JSON_PATH_H_
#define KINDRED_JSON_JSON_PATH_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace kindred {

class RegexMatcher;
struct PathFilter;

struct PathStep {
  enum class What : uint8_t { kNames, kIndexes, kSlice, kAll, kDescendants, kFilter };

  What what = What::kAll;
  std::vector<std::string> names = {};
  std::vector<int64_t> numbers = {};  // the indexes; or a slice's start, end and step
  std::shared_ptr<const PathFilter> filter = {};
};

struct PathOperand {
  enum class What : uint8_t { kFromCurrent, kFromRoot, kLiteral };

  What what = What::kLiteral;
  std::vector<PathStep> steps;
  std::string literal;  // as json/json_value.h encodes it
};

struct PathFilter {
  enum class What : uint8_t {
    kAny,
    kAll,
    kExists,
    kEqual,
    kNotEqual,
    kLess,
    kAtMost,
    kGreater,
    kAtLeast,
    kMatches,
  };

  What what = What::kExists;
  std::vector<PathFilter> parts;  // of kAny and kAll
  PathOperand left, right;
  // Of kMatches. A path has one, which keeps its automata from one document to the next.
  std::shared_ptr<RegexMatcher> regexes;
};

struct JsonPath {
  static constexpr size_t kBytesMax = size_t{256} << 10;
  static constexpr size_t kParenthesesMax = 128;  // within each other
  static constexpr size_t kFiltersMax = 8;        // likewise

  // It fails the command if `text` is malformed, or beyond those limits.
  static JsonPath Parse(std::string_view text);
  static bool IsLegacy(std::string_view text) {
    return text != "$" && !text.starts_with("$.") && !text.starts_with("$[");
  }

  bool is_root() const { return steps.empty(); }
  // Each step has one name or one index.
  bool IsDefinite() const;

  // Commands then answer for one value, and not with an array.
  bool is_legacy = true;
  std::vector<PathStep> steps = {};
};

}  // namespace kindred

#endif  // KINDRED_JSON_JSON_PATH_H_
