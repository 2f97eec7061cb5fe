#include "replica/missed_writes.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace kindred {
namespace {

TEST(MissedWrites, KeysAreKeptOnceAndTakenInPortions) {
  MissedWrites missed(1000);
  for (const char* key : {"b", "a", "b", "c"}) missed.Add(1, 5, key);
  missed.Add(2, 6);
  EXPECT_EQ(missed.TakeKeys(1, 2), (std::vector<std::string>{"a", "b"}));
  EXPECT_EQ(missed.keys_of(1), 1u);
  EXPECT_EQ(missed.TakeVnodes(2), std::set<uint32_t>{6});
  EXPECT_EQ(missed.peers(), std::vector<Peer>{1});
}

TEST(MissedWrites, WithoutRoomOnlyTheVnodeIsKept) {
  MissedWrites missed(100);
  missed.Add(1, 5, "a");
  missed.Add(1, 6, "b");
  EXPECT_EQ(missed.keys_of(1), 1u);
  EXPECT_EQ(missed.TakeVnodes(1), (std::set<uint32_t>{5, 6}));
  missed.Add(2, 6, "b");
  EXPECT_EQ(missed.keys_of(2), 1u) << "there is room again";
}

TEST(MissedWrites, AHeldLagOutlastsTheVnodes) {
  MissedWrites missed(1000);
  missed.HoldLag(1);
  EXPECT_TRUE(missed.OldestMs().empty());
  missed.Add(1, 5, "a", 70);
  missed.TakeVnodes(1);
  missed.HoldLag(2, 90);
  EXPECT_EQ(missed.OldestMs(), (std::map<Peer, uint64_t>{{1, 70}, {2, 90}}));
  missed.ReleaseLag(1);
  EXPECT_FALSE(missed.OldestMs().contains(1));
}

}  // namespace
}  // namespace kindred
