// Floats as Redis's JSON prints them, and in the narrower types of its homogeneous arrays. Pure
// functions.
#ifndef KINDRED_JSON_JSON_NUMBERS_H_
#define KINDRED_JSON_JSON_NUMBERS_H_

#include <cstdint>
#include <optional>
#include <string>

namespace kindred {

// The fewest digits that give `value` back, always with a point or an exponent: 1.0, 0.001, 1e-7,
// 1e21. REQUIRES: it is finite
void AppendJsonFloat(double value, std::string* out);

// A binary floating-point type.
struct FloatFormat {
  int fraction_bits = 0;
  int exponent_bits = 0;

  // Infinite also for a NaN.
  double Decode(uint64_t bits) const;
  // `value` rounded to this type, and then to the fewest decimal digits that the type can tell
  // apart: 0.3 stays 0.3. As in Redis, a whole number of a 16-bit type keeps all its digits.
  // Nothing: it is out of range.
  std::optional<double> Narrow(double value) const;
};
inline constexpr FloatFormat kFloat16 = {10, 5};
inline constexpr FloatFormat kBrainFloat16 = {7, 8};
inline constexpr FloatFormat kFloat32 = {23, 8};
inline constexpr FloatFormat kFloat64 = {52, 11};

}  // namespace kindred

#endif  // KINDRED_JSON_JSON_NUMBERS_H_
