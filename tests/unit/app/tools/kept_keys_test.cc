#include "tools/kept_keys.h"

#include <gtest/gtest.h>

namespace kindred {
namespace {

const char kHeldBy[] = "id=cd852a1c00,addr=10.0.0.3:6379";

TEST(KeptKeys, WhoIsAwayIsToComeBackOrToBeReplaced) {
  EXPECT_EQ(KeptKeysText(12 * 60 + 5, kHeldBy, "suspect"),
            "Tombstones have been kept for 12 min: node 10.0.0.3:6379 is down; they are collected "
            "when it is back, "
            "or replaced or given up.");
}

TEST(KeptKeys, EachStateHasItsWayOut) {
  EXPECT_EQ(KeptKeysText(108'000, kHeldBy, "clock off"),
            "Tombstones have been kept for 30 h: node 10.0.0.3:6379 has a wrong clock; they are "
            "collected when that "
            "is corrected.");
  EXPECT_EQ(
      KeptKeysText(119, kHeldBy, "no writes"),
      "Tombstones have been kept for 119 s: node 10.0.0.3:6379 has a disk that refuses writes; "
      "they are collected when the disk recovers.");
}

TEST(KeptHints, AreAddedUpForEachNodeThatWaitsForThem) {
  EXPECT_EQ(
      KeptHintsText({"id=a,addr=10.0.0.1:7001,hints=3,bytes=900,age_sec=30",
                     "id=a,addr=10.0.0.1:7001,hints=4,bytes=900,age_sec=600",
                     "id=gone,hints=1,bytes=300,age_sec=1"}),
      "Node 10.0.0.1:7001 has 7 hinted writes waiting on other nodes, the oldest for 10 min.\n"
      "Node gone has 1 hinted writes waiting on other nodes, the oldest for 1 s.\n");
}

TEST(KeptKeys, NobodyHoldsThemBack) { EXPECT_EQ(KeptKeysText(5, "", "alive"), ""); }

}  // namespace
}  // namespace kindred
