// Checks that a cluster comes to rest when its faults and its clients have ended: no lock, prepared
// share, pending write or request is left. Admission tickets belong to sessions (sessions_test.cc).
#ifndef KINDRED_TESTS_SIM_REST_H_
#define KINDRED_TESTS_SIM_REST_H_

#include <string>

#include "tests/sim/world.h"

namespace kindred {

// What the node has under way now; empty: nothing.
std::string LeftoverOf(TestNode& node);

// Runs the world until each node has been without a leftover. Returns what stays; empty: nothing.
std::string AwaitRest(World& world);

}  // namespace kindred

#endif  // KINDRED_TESTS_SIM_REST_H_
