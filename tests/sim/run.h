// One seed from its first fault to its last check.
#ifndef KINDRED_TESTS_SIM_RUN_H_
#define KINDRED_TESTS_SIM_RUN_H_

#include <cstdint>
#include <string>

#include "tests/sim/invariants.h"
#include "tests/sim/world.h"

namespace kindred {

struct RunResult {
  std::string violation;  // what clients or the final checks have found; empty: nothing
  uint64_t trace_hash = 0;
  uint64_t answered = 0;  // requests
  uint64_t writes = 0;    // acknowledged, on linearizable keys
  uint64_t hinted = 0;    // messages to stand-ins
  std::string undecided;  // a history that its checker has given up on; empty: none
  // Apart from `violation`, so that a sabotage has to do harm to count as caught.
  BrokenInvariants broken;

  // The violation, or else a broken invariant; empty: neither.
  std::string Failure() const;
};

RunResult RunSeed(uint64_t seed, const WorldOptions& options);

// An undecided seed has not passed. More than one in twenty fail a run of many.
inline bool AreTooManyUndecided(uint64_t undecided, uint64_t seeds) {
  return undecided * 20 > seeds;
}

}  // namespace kindred

#endif  // KINDRED_TESTS_SIM_RUN_H_
