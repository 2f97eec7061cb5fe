#include "json/json_path.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <utility>

#include "base/utf8.h"
#include "fmt/format.h"
#include "json/json_value.h"
#include "json/regex_matcher.h"
#include "tree/tree_stop.h"

namespace kindred {
namespace {

bool IsPathDigit(char c) { return c >= '0' && c <= '9'; }

bool IsOfPathName(char c) {
  const auto lower = static_cast<char>(c | 0x20);
  return (lower >= 'a' && lower <= 'z') || IsPathDigit(c) || static_cast<uint8_t>(c) >= 0x80 ||
         std::string_view("-_`~+#%$^/:").find(c) != std::string_view::npos;
}

// One method for each rule of the grammar.
class PathParser {
 public:
  explicit PathParser(std::string_view text) : text_(text) {}

  JsonPath Path() {
    // A name may become that of a member.
    at_ = FindInvalidUtf8(text_);
    Expect(at_ == std::string_view::npos, "UTF-8");
    const bool is_rooted = !JsonPath::IsLegacy(text_);
    at_ = is_rooted || text_ == "." ? 1 : 0;
    JsonPath path = {!is_rooted, Steps()};
    Expect(
        Peek() == '\0' && at_ == text_.size() && (!path.is_root() || text_ == "$" || text_ == "."),
        "a step");
    return path;
  }

 private:
  using Step = PathStep::What;
  using Test = PathFilter::What;

  void Expect(bool condition, std::string_view what) const {
    if (!condition)
      Fail(fmt::format("ERR invalid JSON path: expected {} at position {}", what, at_));
  }

  char Peek() {
    while (at_ < text_.size() && text_[at_] == ' ') ++at_;
    return at_ < text_.size() ? text_[at_] : '\0';
  }

  bool Skip(std::string_view token) {
    if (Peek() != token.front() || !text_.substr(at_).starts_with(token)) return false;
    at_ += token.size();
    return true;
  }

  std::string_view TakeWhile(bool (*fits)(char)) {
    const size_t begin = at_;
    while (at_ < text_.size() && fits(text_[at_])) ++at_;
    return text_.substr(begin, at_ - begin);
  }

  std::vector<PathStep> Steps() {
    std::vector<PathStep> steps;
    if (IsOfPathName(Peek()) || Peek() == '*') steps.push_back(Selector());
    while (Peek() == '.' || Peek() == '[') {
      if (Skip("..")) {
        steps.push_back({Step::kDescendants});
      } else {
        Skip(".");
      }
      steps.push_back(Selector());
    }
    return steps;
  }

  PathStep Selector() {
    if (Skip("*")) return {Step::kAll};
    if (Skip("[")) {
      PathStep step = Bracket();
      Expect(Skip("]"), "']'");
      return step;
    }
    PathStep step = {Step::kNames};
    Expect(!step.names.emplace_back(TakeWhile(IsOfPathName)).empty(), "a name, '*' or '['");
    return step;
  }

  PathStep Bracket() {
    if (Skip("*")) return {Step::kAll};
    if (Skip("?")) {
      if (++filters_ > JsonPath::kFiltersMax) Fail("ERR the path has too many nested filters");
      PathStep step = {.what = Step::kFilter, .filter = std::make_shared<PathFilter>(Any())};
      --filters_;
      return step;
    }
    PathStep step = {Step::kNames};
    if (Peek() == '\'' || Peek() == '"') {
      do {
        step.names.push_back(String());
      } while (Skip(","));
      return step;
    }
    std::optional<int64_t> number = Integer();
    if (Skip(":")) return Slice(number.value_or(0));
    for (step.what = Step::kIndexes;; number = Integer()) {
      Expect(number.has_value(), "an index, a slice, a string, '*' or '?'");
      step.numbers.push_back(number.value_or(0));
      if (!Skip(",")) return step;
    }
  }

  PathStep Slice(int64_t start) {
    const int64_t end = Integer().value_or(INT64_MAX);
    const int64_t stride = Skip(":") ? Integer().value_or(1) : 1;
    Expect(stride > 0, "a positive step");
    return {.what = Step::kSlice, .numbers = {start, end, stride}};
  }

  // Empty: none is there.
  std::string_view IntegerText() {
    const size_t sign = Peek() == '-' ? 1 : 0, begin = at_;
    at_ += sign;
    const std::string_view digits = TakeWhile(IsPathDigit);
    Expect(digits.empty() ? sign == 0 : digits.size() == 1 || digits[0] != '0', "a number");
    return text_.substr(begin, at_ - begin);
  }

