#include "json/json_numbers.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdlib>
#include <string_view>

namespace kindred {
namespace {

constexpr int kHalfDigitsMax = 5;
constexpr int kPlainDigitsMax = 16;  // before the point
constexpr int kPlainZerosMax = 4;    // behind it
constexpr size_t kFloatTextBytes = 32;

int ExponentBias(const FloatFormat& format) { return (1 << (format.exponent_bits - 1)) - 1; }

// To the nearest value of the type, as if its exponent had no upper limit.
double RoundTo(const FloatFormat& format, double value) {
  if (value == 0 || !std::isfinite(value)) return value;
  const int unit = std::max(std::ilogb(value), 1 - ExponentBias(format)) - format.fraction_bits;
  return std::ldexp(std::nearbyint(std::ldexp(value, -unit)), unit);
}

// A tie is rounded away from zero.
double WithDigits(double value, int digits) {
  const double scale = std::pow(10.0, digits - 1 - std::floor(std::log10(std::abs(value))));
  return std::round(value * scale) / scale;
}

double WithDigitsOfFloat32(double value) {
  char text[kFloatTextBytes];
  const auto written =
      std::to_chars(text, std::end(text), static_cast<float>(value), std::chars_format::scientific);
  std::from_chars(text, written.ptr, value);
  return value;
}

}  // namespace

void AppendJsonFloat(double value, std::string* out) {
  char text[kFloatTextBytes] = {};
  std::to_chars(text, std::end(text) - 1, std::abs(value), std::chars_format::scientific);
  const std::string_view mantissa(text, std::string_view(text).find('e'));
  const auto exponent = static_cast<int>(std::strtol(text + mantissa.size() + 1, nullptr, 10));
  if (std::signbit(value)) out->push_back('-');
  if (exponent >= kPlainDigitsMax || exponent < -1 - kPlainZerosMax) {
    out->append(mantissa).append("e").append(std::to_string(exponent));
    return;
  }
  std::string digits(mantissa);
  std::erase(digits, '.');
  if (exponent < 0) digits.insert(0, static_cast<size_t>(-exponent), '0');
  const auto whole = static_cast<size_t>(std::max(exponent, 0)) + 1;
  digits.resize(std::max(digits.size(), whole + 1), '0');
  out->append(digits, 0, whole).append(".").append(digits, whole);
}

double FloatFormat::Decode(uint64_t bits) const {
  const uint64_t one = uint64_t{1} << fraction_bits, fraction = bits & (one - 1);
  const int all_set = (1 << exponent_bits) - 1;
  const int exponent = static_cast<int>(bits >> fraction_bits) & all_set;
  if (exponent == all_set) return INFINITY;
  const double size = std::ldexp(static_cast<double>(exponent == 0 ? fraction : one + fraction),
                                 std::max(exponent, 1) - ExponentBias(*this) - fraction_bits);
  return (bits >> (fraction_bits + exponent_bits) & 1) != 0 ? -size : size;
}

std::optional<double> FloatFormat::Narrow(double value) const {
  const double rounded = RoundTo(*this, value);
  if (!std::isfinite(rounded) || std::ilogb(rounded) > ExponentBias(*this)) return std::nullopt;
  if (fraction_bits == kFloat64.fraction_bits) return rounded;
  if (fraction_bits == kFloat32.fraction_bits) return WithDigitsOfFloat32(rounded);
  if (rounded == std::trunc(rounded)) return rounded;
  for (int digits = 1; digits <= kHalfDigitsMax; ++digits) {
    const double shorter = WithDigits(rounded, digits);
    if (RoundTo(*this, shorter) == rounded) return shorter;
  }
  return rounded;
}

}  // namespace kindred
