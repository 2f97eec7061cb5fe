#include "query/query_scanner.h"

#include <charconv>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "fmt/format.h"
#include "schema/argument_reader.h"
#include "schema/search_limits.h"
#include "text/words.h"
#include "tree/tree_stop.h"

namespace kindred::search {

namespace {

// Of the word or number with which `text` begins.
size_t TokenLength(std::string_view text) {
  const size_t word = WordLength(text), sign = text.starts_with('-') ? 1 : 0;
  if (text.size() == sign || absl::ascii_isalpha(text[sign])) return word;
  double number = 0;
  const char* const end = std::from_chars(text.data(), text.data() + text.size(), number).ptr;
  const size_t length = end - text.data();
  return length > word && end[-1] != '.' ? length : word;
}

}  // namespace

std::optional<uint32_t> ParseSlop(std::string_view text) {
  if (text == "-1") return std::nullopt;
  return RequireCount(text, "SLOP", 0, INT32_MAX);
}

std::string_view QueryScanner::Take(size_t bytes) {
  return std::exchange(rest_, rest_.substr(bytes)).substr(0, bytes);
}

bool QueryScanner::TakeByte(char byte) {
  if (!rest_.starts_with(byte)) return false;
  rest_.remove_prefix(1);
  return true;
}

void QueryScanner::SkipSpaces() {
  while (!rest_.empty() && absl::ascii_isspace(rest_[0])) rest_.remove_prefix(1);
}

size_t QueryScanner::QuotedLength(std::string_view text) const {
  if (!text.starts_with('"') && (options_.dialect == 1 || !text.starts_with('\''))) return 0;
  for (size_t i = 1; i < text.size(); i += text[i] == '\\' ? 2 : 1) {
    if (text[i] == text[0]) return i + 1;
  }
  return 0;
}

char QueryScanner::Peek() {
  constexpr std::string_view kOperators = "\"|(){}[]:;-~*%@$";
  for (; !rest_.empty(); rest_.remove_prefix(1)) {
    const char next = rest_[0];
    if (IsWordByte(next) || kOperators.find(next) != std::string_view::npos ||
        rest_.starts_with("=>") || TokenLength(rest_) > 0 || QuotedLength(rest_) > 0)
      return next;
  }
  return 0;
}

bool QueryScanner::Sees(std::string_view token, std::string_view second) {
  Peek();
  if (!IsKeyword(rest_.substr(0, token.size()), token)) return false;
  QueryScanner ahead = *this;
  ahead.Take(token.size());
  return second.empty() || ahead.Sees(second);
}

bool QueryScanner::Skip(std::string_view token) {
  if (!Sees(token)) return false;
  Take(token.size());
  return true;
}

void QueryScanner::Expect(std::string_view token) {
  if (!Skip(token)) FailHere();
}

std::string_view QueryScanner::Comparison() {
  SkipSpaces();
  for (const std::string_view comparison : {"==", "!=", "<=", ">=", "<", ">"}) {
    if (!rest_.starts_with(comparison)) continue;
    Take(comparison.size());
    SkipSpaces();
    // Otherwise "<>" and "< =" would be read as "<".
    if (rest_.starts_with('=') || rest_.starts_with('<') || rest_.starts_with('>')) FailHere();
    return comparison;
  }
  return {};
}

std::string QueryScanner::Name() {
  SkipSpaces();
  if (WordLength(rest_) == 0) FailHere();
  return Unescape(Take(WordLength(rest_)));
}

std::string QueryScanner::Value() {
  if (Peek() == '$') return std::string(Parameter());
  if (const size_t length = QuotedLength(rest_))
    return Unescape(Take(length).substr(1, length - 2));
  if (TokenLength(rest_) == 0) FailHere();
  return Unescape(Take(TokenLength(rest_)));
}

std::string_view QueryScanner::Parameter() {
  Expect("$");
  if (options_.dialect == 1) FailHere("Syntax error (parameters need DIALECT 2)");
  const std::string name = Name();
  const auto parameter = options_.parameters.find(name);
  if (parameter == options_.parameters.end()) FailAbout("No such parameter `{}`", name);
  substituted_bytes_ += parameter->second.size();
  CheckLimit(substituted_bytes_, kRequestBytesMax, "bytes in a query");
  return parameter->second;
}

double QueryScanner::Number() {
  const bool is_negated = Skip("-");
  const std::string text = Value();
  const std::optional<double> number = ParseNumber(text);
  if (!number) FailHere("Syntax error", text);
  return is_negated ? -*number : *number;
}

bool QueryScanner::SeesPlainWord() {
  Peek();
  const size_t length = TokenLength(rest_);
  return length > 0 && !rest_.substr(length).starts_with('*');
}

bool QueryScanner::SkipLoneStar() {
  if (Peek() != '*') return false;
  const std::string_view after = rest_.substr(1);
  return WordLength(after) == 0 && QuotedLength(after) == 0 && !after.starts_with('$') && Skip("*");
}

bool QueryScanner::SeesParameter() const {
  return options_.dialect > 1 && rest_.starts_with('$') &&
         options_.parameters.contains(Unescape(rest_.substr(1, WordLength(rest_.substr(1)))));
}

bool QueryScanner::TakeSpecial(Literal& literal) {
  if (rest_.starts_with('$')) {
    literal.text = Parameter();
    literal.is_parameter = true;
    return true;
  }
  literal.is_wildcard =
      options_.dialect > 1 && rest_.starts_with('w') && QuotedLength(rest_.substr(1)) > 0;
  if (literal.is_wildcard) Take(1);
  const size_t length = QuotedLength(rest_);
  if (length == 0) return false;
  if (literal.is_wildcard && rest_[1] == '$' && WordLength(rest_.substr(2)) == length - 3) {
    Take(1);
    literal.text = Parameter();
    Take(1);
  } else {
    literal.text = Take(length).substr(1, length - 2);
  }
  literal.is_quoted = true;
  return true;
}

Literal QueryScanner::Word() {
  Literal word;
  word.has_star_before = Skip("*");
  if (!TakeSpecial(word)) {
    word.text = Take(TokenLength(rest_));
    if (word.text.empty()) FailHere();
  }
  word.has_star_after = TakeByte('*');
  return word;
}

Literal QueryScanner::Tag() {
  constexpr std::string_view kEnds = "|{}*";
  Literal tag;
  SkipSpaces();
  tag.has_star_before = TakeByte('*');
  if (SeesParameter() || !TakeSpecial(tag)) {
    bool is_after_space = false;
    while (!rest_.empty() && kEnds.find(rest_[0]) == std::string_view::npos) {
      if (is_after_space) tag.text += ' ';
      if ((is_after_space || tag.text.empty()) && SeesParameter()) {
        tag.text += Parameter();
        tag.is_parameter = true;
        // Behind it, punctuation counts as space.
        Peek();
        is_after_space = true;
        continue;
      }
      tag.text += Take(StartsWithEscape(rest_) ? 2 : 1);
      is_after_space = !rest_.empty() && absl::ascii_isspace(rest_[0]);
      SkipSpaces();
    }
    if (tag.text.empty() && !tag.is_parameter) FailHere();
  }
  tag.has_star_after = TakeByte('*');
  return tag;
}

void QueryScanner::FailHere(std::string_view what, std::string_view near) const {
  constexpr size_t kNearBytesMax = 32;
  if (near.empty()) near = rest_.empty() ? "the end" : rest_;
  Fail(fmt::format("{} at offset {} near {}", what, text_.size() - rest_.size(),
                   near.substr(0, kNearBytesMax)));
}

}  // namespace kindred::search
