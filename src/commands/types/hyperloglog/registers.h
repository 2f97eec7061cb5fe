// The registers of a HyperLogLog, whatever its encoding: which one an element raises, and how many
// different elements they indicate. The hash and the estimator are those of Redis, so both give the
// same counts.
//
// Pure functions, any thread.
#ifndef KINDRED_HYPERLOGLOG_REGISTERS_H_
#define KINDRED_HYPERLOGLOG_REGISTERS_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace kindred {

inline constexpr int kHllIndexBits = 14;
inline constexpr size_t kHllRegisters = size_t{1} << kHllIndexBits;
inline constexpr uint8_t kHllValueMax = 63;

struct HllRegister {
  uint16_t index = 0;
  uint8_t value = 0;
};
// The value of each, at most kHllValueMax.
using HllRegisters = std::array<uint8_t, kHllRegisters>;

// The least value that this register has once the element is counted.
HllRegister HllRegisterOf(std::string_view element);

// The improved raw estimator of Otmar Ertl, "New cardinality estimation algorithms for HyperLogLog
// sketches" (2017).
int64_t EstimateCardinality(const HllRegisters& registers);

}  // namespace kindred

#endif  // KINDRED_HYPERLOGLOG_REGISTERS_H_
