#include "tools/kept_keys.h"

#include <gtest/gtest.h>

namespace kindred {
namespace {

const char kHeldBy[] = "id=cd852a1c00,addr=10.0.0.3:6379";

TEST(KeptKeys, WhoIsAwayIsToComeBackOrToBeReplaced) {
  EXPECT_EQ(
      KeptKeysText(12 * 60 + 5, kHeldBy, "suspect"),
      "Deleted keys are kept for 12 min: node 10.0.0.3:6379 is away; they go when it is back, "
      "or replaced (kindred server --replace cd852a1c).");
}

TEST(KeptKeys, EachStateHasItsWayOut) {
  EXPECT_EQ(
      KeptKeysText(108'000, kHeldBy, "clock off"),
      "Deleted keys are kept for 30 h: node 10.0.0.3:6379 has a wrong clock; they go when that "
      "is set right.");
  EXPECT_EQ(KeptKeysText(119, kHeldBy, "no writes"),
            "Deleted keys are kept for 119 s: node 10.0.0.3:6379 has a disk that refuses writes; "
            "they go when it takes them.");
}

TEST(KeptHints, AreAddedUpForEachNodeThatWaitsForThem) {
  EXPECT_EQ(KeptHintsText({"id=a,addr=10.0.0.1:7001,hints=3,bytes=900,age_sec=30",
                           "id=a,addr=10.0.0.1:7001,hints=4,bytes=900,age_sec=600",
                           "id=gone,hints=1,bytes=300,age_sec=1"}),
            "Node 10.0.0.1:7001 waits for 7 writes that others keep for it, the first for 10 min.\n"
            "Node gone waits for 1 writes that others keep for it, the first for 1 s.\n");
}

TEST(KeptKeys, NobodyHoldsThemBack) { EXPECT_EQ(KeptKeysText(5, "", "alive"), ""); }

}  // namespace
}  // namespace kindred
