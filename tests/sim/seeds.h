// How many seeds a scenario runs. `make test` sets SIM_QUICK in the environment, and `make soak`
// runs the same scenarios without it.
#ifndef KINDRED_TESTS_SIM_SEEDS_H_
#define KINDRED_TESTS_SIM_SEEDS_H_

#include <cstdint>
#include <cstdlib>
#include <string>

namespace kindred {

inline uint64_t QuickOrFull(uint64_t quick, uint64_t full) {
  return std::getenv("SIM_QUICK") != nullptr ? quick : full;
}

inline uint64_t FromEnvironment(const char* variable, uint64_t otherwise) {
  const char* const text = std::getenv(variable);
  return text != nullptr ? std::stoull(text) : otherwise;
}

}  // namespace kindred

#endif  // KINDRED_TESTS_SIM_SEEDS_H_
