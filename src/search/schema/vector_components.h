// The types of a vector's components. Those of 16 bits are computed with as floats, and round to
// the nearest even value. Plain values.
#ifndef KINDRED_SCHEMA_VECTOR_COMPONENTS_H_
#define KINDRED_SCHEMA_VECTOR_COMPONENTS_H_

#include <bit>
#include <cmath>
#include <cstdint>

#include "schema/index_definition.h"

namespace kindred::search {

// IEEE 754's binary16: a sign, 5 bits of exponent and 10 of fraction.
class Float16 {
 public:
  Float16() = default;
  explicit Float16(float number) : bits_(std::signbit(number) ? 0x8000 : 0) {
    const float magnitude = std::fabs(number);
    if (magnitude < 0x1p-14F) {
      bits_ |= std::lrint(magnitude * 0x1p24F);
    } else if (magnitude < 0x1p16F) {
      const uint32_t wide = std::bit_cast<uint32_t>(magnitude) - kBiasDifference;
      bits_ |= (wide + 0xFFF + (wide >> 13 & 1)) >> 13;
    } else {
      bits_ |= kInfinity;
    }
  }

  // With masks in place of branches.
  operator float() const {
    const int32_t magnitude = bits_ & 0x7FFF;
    const uint32_t is_subnormal = -uint32_t{magnitude < 0x400};
    const uint32_t is_special = -uint32_t{magnitude >= kInfinity};
    const auto subnormal = std::bit_cast<uint32_t>(static_cast<float>(magnitude) * 0x1p-24F);
    const uint32_t normal = (magnitude << 13) + kBiasDifference + (is_special & kBiasDifference);
    return std::bit_cast<float>((bits_ & 0x8000U) << 16 | (subnormal & is_subnormal) |
                                (normal & ~is_subnormal));
  }

 private:
  static constexpr uint32_t kBiasDifference = (127 - 15) << 23;
  static constexpr uint16_t kInfinity = 0x7C00;

  uint16_t bits_;
};

// The upper half of a float.
class Bfloat16 {
 public:
  Bfloat16() = default;
  explicit Bfloat16(float number) {
    const auto wide = std::bit_cast<uint32_t>(number);
    bits_ = (wide + 0x7FFF + (wide >> 16 & 1)) >> 16;
  }

  operator float() const { return std::bit_cast<float>(uint32_t{bits_} << 16); }

 private:
  uint16_t bits_;
};

// Calls `visit` with a zero of that type.
auto WithComponent(VectorType type, auto visit) {
  if (type == VectorType::kFloat32) return visit(float{});
  if (type == VectorType::kFloat64) return visit(double{});
  return type == VectorType::kFloat16 ? visit(Float16{}) : visit(Bfloat16{});
}

}  // namespace kindred::search

#endif  // KINDRED_SCHEMA_VECTOR_COMPONENTS_H_
