#include "json/regex_scanner.h"

#include <charconv>
#include <utility>

#include "absl/strings/ascii.h"

namespace kindred {
namespace {

using SetOperation = CharacterSet::Operation;

std::string_view AfterWhiteSpace(std::string_view text) {
  while (!text.empty() && IsWhiteSpace(Utf8Character::FirstOf(text).code))
    text.remove_prefix(Utf8Character::FirstOf(text).bytes.size());
  return text;
}

std::optional<uint32_t> NumberOfDigits(std::string_view digits, int base) {
  uint32_t number = 0;
  const auto [end, error] = std::from_chars(digits.begin(), digits.end(), number, base);
  return error == std::errc() && end == digits.end() ? std::optional(number) : std::nullopt;
}

std::optional<SetOperation> SetOperationAt(std::string_view text) {
  if (text.starts_with("&&")) return SetOperation::kIntersection;
  if (text.starts_with("--")) return SetOperation::kDifference;
  if (text.starts_with("~~")) return SetOperation::kSymmetricDifference;
  return std::nullopt;
}

}  // namespace

bool RegexScanner::Expect(bool condition) {
  if (condition) return true;
  is_malformed_ = true;
  rest_.remove_prefix(rest_.size());
  return false;
}

Utf8Character RegexScanner::Take() {
  if (!Expect(!rest_.empty())) return {0, "?"};
  const Utf8Character character = Utf8Character::FirstOf(rest_);
  rest_.remove_prefix(character.bytes.size());
  return character;
}

bool RegexScanner::Skip(std::string_view token) {
  if (!rest_.starts_with(token)) return false;
  rest_.remove_prefix(token.size());
  return true;
}

void RegexScanner::SkipIgnored() {
  if (!Has('x')) return;
  for (rest_ = AfterWhiteSpace(rest_); Skip("#"); rest_ = AfterWhiteSpace(rest_))
    rest_.remove_prefix(std::min(rest_.find('\n'), rest_.size()));
}

std::string RegexScanner::TakeUntilBrace() {
  std::string text;
  for (SkipIgnored(); !is_malformed_ && !Skip("}"); SkipIgnored()) text += Take().bytes;
  return text;
}

uint32_t RegexScanner::Count() {
  SkipIgnored();
  std::string digits;
  for (rest_ = AfterWhiteSpace(rest_); !rest_.empty() && absl::ascii_isdigit(rest_[0]);
       SkipIgnored())
    digits += Take().bytes;
  rest_ = AfterWhiteSpace(rest_);
  const std::optional<uint32_t> count = NumberOfDigits(digits, 10);
  Expect(count.has_value());
  return count.value_or(0);
}

CaseFolding RegexScanner::folding() const {
  return !Has('i') ? CaseFolding::kNone : Has('u') ? CaseFolding::kUnicode : CaseFolding::kAscii;
}

RegexAtom RegexScanner::Atom() {
  if (Skip("[")) return {Class(1)};
  if (Skip("."))
    return {Finished(CharacterSet(Has('s') ? U"" : Has('R') ? U"\n\n\r\r" : U"\n\n"), true)};
  if (Skip("^")) return {.positions = Anchor(/*is_start=*/true, Has('m'))};
  if (Skip("$")) return {.positions = Anchor(/*is_start=*/false, Has('m'))};
  if (Skip("\\A")) return {.positions = Anchor(/*is_start=*/true, false)};
  if (Skip("\\z")) return {.positions = Anchor(/*is_start=*/false, false)};
  if (const auto positions = WordBoundary())
    return {.positions = *positions, .is_word_boundary = true};
  if (auto set = NamedClass()) return {std::move(*set)};
  const char32_t code = Literal();
  return {Range(code, code)};
}

int64_t RegexScanner::Anchor(bool is_start, bool is_of_line) const {
  const bool has_returns = Has('R');
  return RegexPositions([&](RegexSide before, RegexSide after) {
    const RegexSide outer = is_start ? before : after;
    if (outer == RegexSide::kEdge || !is_of_line) return outer == RegexSide::kEdge;
    if (has_returns && before == RegexSide::kReturn && after == RegexSide::kLineFeed) return false;
    return outer == RegexSide::kLineFeed || (has_returns && outer == RegexSide::kReturn);
  });
}

std::optional<int64_t> RegexScanner::WordBoundary() {
  if (!rest_.starts_with('\\')) return std::nullopt;
  const auto is_word = [is_unicode = Has('u')](RegexSide side) {
    return side == RegexSide::kAsciiWord || (is_unicode && side == RegexSide::kOtherWord);
  };
  const int64_t behind = RegexPositions([&](RegexSide side, RegexSide) { return is_word(side); });
  const int64_t ahead = RegexPositions([&](RegexSide, RegexSide side) { return is_word(side); });
  if (Skip("\\B")) return ~(behind ^ ahead);
  if (Skip("\\<")) return ~behind & ahead;
  if (Skip("\\>")) return behind & ~ahead;
  if (!Skip("\\b")) return std::nullopt;
  const std::string_view braces = rest_;
  const std::string name = Skip("{") ? TakeUntilBrace() : "";
  if (name == "start") return ~behind & ahead;
  if (name == "end") return behind & ~ahead;
  if (name == "start-half") return ~behind;
  if (name == "end-half") return ~ahead;
  // Any other braces are read as a repetition.
  if (!is_malformed_) rest_ = braces;
  return behind ^ ahead;
}

char32_t RegexScanner::Literal() {
  if (!Skip("\\")) return Take().code;
  if (Skip("x")) return HexLiteral(2);
  if (Skip("u")) return HexLiteral(4);
  if (Skip("U")) return HexLiteral(8);
  const char32_t code = Take().code;
  const size_t control = std::u32string_view(U"aftnrv").find(code);
  if (control != std::u32string_view::npos) return U"\a\f\t\n\r\v"[control];
  Expect(code < 0x80 && !absl::ascii_isalnum(static_cast<uint8_t>(code)) && code != '<' &&
         code != '>');
  return code;
}

char32_t RegexScanner::HexLiteral(size_t digits) {
  SkipIgnored();
  const bool has_braces = Skip("{");
  std::string text = has_braces ? TakeUntilBrace() : "";
  for (; !has_braces && text.size() < digits; SkipIgnored()) text += Take().bytes;
  const uint32_t code = NumberOfDigits(text, 16).value_or(UINT32_MAX);
  const bool is_byte = !Has('u') && !has_braces && digits == 2;
  return Expect(is_byte ? code < 0x80 : code < 0xd800 || (code > 0xdfff && code <= 0x10ffff)) ? code
                                                                                              : 0;
}

CharacterSet RegexScanner::Range(char32_t first, char32_t last) {
  if (!Expect(first <= last)) return CharacterSet();
  return tables_.Ranges(std::u32string{first, last}, folding(), work_);
}

// Without the flag u a class is one of bytes, and must not match a part of a character.
CharacterSet RegexScanner::Finished(CharacterSet set, bool is_negated) {
  if (is_negated) set.Negate();
  Expect(Has('u') || !set.Contains(Utf8Character::FirstOf("\xc2\x80")));
  return set;
}

std::optional<CharacterSet> RegexScanner::NamedClass() {
  if (rest_.size() < 2 || rest_[0] != '\\') return std::nullopt;
  const char letter = absl::ascii_tolower(rest_[1]);
  if (letter != 'd' && letter != 's' && letter != 'w' && letter != 'p') return std::nullopt;
  const bool is_negated = letter != rest_[1];
  rest_.remove_prefix(2);
  if (letter != 'p') return Finished(CharacterSet::Perl(letter, Has('u')), is_negated);
  SkipIgnored();
  const std::string name = Skip("{") ? TakeUntilBrace() : std::string(Take().bytes);
  if (!Expect(Has('u') && !is_malformed_)) return CharacterSet();
  return Finished(tables_.Property(name, folding(), work_), is_negated);
}

std::optional<CharacterSet> RegexScanner::PosixClass() {
  const std::string_view text = rest_.substr(0, std::string_view("[:^xdigit:]").size());
  const bool is_negated = text.starts_with("[:^");
  const size_t begin = is_negated ? 3 : 2, end = text.find(":]", begin);
  if (!text.starts_with("[:") || end == std::string_view::npos) return std::nullopt;
  const std::u32string_view ranges = PosixClassRanges(text.substr(begin, end - begin));
  if (ranges.empty()) return std::nullopt;
  rest_.remove_prefix(end + 2);
  return Finished(tables_.Ranges(ranges, folding(), work_), is_negated);
}

void RegexScanner::Combine(SetOperation operation, const CharacterSet& other, CharacterSet* set) {
  work_.Visit(other.terms());
  set->Combine(operation, other);
  if (set->terms() > kTermsMax) Fail(kRegexTooLarge);
}

// The operators have one precedence, below that of a union.
CharacterSet RegexScanner::Class(size_t depth) {
  if (depth > kDepthMax) Fail(kRegexTooLarge);
  SkipIgnored();
  const bool is_negated = Skip("^");
  SkipIgnored();
  // At the beginning, one bracket or any number of dashes stand for themselves.
  CharacterSet set, items(rest_.starts_with(']') ? U"]]" : rest_.starts_with('-') ? U"--" : U"");
  if (!Skip("]")) {
    while (Skip("-")) SkipIgnored();
  }
  SetOperation operation = SetOperation::kUnion;
  for (SkipIgnored(); !is_malformed_ && !Skip("]"); SkipIgnored()) {
    if (const std::optional<SetOperation> next = SetOperationAt(rest_)) {
      rest_.remove_prefix(2);
      Combine(std::exchange(operation, *next), std::exchange(items, CharacterSet()), &set);
    } else {
      Combine(SetOperation::kUnion, ClassItem(depth), &items);
    }
  }
  Combine(operation, items, &set);
  return Finished(std::move(set), is_negated);
}

CharacterSet RegexScanner::ClassItem(size_t depth) {
  if (auto set = PosixClass()) return std::move(*set);
  if (Skip("[")) return Class(depth + 1);
  if (auto set = NamedClass()) {
    Expect(!SkipRangeDash());
    return std::move(*set);
  }
  const char32_t first = Literal(), last = SkipRangeDash() ? Literal() : first;
  Expect(Has('u') || last < 0x80);
  return Range(first, last);
}

bool RegexScanner::SkipRangeDash() {
  SkipIgnored();
  if (!rest_.starts_with('-')) return false;
  std::string_view next = Has('x') ? AfterWhiteSpace(rest_.substr(1)) : rest_.substr(1);
  // Here the crate looks into a comment, and not past it.
  if (Has('x') && next.starts_with('#')) next = AfterWhiteSpace(next.substr(1));
  if (next.starts_with(']') || next.starts_with('-')) return false;
  Skip("-");
  SkipIgnored();
  return true;
}

}  // namespace kindred
