// What a world may have beside the usual faults, by name. In a swarm (Groce and others, "Swarm
// Testing", 2012) each seed draws it, so that faults and workloads meet which no list of options
// brings together.
#ifndef KINDRED_TESTS_SIM_SWARM_H_
#define KINDRED_TESTS_SIM_SWARM_H_

#include <cstdint>
#include <span>
#include <string>

#include "tests/sim/world.h"

namespace kindred {

struct WorldFeature {
  const char* name;
  bool WorldOptions::*option;
  const char* summary;
  double chance;  // that a seed of a swarm draws it
};
std::span<const WorldFeature> WorldFeatures();

// `options` with all that the seed draws.
WorldOptions DrawOptions(uint64_t seed, WorldOptions options);
// The names of those that it has, each behind a space.
std::string Describe(const WorldOptions& options);

}  // namespace kindred

#endif  // KINDRED_TESTS_SIM_SWARM_H_
