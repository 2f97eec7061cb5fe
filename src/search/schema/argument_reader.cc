#include "schema/argument_reader.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/number.h"
#include "fmt/format.h"
#include "text/stemmer.h"
#include "text/words.h"
#include "tree/tree_stop.h"

namespace kindred::search {

bool IsKeyword(std::string_view typed, std::string_view keyword) {
  return std::ranges::equal(typed, keyword, {}, absl::ascii_toupper, absl::ascii_toupper);
}

std::optional<double> ParseNumber(std::string_view text) {
  uint32_t integer = 0;  // most are, and are parsed much faster
  const auto parsed = std::from_chars(text.data(), text.data() + text.size(), integer);
  if (parsed.ec == std::errc() && parsed.ptr == text.data() + text.size()) return integer;
  if (text.starts_with('+') && !text.starts_with("+-")) text.remove_prefix(1);
  double number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size() || std::isnan(number))
    return std::nullopt;
  return number;
}

double RequireNumber(std::string_view text, std::string_view what, double min, double max) {
  const std::optional<double> number = ParseNumber(text);
  if (!number || *number < min || *number > max)
    Fail(fmt::format("Bad arguments for {}: expected a number from {} to {}", what, min, max));
  return *number;
}

size_t RequireCount(std::string_view text, std::string_view what, size_t min, size_t max) {
  const int64_t count = ParseInt64(text).value_or(-1);
  if (std::cmp_less(count, min) || std::cmp_greater(count, max))
    Fail(fmt::format("Bad arguments for {}: expected an integer from {} to {}", what, min, max));
  return count;
}

void FailAbout(std::string_view format, std::string_view text) {
  constexpr size_t kQuotedBytesMax = 128;
  Fail(fmt::format(fmt::runtime(format), text.substr(0, kQuotedBytesMax)));
}

void FailUnsupported(std::string_view feature) { FailAbout("ERR {} is not supported", feature); }

void FailLimit(size_t limit, std::string_view what) {
  Fail(fmt::format("ERR the limit of {} {} is exceeded", limit, what));
}

bool ArgumentReader::Skip(std::string_view keyword) {
  if (done() || !IsKeyword(rest_.front(), keyword)) return false;
  rest_ = rest_.subspan(1);
  return true;
}

std::string_view ArgumentReader::Text(std::string_view what) {
  if (done()) FailAbout("Bad arguments for {}: an argument is missing", what);
  return std::exchange(rest_, rest_.subspan(1)).front();
}

std::span<const std::string_view> ArgumentReader::List(std::string_view what) {
  const size_t count = Count(what, 0, INT32_MAX);
  if (count > rest_.size())
    FailAbout("Bad arguments for {}: fewer follow than its count says", what);
  return std::exchange(rest_, rest_.subspan(count)).first(count);
}

std::string ArgumentReader::Language() {
  std::string language = LowerCase(Text("LANGUAGE"));
  if (!HasStemmer(language)) FailUnsupported("LANGUAGE " + language);
  return language;
}

void ArgumentReader::RefuseUnsupported(std::initializer_list<std::string_view> keywords) {
  for (const std::string_view keyword : keywords) {
    if (Skip(keyword)) FailUnsupported(keyword);
  }
}

void ArgumentReader::ExpectEnd() const {
  if (!done()) FailAbout("Unknown argument `{}`", rest_.front());
}

}  // namespace kindred::search
