#include "tests/sim/costs.h"

#include <gtest/gtest.h>

namespace kindred {
namespace {

// They rise a little, as a coordinator is less often a replica of its key.
TEST(Costs, AreLevelFromTenNodesOn) {
  const std::vector<Cost> ten = MeasureCosts(10), thirty = MeasureCosts(30);
  for (size_t i = 0; i < ten.size(); ++i) {
    // Heartbeats go to all members.
    if (ten[i].name == "idle") continue;
    EXPECT_LT(thirty[i].messages, 1.3 * ten[i].messages) << ten[i].name;
    EXPECT_LT(thirty[i].bytes, 1.4 * ten[i].bytes) << ten[i].name;
  }
}

}  // namespace

}  // namespace kindred
