// How soon clients have to be served while a fault lasts.
#ifndef KINDRED_TESTS_SIM_LIVENESS_BOUNDS_H_
#define KINDRED_TESTS_SIM_LIVENESS_BOUNDS_H_

#include <cstdint>

namespace kindred {

inline constexpr uint64_t kSecondUs = 1'000'000;
inline constexpr uint64_t kServedWithinUs = 2 * kSecondUs;
inline constexpr uint64_t kGapMaxUs = 500'000;

}  // namespace kindred

#endif  // KINDRED_TESTS_SIM_LIVENESS_BOUNDS_H_
