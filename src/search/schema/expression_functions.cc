#include "schema/expression_functions.h"

#include <algorithm>
#include <cmath>
#include <ctime>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "schema/argument_reader.h"
#include "schema/search_limits.h"
#include "schema/terms.h"
#include "text/words.h"
#include "tree/tree_stop.h"

namespace kindred::search {

namespace {

constexpr double kDaySeconds = 86400;

double NumberOf(const Cell& cell) {
  const std::optional<double> number = cell.ToNumber();
  if (!number) FailAbout("Error converting string '{}' to number", cell.text);
  return *number;
}

Cell AsNumber(const Cell& cell) {
  return cell.type == Cell::Type::kText ? Cell::StoredNumber(cell.text) : cell;
}

// A string is compared with a number as one. If it spells none, it is unequal, and has no order.
template <typename Test>
Cell Comparison(const Row& a) {
  const bool has_number = a[0].type == Cell::Type::kNumber || a[1].type == Cell::Type::kNumber;
  const bool needs_order = Test()(-1, 0) != Test()(1, 0);
  if (!has_number || (!needs_order && !(a[0].ToNumber() && a[1].ToNumber())))
    return Cell::Number(Test()(a[0].Compare(a[1]), 0));
  const double left = NumberOf(a[0]), right = NumberOf(a[1]);
  if (left != right) return Cell::Number(Test()(left, right));
  return Cell::Number(Test()(AsNumber(a[0]).Compare(AsNumber(a[1])), 0));
}

template <typename Operation>
Cell Arithmetic(const Row& a) {
  return Cell::Number(Operation()(NumberOf(a[0]), NumberOf(a[1])));
}

template <double (*kFunction)(double)>
Cell Math(const Row& a) {
  return Cell::Number(kFunction(a[0].ToNumber().value_or(std::nan(""))));
}

Cell Substring(const Row& a) {
  const std::string text = a[0].ToText();
  const double size = text.size(), offset = NumberOf(a[1]), count = NumberOf(a[2]);
  const auto within = [&](double number) {
    return static_cast<size_t>(number > 0 ? std::min(number, size) : 0);
  };
  const size_t begin = within(offset < 0 ? size + offset : offset);
  return Cell::Text(text.substr(begin, within(count < 0 ? size - begin + count : count)));
}

Cell Occurrences(const Row& a) {
  const std::string text = a[0].ToText(), part = a[1].ToText();
  CheckLimit(part.size(), kTermBytesMax, "bytes to look for");
  double count = 0;
  for (size_t at = text.find(part); at != std::string::npos; at = text.find(part, at + 1)) ++count;
  return Cell::Number(count);
}

Cell Format(const Row& a) {
  const std::string& format = a[0].text;
  std::string text;
  for (size_t i = 0, next = 1; i < format.size(); ++i) {
    if (format[i] != '%' || format[++i] == '%') {
      text += format[i];
      continue;
    }
    if (format[i] != 's') Fail("Unknown format specifier passed");
    if (next == a.size()) Fail("Not enough arguments for format");
    text += a[next].is_null() ? "(null)" : a[next].ToText();
    ++next;
    CheckLimit(text.size(), kComputedBytesMax, "bytes in a computed value");
  }
  return Cell::Text(text);
}

Cell SplitText(const Row& a) {
  const std::string text = a[0].ToText();
  const std::string separators = a.size() > 1 ? a[1].text : ",",
                    strip = a.size() > 2 ? a[2].text : " ";
  CheckLimit(text.size(), kComputedBytesMax, "bytes in a computed value");
  CheckLimit(separators.size() + strip.size(), kTermBytesMax, "bytes to look for");
  Row items;
  for (size_t begin = 0; begin < text.size();) {
    const size_t end = std::min(text.find_first_of(separators, begin), text.size());
    std::string_view item = std::string_view(text).substr(begin, end - begin);
    item = item.substr(0, item.find_last_not_of(strip) + 1);
    if (!item.empty()) items.push_back(Cell::Text(item.substr(item.find_first_not_of(strip))));
    begin = end + 1;
  }
  return Cell::List(std::move(items));
}

// In UTC.
std::optional<std::tm> DateOf(const Cell& cell) {
  constexpr double kSecondsMax = 1e15;
  const double seconds = cell.ToNumber().value_or(kSecondsMax);
  if (!(std::abs(seconds) < kSecondsMax)) return std::nullopt;
  const auto time = static_cast<time_t>(std::floor(seconds));
  std::tm date = {};
  gmtime_r(&time, &date);
  return date;
}

template <int std::tm::*kPart, int kBase = 0>
Cell DatePart(const Row& a) {
  const std::optional<std::tm> date = DateOf(a[0]);
  return date ? Cell::Number((*date).*kPart + kBase) : Cell();
}

Cell RoundTime(const Cell& time, double seconds) {
  return DateOf(time) ? Cell::Number(std::floor(NumberOf(time) / seconds) * seconds) : Cell();
}

Cell StartOfMonth(const Row& a) {
  const std::optional<std::tm> date = DateOf(a[0]);
  return date
             ? Cell::Number(RoundTime(a[0], kDaySeconds).number - (date->tm_mday - 1) * kDaySeconds)
             : Cell();
}

Cell FormatTime(const Row& a) {
  const std::optional<std::tm> date = DateOf(a[0]);
  if (!date) return {};
  char text[1024];
  const size_t size =
      std::strftime(text, sizeof(text), a.size() > 1 ? a[1].text.c_str() : "%FT%TZ", &*date);
  return size == 0 ? Cell() : Cell::Text(std::string_view(text, size));
}

Cell ParseTime(const Row& a) {
  std::tm date = {};
  date.tm_mday = 1;
  if (strptime(a[0].ToText().c_str(), a[1].text.c_str(), &date) == nullptr) return {};
  const time_t zone_seconds = date.tm_gmtoff;  // timegm clears it
  return Cell::Number(static_cast<double>(timegm(&date)) - zone_seconds);
}

// Each of two places is a string, or two numbers.
Cell GeoDistance(const Row& a) {
  std::vector<GeoPoint> places;
  for (size_t i = 0; i < a.size(); ++i) {
    if (const std::optional<GeoPoint> place = ParsePlace(a[i].text)) {
      places.push_back(*place);
    } else if (++i < a.size()) {
      places.push_back({NumberOf(a[i - 1]), NumberOf(a[i])});
    }
  }
  if (places.size() != 2) return {};
  return Cell::Number(std::round(places[0].MetersTo(places[1]) * 100) / 100);
}

constexpr ExpressionFunction kFunctions[] = {
    {"==", 2, 2, Comparison<std::equal_to<>>, true},
    {"!=", 2, 2, Comparison<std::not_equal_to<>>, true},
    {"<", 2, 2, Comparison<std::less<>>},
    {"<=", 2, 2, Comparison<std::less_equal<>>},
    {">", 2, 2, Comparison<std::greater<>>},
    {">=", 2, 2, Comparison<std::greater_equal<>>},
    {"+", 2, 2, Arithmetic<std::plus<>>},
    {"-", 2, 2, Arithmetic<std::minus<>>},
    {"*", 2, 2, Arithmetic<std::multiplies<>>},
    {"/", 2, 2, Arithmetic<std::divides<>>},
    {"%", 2, 2,
     [](const Row& a) { return Cell::Number(std::fmod(NumberOf(a[0]), NumberOf(a[1]))); }},
    {"^", 2, 2,
     [](const Row& a) { return Cell::Number(std::pow(NumberOf(a[0]), NumberOf(a[1]))); }},
    {"!", 1, 1, [](const Row& a) { return Cell::Number(!a[0].IsTrue()); }, true},
    {"exists", 1, 1, [](const Row& a) { return Cell::Number(!a[0].is_null()); }, true},
    {"abs", 1, 1, Math<fabs>},
    {"ceil", 1, 1, Math<ceil>},
    {"floor", 1, 1, Math<floor>},
    {"exp", 1, 1, Math<exp>},
    {"log", 1, 1, Math<log>},
    {"log2", 1, 1, Math<log2>},
    {"sqrt", 1, 1, Math<sqrt>},
    {"to_number", 1, 1, [](const Row& a) { return Cell::Number(NumberOf(a[0])); }},
    {"to_str", 1, 1, [](const Row& a) { return Cell::Text(a[0].ToText()); }},
    {"lower", 1, 1, [](const Row& a) { return Cell::Text(LowerCase(a[0].ToText())); }},
    {"upper", 1, 1, [](const Row& a) { return Cell::Text(UpperCase(a[0].ToText())); }},
    {"strlen", 1, 1, [](const Row& a) { return Cell::Number(a[0].ToText().size()); }},
    {"startswith", 2, 2,
     [](const Row& a) { return Cell::Number(a[0].ToText().starts_with(a[1].ToText())); }},
    {"contains", 2, 2, Occurrences},
    {"substr", 3, 3, Substring},
    {"format", 1, 64, Format, true},
    {"split", 1, 3, SplitText},
    {"timefmt", 1, 2, FormatTime},
    {"parsetime", 2, 2, ParseTime},
    {"minute", 1, 1, [](const Row& a) { return RoundTime(a[0], 60); }},
    {"hour", 1, 1, [](const Row& a) { return RoundTime(a[0], 3600); }},
    {"day", 1, 1, [](const Row& a) { return RoundTime(a[0], kDaySeconds); }},
    {"month", 1, 1, StartOfMonth},
    {"year", 1, 1, DatePart<&std::tm::tm_year, 1900>},
    {"monthofyear", 1, 1, DatePart<&std::tm::tm_mon>},
    {"dayofyear", 1, 1, DatePart<&std::tm::tm_yday>},
    {"dayofmonth", 1, 1, DatePart<&std::tm::tm_mday>},
    {"dayofweek", 1, 1, DatePart<&std::tm::tm_wday>},
    {"geodistance", 2, 4, GeoDistance},
};

}  // namespace

const ExpressionFunction& FindExpressionFunction(std::string_view name) {
  for (const ExpressionFunction& function : kFunctions) {
    if (IsKeyword(name, function.name)) return function;
  }
  FailUnsupported("the function " + std::string(name));
}

}  // namespace kindred::search