  // One that is out of range counts as the nearest.
  std::optional<int64_t> Integer() {
    const std::string_view text = IntegerText();
    if (text.empty()) return std::nullopt;
    int64_t number = text[0] == '-' ? INT64_MIN : INT64_MAX;
    std::from_chars(text.begin(), text.end(), number);
    return number;
  }

  std::string String() {
    const char quote = Peek();
    Expect(quote == '\'' || quote == '"', "a string");
    std::string text;
    for (++at_; at_ < text_.size() && text_[at_] != quote; ++at_) {
      if (text_[at_] == '\\') {
        ++at_;
        Expect(at_ < text_.size() && (text_[at_] == quote || text_[at_] == '\\'),
               "a quote or a backslash");
      }
      text.push_back(text_[at_]);
    }
    Expect(at_ < text_.size(), "the end of a string");
    ++at_;
    return text;
  }

  PathFilter Any() { return Joined(Test::kAny, "||", &PathParser::All); }
  PathFilter All() { return Joined(Test::kAll, "&&", &PathParser::OneTest); }

  PathFilter Joined(Test what, std::string_view token, PathFilter (PathParser::*part)()) {
    PathFilter filter;
    filter.what = what;
    do {
      filter.parts.push_back((this->*part)());
    } while (Skip(token));
    return std::move(filter.parts.size() == 1 ? filter.parts.front() : filter);
  }

  PathFilter OneTest() {
    constexpr std::pair<std::string_view, Test> kOperators[] = {
        {"==", Test::kEqual},   {"!=", Test::kNotEqual}, {"<=", Test::kAtMost}, {"<", Test::kLess},
        {">=", Test::kAtLeast}, {">", Test::kGreater},   {"=~", Test::kMatches}};
    PathFilter filter;
    if (Skip("(")) {
      if (++parentheses_ > JsonPath::kParenthesesMax)
        Fail("ERR the path has too many nested parentheses");
      filter = Any();
      --parentheses_;
      Expect(Skip(")"), "')'");
      return filter;
    }
    filter.left = Operand();
    for (const auto& [token, what] : kOperators) {
      if (!Skip(token)) continue;
      filter.what = what;
      filter.right = Operand();
      break;
    }
    if (filter.what == Test::kMatches) {
      if (regexes_ == nullptr) regexes_ = std::make_shared<RegexMatcher>();
      filter.regexes = regexes_;
    }
    return filter;
  }

  PathOperand Operand() {
    if (Skip("@")) return {PathOperand::What::kFromCurrent, Steps(), {}};
    if (Skip("$")) return {PathOperand::What::kFromRoot, Steps(), {}};
    PathOperand operand;
    JsonEncoder out(&operand.literal);
    if (Peek() == '\'' || Peek() == '"') {
      out.String(String());
    } else if (Skip("true")) {
      out.Bool(true);
    } else if (Skip("false")) {
      out.Bool(false);
    } else if (Skip("null")) {
      out.Null();
    } else {
      Number(out);
    }
    return operand;
  }

  void Number(JsonEncoder& out) {
    const std::string_view whole = IntegerText();
    Expect(!whole.empty(), "an operand");
    if (text_.substr(at_).starts_with('.')) {
      ++at_;
      Expect(!TakeWhile(IsPathDigit).empty(), "a digit");
    }
    const char* const end = text_.data() + at_;
    int64_t integer = 0;
    if (end == whole.end() && std::from_chars(whole.begin(), end, integer).ec == std::errc())
      return out.Integer(integer);
    double number = 0;
    Expect(std::from_chars(whole.begin(), end, number).ec == std::errc(), "a smaller number");
    out.Float(number);
  }

  const std::string_view text_;
  size_t at_ = 0;
  size_t parentheses_ = 0, filters_ = 0;  // that are open
  std::shared_ptr<RegexMatcher> regexes_;
};

}  // namespace

JsonPath JsonPath::Parse(std::string_view text) {
  if (text.size() > kBytesMax) Fail("ERR the path has more than 256 KiB");
  return PathParser(text).Path();
}

bool JsonPath::IsDefinite() const {
  return std::ranges::all_of(
      steps, [](const PathStep& step) { return step.names.size() + step.numbers.size() == 1; });
}

}  // namespace kindred
