#include "hyperloglog/registers.h"

#include <bit>
#include <cmath>
#include <numbers>
#include <numeric>

#include "base/murmur.h"
#include "strings/vectorized.h"

namespace kindred {
namespace {

// The bits of a hash that decide the value of its register.
constexpr size_t kHllValueBits = 64 - kHllIndexBits;

// The paper's correction for the share `x` of registers that are 0.
double Sigma(double x) {
  if (x == 1) return INFINITY;
  double sum = x;
  for (double weight = 1;; weight *= 2) {
    x *= x;
    const double next = sum + x * weight;
    if (next == sum) return sum;
    sum = next;
  }
}

// The paper's correction for the share `x` of registers that are not saturated.
double Tau(double x) {
  if (x == 0 || x == 1) return 0;
  double sum = 1 - x;
  for (double weight = 0.5;; weight /= 2) {
    x = std::sqrt(x);
    const double next = sum - (1 - x) * (1 - x) * weight;
    if (next == sum) return sum / 3;
    sum = next;
  }
}

// One pass of vector instructions for each value is faster than one that increments counters.
VECTORIZED uint32_t CountRegisters(const HllRegisters& registers, uint8_t value) {
  constexpr size_t kLanes = 128;
  static_assert(kHllRegisters / kLanes <= UINT8_MAX);
  std::array<uint8_t, kLanes> counts = {};
  for (size_t at = 0; at < kHllRegisters; at += kLanes) {
#pragma GCC unroll 8
    for (size_t i = 0; i < kLanes; ++i) counts[i] += registers[at + i] == value ? 1 : 0;
  }
  return std::accumulate(counts.begin(), counts.end(), uint32_t{0});
}

}  // namespace

HllRegister HllRegisterOf(std::string_view element) {
  constexpr uint64_t kSeed = 0xadc83b19;
  const uint64_t hash = Murmur64(element, kSeed);
  const int zeros = std::countr_zero((hash >> kHllIndexBits) | (uint64_t{1} << kHllValueBits));
  return {static_cast<uint16_t>(hash % kHllRegisters), static_cast<uint8_t>(zeros + 1)};
}

int64_t EstimateCardinality(const HllRegisters& registers) {
  std::array<uint32_t, kHllValueMax + 1> histogram = {};
  for (size_t value = 0, counted = 0; value <= kHllValueMax && counted < kHllRegisters; ++value) {
    histogram[value] = CountRegisters(registers, static_cast<uint8_t>(value));
    counted += histogram[value];
  }
  constexpr double kAll = kHllRegisters;
  double sum = kAll * Tau((kAll - histogram[kHllValueBits + 1]) / kAll);
  for (size_t value = kHllValueBits; value > 0; --value) sum = (sum + histogram[value]) / 2;
  sum += kAll * Sigma(histogram[0] / kAll);
  constexpr double kAlpha = std::numbers::log2e / 2;
  // Registers that a client has forged can indicate any number.
  const double estimate = sum > 0 ? kAlpha * kAll * kAll / sum : INFINITY;
  return estimate < 0x1p63 ? std::llround(estimate) : INT64_MAX;
}

}  // namespace kindred
